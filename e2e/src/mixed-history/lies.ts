/** Deliberately faulty endpoints, which show that the checker would notice. */
import type { Output } from '../../../packages/linearizability/src/index.ts';
import type { Door, Question } from './door.ts';

/** One in this many eligible requests gets a false response. */
const LIE_EVERY = 4;

export type Lie = (door: Door) => Door;

export const lies: Readonly<Record<'stale read' | 'lost write', Lie>> = {
  /** Reads show what they showed the first time. */
  'stale read': (door) => {
    const first = new Map<string, Output>();
    return lying(door, (question) => {
      if (question.type !== 'read' || question.field !== undefined) return undefined;
      return first.get(question.key) ?? ((output) => void (output.ok && first.set(question.key, output)));
    });
  },
  /** Writes are acknowledged, and never sent. */
  'lost write': (door) => lying(door, ({ type }) => (type === 'store' ? { ok: true } : undefined)),
};

/** @param lieTo what to answer instead; a function only hears the true answer */
function lying(door: Door, lieTo: (question: Question) => Output | ((truth: Output) => void) | undefined): Door {
  let chances = 0;
  return {
    node: door.node,
    countsIn: door.countsIn,
    close: () => door.close(),
    async ask(question) {
      const lie = lieTo(question);
      if (typeof lie === 'object' && ++chances % LIE_EVERY === 0) return lie;
      const truth = await door.ask(question);
      if (typeof lie === 'function') lie(truth);
      return truth;
    },
  };
}

/** Deliberately faulty endpoints, which show that the checker would notice. */
import type { Output } from '../../../packages/linearizability/src/index.ts';
import type { Endpoint, KeyRequest } from './endpoint.ts';

/** One in this many eligible requests gets a false response. */
const LIE_EVERY = 4;

export type Lie = (endpoint: Endpoint) => Endpoint;

export const lies: Readonly<Record<'stale read' | 'lost write', Lie>> = {
  /** Reads show what they showed the first time. */
  'stale read': (endpoint) => {
    const first = new Map<string, Output>();
    return lying(endpoint, (request) => {
      if (request.type !== 'read' || request.field !== undefined) return undefined;
      return first.get(request.key) ?? ((output) => void (output.ok && first.set(request.key, output)));
    });
  },
  /** Writes are acknowledged, and never sent. */
  'lost write': (endpoint) => lying(endpoint, ({ type }) => (type === 'store' ? { ok: true } : undefined)),
};

/** @param lieTo what to answer instead; a function only hears the true answer */
function lying(
  endpoint: Endpoint,
  lieTo: (request: KeyRequest) => Output | ((truth: Output) => void) | undefined,
): Endpoint {
  let chances = 0;
  return {
    node: endpoint.node,
    countsIn: endpoint.countsIn,
    close: () => endpoint.close(),
    async execute(request) {
      const lie = lieTo(request);
      if (typeof lie === 'object' && ++chances % LIE_EVERY === 0) return lie;
      const truth = await endpoint.execute(request);
      if (typeof lie === 'function') lie(truth);
      return truth;
    },
  };
}

import {
  type Command,
  encodeCommandBody,
  type Failure,
  operationCodes,
  type RequestIdentity,
  type StateQuery,
} from '@holdfast/protocol';
import type { Machine } from '../cluster/machine.ts';
import { Violation } from '../invariants/violation.ts';
import type { Random } from '../world/random.ts';

/** CRASHED: the node died before it answered. DOWN: it did not run. */
export type Failed = Failure | { readonly code: 'CRASHED' | 'DOWN' };

export type Outcome = { readonly ok: true; readonly answer: object } | { readonly ok: false; readonly failure: Failed };

/** A write or a read. Writes carry an identity, reads none. */
export type Asked = { readonly command: Command; readonly identity: RequestIdentity } | { readonly query: StateQuery };

/** Usually one that runs. */
export function chooseMachine(machines: readonly Machine[], random: Random): Machine {
  const running = machines.filter(({ node }) => node !== undefined);
  return random.pick(running.length > 0 && random.chance(0.95) ? running : machines);
}

/** Gives a request to the node of a machine, as a connection of a client does. Resolves in every case. */
export function ask(machine: Machine, asked: Asked, timeoutMs: number): Promise<Outcome> {
  const { node, life } = machine;
  if (node === undefined || life === undefined) return Promise.resolve(failed('DOWN'));
  return new Promise((resolve, reject) => {
    let isOpen = true;
    const settle = (outcome: Outcome) => {
      if (!isOpen) reject(new Violation('one answer', `${machine.who} answers a request twice`));
      isOpen = false;
      forget();
      resolve(outcome);
    };
    const forget = machine.onDeath(() => settle(failed('CRASHED')));
    const target = {
      reply: (_number: number, _operation: unknown, answer: object) => {
        if (life.effect()) settle({ ok: true, answer: detached(answer) });
      },
      fail: (_number: number, failure: Failure) => {
        if (life.effect()) settle({ ok: false, failure });
      },
    };
    life.enter(() => {
      const { requests } = node.replica;
      if ('query' in asked) requests.submitQuery(asked.query, timeoutMs, target, 1);
      else {
        const { command, identity } = asked;
        requests.submitWrite(identity, operationCodes[command.type], encodeCommandBody(command), timeoutMs, target, 1);
      }
    });
  });
}

/** A session's data is a view of the replica's memory, which the next read may reuse. A connection encodes it at once. */
function detached(answer: object): object {
  return 'data' in answer && answer.data instanceof Uint8Array
    ? { ...answer, data: Uint8Array.from(answer.data) }
    : answer;
}

function failed(code: 'CRASHED' | 'DOWN'): Outcome {
  return { ok: false, failure: { code } };
}

/** Nobody knows whether the write happened or will happen. */
export function isUnknown({ code }: { readonly code: string }): boolean {
  return code === 'CRASHED' || code === 'OUTCOME_UNKNOWN' || code === 'TIMEOUT';
}

/** Nothing was written: the same request may be sent again. */
export function isRefused({ code }: { readonly code: string }): boolean {
  return (
    code === 'DOWN' || code === 'NO_QUORUM' || code === 'NOT_READY' || code === 'OVERLOADED' || code === 'NO_SPACE'
  );
}

/** The in-process requests of the Redis listener, as promises. */
import type { Requester } from '@holdfast/frontend';
import { type Effects, type EffectsAnswer, RequestError, type StateView } from '@holdfast/protocol';
import { isResultDropped } from './problems.ts';
import { isRead, type Unit } from './unit.ts';

/** Of one request. Elections end within it. */
export const timeoutMs = 3_000;

/** Of a request and its repetitions. Clients wait no longer. */
export const giveUpAfterMs = 5_000;

const noOutput = new Uint8Array(0);

export function readView<T extends object>(
  requester: Requester,
  read: (view: StateView) => T,
  { stale = false, commands = 1 } = {},
): Promise<T> {
  return send(requester, { type: 'view', stale, commands, read });
}

export function executeOnLeader(
  requester: Requester,
  input: Uint8Array,
  units: readonly Unit[],
): Promise<EffectsAnswer> {
  const reads = units.filter(isRead).length;
  return send<EffectsAnswer>(requester, { type: 'execute', commands: units.length, reads, input }).catch(asApplied);
}

/** For writes that depend on no state. Resolves once they are applied. */
export async function writeEffects(
  requester: Requester,
  operations: Effects['operations'],
  causes: Effects['causes'] = [],
): Promise<void> {
  const { clock } = requester.service;
  const request = { type: 'effects', revision: null, operations, causes, output: noOutput } as const;
  for (const untilMs = clock.monotonicMs() + giveUpAfterMs; clock.monotonicMs() < untilMs; ) {
    const { outcome } = await send<EffectsAnswer>(requester, request).catch(asApplied);
    if (outcome === 'applied') return;
  }
  throw new RequestError({ code: 'OVERLOADED', problem: 'the write was deferred repeatedly, and nothing was written' });
}

function asApplied(error: unknown): EffectsAnswer {
  if (isResultDropped(error)) return { outcome: 'applied', output: null };
  throw error;
}

function send<T>(requester: Requester, request: Parameters<Requester['send']>[0]): Promise<T> {
  return new Promise((resolve, reject) => {
    requester.send(request, {
      reply: (_number, _operation, answer) => resolve(answer as T),
      fail: (_number, failure) => reject(new RequestError(failure)),
    });
  });
}

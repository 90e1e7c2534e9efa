/** The in-process requests of the Redis listener, as promises. */
import type { Requester } from '@holdfast/frontend';
import { type Effects, type EffectsAnswer, RequestError, type StateView } from '@holdfast/protocol';
import { isRead, type Unit } from './unit.ts';

/** Of one request. Elections end within it. */
export const timeoutMs = 3_000;

const noOutput = new Uint8Array(0);

export function readView<T extends object>(
  requester: Requester,
  read: (view: StateView) => T,
  { stale = false, commands = 1 } = {},
): Promise<T> {
  return send(requester, { type: 'view', stale, commands, read });
}

/** Waits for a node that is starting, as that does not know the cluster's version yet. */
export function canExecute(requester: Requester): Promise<boolean> {
  return readView(requester, () => ({}), { stale: true, commands: 0 }).then(() => requester.service.state.canExecute());
}

export function executeOnLeader(
  requester: Requester,
  input: Uint8Array,
  units: readonly Unit[],
): Promise<EffectsAnswer> {
  return send(requester, { type: 'execute', commands: units.length, reads: units.filter(isRead).length, input });
}

/** For writes that depend on no state. */
export function writeEffects(
  requester: Requester,
  operations: Effects['operations'],
  causes: Effects['causes'] = [],
): Promise<EffectsAnswer> {
  return send(requester, { type: 'effects', revision: null, operations, causes, output: noOutput });
}

function send<T>(requester: Requester, request: Parameters<Requester['send']>[0]): Promise<T> {
  return new Promise((resolve, reject) => {
    requester.send(request, {
      reply: (_number, _operation, answer) => resolve(answer as T),
      fail: (_number, failure) => reject(new RequestError(failure)),
    });
  });
}

/**
 * Counts the elements of the keys that blocked clients wait for. This bypasses the Raft log if the node's replica can
 * serve reads.
 */
import type { Requester } from '@holdfast/frontend';
import type { StateView } from '@holdfast/protocol';
import { Call } from '../commands/call.ts';
import { executableOf } from '../commands/table.ts';
import type { Outcome, Unit } from '../execution/unit.ts';
import { EncodedReply, isError, type Reply } from '../protocol/reply.ts';
import { databaseOf, keyOf } from '../values/ids.ts';
import type { WaitQueue } from './waiter.ts';

/** The size reported for a key of the wrong type. */
export const OTHER_TYPE = -1;

type Execute = (requester: Requester, units: readonly Unit[]) => Promise<readonly Outcome[]>;

/** Reads each key's size with the credentials of its first waiter. */
export async function countByToken(execute: Execute, queues: readonly WaitQueue[]): Promise<Map<WaitQueue, number>> {
  const groups = new Map<string, { readonly requester: Requester; readonly queues: WaitQueue[] }>();
  for (const queue of queues) {
    const [waiter] = queue.waiters;
    if (waiter === undefined) continue;
    const { requester } = waiter.request.call;
    const group = groups.get(requester.principal.name) ?? { requester, queues: [] };
    group.queues.push(queue);
    groups.set(requester.principal.name, group);
  }
  const counting = Array.from(groups.values(), (group) => countWith(execute, group.requester, group.queues));
  return new Map((await Promise.all(counting)).flat());
}

export async function countWith(
  execute: Execute,
  requester: Requester,
  queues: readonly WaitQueue[],
): Promise<[WaitQueue, number][]> {
  const calls = queues.map(({ id, type }) => {
    const database = databaseOf(id);
    const name = Buffer.from(type === 'list' ? 'llen' : 'zcard');
    return new Call(requester, executableOf(name), [name, keyOf(database, id) ?? Buffer.alloc(0)], [id], database);
  });
  const [outcome] = await execute(requester, [{ calls, watched: [], version: 2 }]);
  const replies = outcome?.reply;
  if (!Array.isArray(replies)) throw replies;
  return queues.map((queue, at) => [queue, sizeOfReply(replies[at])]);
}

export function sizeIn(view: StateView, { id, type }: WaitQueue): number {
  const found = view.read(id, false);
  if (found === null) return 0;
  return found.collectionKind === type ? (view.read(id, true)?.collection?.size ?? 0) : OTHER_TYPE;
}

function sizeOfReply(reply: Reply): number {
  if (!(reply instanceof EncodedReply) || isError(reply)) return OTHER_TYPE;
  return Number(Buffer.from(reply.bytes).toString('latin1', 1));
}

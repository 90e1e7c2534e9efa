import type { Requester } from '@holdfast/frontend';
import { isRequestError, limits, type StoreSettings, type TxnOperation } from '@holdfast/protocol';
import { ReplyError } from '../protocol/reply.ts';
import type { Plan } from './keyspace.ts';

/**
 * Writes a plan in one step. False, and nothing is written, when somebody has changed what it rests on.
 * @throws {RequestError}
 */
export async function commit(requester: Requester, plan: Plan): Promise<boolean> {
  const { guards, operations } = plan;
  if (Math.max(operations.length, guards.length) > limits.txnOperationsMax) return commitLarge(requester, plan);
  const [operation] = operations;
  const alone = operations.length === 1 && operation !== undefined ? aloneUnder(operation, guards) : undefined;
  if (alone === undefined) {
    const answer = await requester.execute<'txn'>({ type: 'txn', guards, thenDo: operations, elseDo: [] });
    return answer.succeeded;
  }
  try {
    const answer = await requester.execute(alone);
    return alone.type !== 'delete' || guards.length === 0 || !('deleted' in answer) || answer.deleted === 1;
  } catch (error) {
    if (isRequestError(error) && (error.code === 'CONFLICT' || error.code === 'NOT_FOUND')) return false;
    throw error;
  }
}

/**
 * More than a transaction takes. Deletions alone are one step up to a higher limit: some libraries clear a cache that way.
 * They have no conditions, so a key that others delete at that moment is counted here too.
 */
async function commitLarge(requester: Requester, { guards, operations, onlyDeleted: ids }: Plan): Promise<boolean> {
  const max = ids === undefined ? limits.txnOperationsMax : limits.idsPerCommandMax;
  if (ids === undefined || ids.length > max) {
    const count = Math.max(operations.length, guards.length);
    throw new ReplyError(`EXECABORT Transaction discarded: it is about ${count} keys, and at most ${max} are possible`);
  }
  await requester.delete(ids);
  return true;
}

/** The one operation with its guard within, which costs less than a transaction; undefined when it cannot have it. */
function aloneUnder(operation: TxnOperation, guards: Plan['guards']): TxnOperation | undefined {
  const [guard] = guards;
  if (guard === undefined) return operation;
  if (guards.length > 1) return undefined;
  if (operation.type !== 'store') {
    const [id] = operation.type === 'delete' ? operation.ids : [operation.id];
    // They do nothing when there is no such session, and say so.
    return guard.type === 'exists' && guard.id === id ? operation : undefined;
  }
  if (guard.id !== operation.id || guard.type === 'exists') return undefined;
  const condition: Pick<StoreSettings, 'ifAbsent'> & { ifRevision?: number } =
    guard.type === 'absent' ? { ifAbsent: true } : { ifRevision: guard.revision };
  return { ...operation, ...condition };
}

/**
 * Creates and renames login records. Nothing else creates one, so no request that is still running can undo a deletion, and the
 * records need no policy.
 */
import { Threshold } from '@holdfast/base';
import type { Requester } from '@holdfast/frontend';
import { isRequestError, loginKeyOf, loginStateOf, markerOf, type RequestOf, type UserLimit } from '@holdfast/protocol';
import { isRecorded, type RecordName, requireCallers } from './callers.ts';
import { failAsRead, ignoreFailure, LoginFailure } from './failures.ts';
import { applyLimit, evictionsPerWrite, fewRecordsOf, stateOf, surplusAmong } from './limits.ts';
import { boundNonDevices } from './non-devices.ts';
import { closeTransition } from './transitions.ts';

/** How often a login chooses the records to evict, while other logins of its user keep taking the free place. */
const evictionAttempts = new Threshold('redis.loginEvictionAttempts', 4, [1, 2]);

export type Store = RequestOf<'store'> & RecordName;

/**
 * Succeeds if the record exists already, so that a library may send its command again.
 * @param callers the records without which it creates nothing
 */
export async function createRecord(requester: Requester, store: Store, callers: readonly RecordName[]): Promise<void> {
  const { id, user } = store;
  const key = loginKeyOf(id);
  if (callers.length > 0) await requireCallers(requester, callers);
  const closed = key && key.kind !== 'transition' ? closeTransition(requester, key.applicationPrefix) : undefined;
  for (let attempt = 1; ; attempt += 1) {
    try {
      await storeWithinLimit(requester, store, callers, evictionAttempts.isReachedBy(attempt));
      break;
    } catch (error) {
      if (!isRequestError(error) || !['USER_LIMIT', 'CONFLICT'].includes(error.code)) throw error;
      if (error.code === 'USER_LIMIT') continue;
      if (await isRecorded(requester, store)) return;
      throw new LoginFailure('key-exists');
    }
  }
  await closed;
  // The login is recorded, and the next one tries again.
  if (loginStateOf(id, store.tags) !== undefined) await boundNonDevices(requester, id, user).catch(ignoreFailure);
}

/**
 * The state machine's limit evicts the oldest sessions, which are often the devices in use. So this function deletes the
 * least recently used ones in the same transaction, and lets that limit refuse the record if it still does not fit.
 * @param isLastAttempt the limit evicts instead of refusing, so that a login always succeeds
 */
async function storeWithinLimit(
  requester: Requester,
  store: Store,
  callers: readonly RecordName[],
  isLastAttempt: boolean,
): Promise<void> {
  const { id, user, userLimit: limit } = store;
  const ids = limit && (await idsToEvict(requester, store, limit).catch(failAsRead));
  const whenFull = isLastAttempt ? 'drop-oldest' : 'reject';
  const userLimit = limit && ids ? ({ ...limit, whenFull } as const) : null;
  const deletions = ids?.length ? [{ type: 'delete', ids } as const] : [];
  const key = loginKeyOf(id);
  const markers = key?.kind === 'transition' ? [{ type: 'absent', id: markerOf(key.applicationPrefix) } as const] : [];
  const guards = [...callers.map(({ id }) => ({ type: 'exists', id }) as const), ...markers];
  const thenDo = [...deletions, { ...store, userLimit }];
  const { succeeded } = await requester.execute<'txn'>({ type: 'txn', guards, thenDo, elseDo: [] });
  if (!succeeded) throw new LoginFailure(markers.length > 0 ? 'transition-closed' : 'no-login');
  if (ids === undefined) await applyLimit(requester, { id, user, limit, wasPending: false }).catch(failAfterCreation);
}

/** Undefined if one transaction cannot apply the limit: it would count a machine's record, or there are too many records. */
async function idsToEvict(requester: Requester, { id, user }: Store, limit: UserLimit): Promise<string[] | undefined> {
  const others = (await fewRecordsOf(requester, user, limit.prefix ?? ''))?.filter((record) => record.id !== id);
  if (others === undefined || others.some((record) => stateOf(record) === 'machine')) return undefined;
  if (evictionsPerWrite.isExceededBy(others.length + 1 - limit.sessions)) return undefined;
  return (await surplusAmong(requester, others, limit)).map((record) => record.id);
}

function failAfterCreation(error: unknown): never {
  throw isRequestError(error) ? new LoginFailure('limit-unapplied', error) : error;
}

/** Resolves to whether the user's record has the new ID now. A library that sends its command again finds it there. */
export async function renameRecord(requester: Requester, { id, user }: RecordName, newId: string): Promise<boolean> {
  const found = await requester.meta(id).catch(failAsRead);
  if (found !== undefined && found.user !== user) return false;
  const moved = found && (await requester.regenerate(id, newId).catch(failIfTaken));
  return moved !== undefined || isRecorded(requester, { id: newId, user });
}

function failIfTaken(error: unknown): never {
  throw isRequestError(error) && error.code === 'CONFLICT' ? new LoginFailure('new-key-exists') : error;
}

/** Ends what remains of a refused impersonation, unless its browser has moved on. */
import { Threshold } from '@holdfast/base';
import type { Requester } from '@holdfast/frontend';
import {
  DEVICE_TAG,
  encodeValue,
  type HistoryItem,
  locate,
  loginKeyOf,
  type RecentHistory,
  storeCommand,
} from '@holdfast/protocol';
import { isRecorded, type RecordName } from './callers.ts';
import { failAsRead, ignoreFailure, LoginFailure } from './failures.ts';
import type { Reason } from './user-keys.ts';

/** A package gives these reasons when a browser leaves a record, and possibly keeps the earlier ones. */
const reasonsOfBrowser: readonly (string | null)[] = ['impersonation-end', 'replaced', 'logout'];

/** How long an application's request may have run. It bounds the search in the history of all users. */
const REQUEST_MS_MAX = 900_000;

/** For so long after a return, a request with the former session is taken to have overlapped it. */
const overlapMs = new Threshold('redis.returnOverlapMs', 5_000, [1, 20]);

/** Whether this last ending shows that a record was taken from its browser. A renamed record has no ending. */
function showsTaken(ending: HistoryItem | undefined): boolean {
  if (ending === undefined || ending.cause === 'restore') return false;
  return ending.cause !== 'deleted' || !reasonsOfBrowser.includes(ending.reason);
}

async function endingOf(requester: Requester, { id, user }: RecordName): Promise<HistoryItem | undefined> {
  const { db, key } = locate(id);
  const options = { db: db ?? 0, prefix: key, limit: 1 };
  const { items, completeSince } = await requester.endedSessions(user, options).catch(failAsRead);
  // A gap in the history may hide a second ending.
  return items.find(({ endedAt }) => endedAt >= (completeSince ?? Infinity));
}

/**
 * A refusal empties the session and its cookie, which may be the administrator's again. An error changes neither.
 * @param first the administrator's record. The return may have ended any of the others.
 * @throws {LoginFailure} if the browser has just returned
 */
async function failIfOverlapping(requester: Requester, ending: HistoryItem, first: RecordName): Promise<void> {
  if (ending.reason !== 'impersonation-end') return;
  const { logTimeMs } = await requester.execute<'time'>({ type: 'time' }).catch(failAsRead);
  if (overlapMs.isReachedBy(logTimeMs - ending.endedAt)) return;
  if (await isRecorded(requester, first)) throw new LoginFailure('just-returned');
}

async function lastEndingOf(requester: Requester, id: string): Promise<HistoryItem | undefined> {
  const { db, key } = locate(id);
  const { logTimeMs } = await requester.execute<'time'>({ type: 'time' });
  const since = Math.max(0, logTimeMs - REQUEST_MS_MAX);
  let cursor: string | null = null;
  do {
    const page: RecentHistory = await requester.endedSessionsSince(since, {
      db: db ?? 0,
      prefix: key,
      limit: 1,
      cursor,
    });
    if (page.items.length > 0) return page.items[0];
    ({ cursor } = page);
  } while (cursor !== null);
  return undefined;
}

/** If the record was taken while its browser's request ran, adds a second ending, which shows that the browser has moved on. */
async function noteLeaving(requester: Requester, id: string, reason: Reason): Promise<void> {
  const ending = await lastEndingOf(requester, id);
  if (ending === undefined || !showsTaken(ending)) return;
  const labels = { user: ending.user ?? undefined, tags: ending.device === null ? [] : [DEVICE_TAG + ending.device] };
  // A policy may keep the record's own key deleted. A search for that key also finds one that continues it.
  const noteId = `${id}:left`;
  const thenDo = [storeCommand(noteId, encodeValue(''), labels), { type: 'delete', ids: [noteId] }] as const;
  await requester.execute<'txn'>({ type: 'txn', guards: [], thenDo, elseDo: [] }, reason);
}

/** Returns the number of keys deleted. */
export async function endRecord(requester: Requester, id: string, reason: Reason): Promise<number> {
  const { deleted } = await requester.execute<'delete'>({ type: 'delete', ids: [id] }, reason);
  const isLeft = reasonsOfBrowser.includes(reason.reason ?? null) && loginKeyOf(id)?.kind === 'impersonation';
  // A logout must succeed, even while disks are full.
  if (deleted === 0 && isLeft) await noteLeaving(requester, id, reason).catch(ignoreFailure);
  return deleted;
}

/**
 * The request may have an outdated copy of the session. So if the browser may have left one of the records itself, as at the return to
 * the administrator, the records before that one stay.
 * @param chain the administrator's record first, and the last impersonation's last
 * @returns the number of records deleted
 */
export async function abandonRecords(requester: Requester, chain: readonly RecordName[]): Promise<number> {
  const lost: string[] = [];
  for (const record of chain.toReversed()) {
    if (await isRecorded(requester, record)) {
      lost.push(record.id);
      continue;
    }
    const ending = await endingOf(requester, record);
    if (showsTaken(ending)) continue;
    if (ending !== undefined) await failIfOverlapping(requester, ending, chain[0] ?? record);
    break;
  }
  // The administrator's goes first, because a repeated command would take the others' endings for a return.
  let deleted = 0;
  for (const id of lost.toReversed()) {
    deleted += await requester.delete(id, { reason: 'impersonation-end' }).catch((error: unknown) => {
      throw deleted === 0 ? error : new LoginFailure('unfinished', error, deleted);
    });
  }
  return deleted;
}

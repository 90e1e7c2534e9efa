/** Ends what remains of a refused impersonation, unless its browser has moved on. */
import type { Requester } from '@holdfast/frontend';
import { locate } from '@holdfast/protocol';
import { isRecorded, type RecordName } from './callers.ts';
import { failAsRead, LoginFailure } from './failures.ts';

/** A package gives these reasons when a browser leaves a record, and possibly keeps the earlier ones. */
const reasonsOfBrowser: readonly (string | null)[] = ['impersonation-end', 'replaced', 'logout'];

/** Whether the history shows that this missing record was taken from its browser. A renamed record has no ending. */
async function wasTaken(requester: Requester, { id, user }: RecordName): Promise<boolean> {
  const { db, key } = locate(id);
  const options = { db: db ?? 0, prefix: key, limit: 1 };
  const [ending] = (await requester.endedSessions(user, options).catch(failAsRead)).items;
  if (ending === undefined || ending.cause === 'restore') return false;
  return ending.cause !== 'deleted' || !reasonsOfBrowser.includes(ending.reason);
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
    if (await isRecorded(requester, record)) lost.push(record.id);
    else if (!(await wasTaken(requester, record))) break;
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

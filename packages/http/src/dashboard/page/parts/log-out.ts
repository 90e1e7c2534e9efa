/** The actions that end sessions. Each asks first, and resolves to whether the page should be loaded again. */
import { apiErrorOf, notDone } from '../feeds/call-api.ts';
import { type DeviceRow, endRow } from '../feeds/device-rows.ts';
import { loginRecordOf } from '../feeds/keys.ts';
import { countSessions, deleteSessions, type SessionItem, withZone } from '../feeds/sessions.ts';
import { type Doubts, findDoubts, type UserSearch } from '../feeds/users.ts';
import { many } from '../markup/format.ts';
import { notice } from '../markup/notice.ts';
import { quoted, visible } from '../markup/text.ts';
import type { Conditions } from '../pages/address.ts';
import { confirmDialog } from './confirm-dialog.ts';

const CANNOT_BE_UNDONE = 'This cannot be undone.';

export const userlessNotes: Readonly<Record<Doubts['userless'], string>> = {
  none: '',
  some: 'Some sessions have no user. That is normal for visitors and caches, but if one is a login, as after an import, this user may still be logged in: see docs/using/redis-users.md.',
  elsewhere:
    'Some keys look like the sessions of an application without a login package. They have no user, so they are neither listed nor deleted.',
  unknown: 'Not all sessions were examined. A login without a user would be neither listed nor deleted.',
};

/** Such as `with the prefix “shop:” in database 5`. Empty if the search covers everything. */
export function describeLimits({ db, prefix }: UserSearch): string {
  return [prefix && `with the prefix ${quoted(prefix)}`, db && `in database ${db}`].filter(Boolean).join(' ');
}

/** @param found the sessions that the page shows */
export async function askToLogOut(search: UserSearch, found: readonly SessionItem[]): Promise<boolean> {
  const [who, limits] = [`User ${quoted(search.user)}`, describeLimits(search)];
  const isMeant = await confirmDialog({
    title: `Log out user ${quoted(search.user)}${limits === '' ? ' everywhere' : ''}?`,
    text: `All of this user’s sessions ${limits || 'in every database'} will be deleted. ${CANNOT_BE_UNDONE}`,
    yes: 'Log out',
  });
  if (!isMeant) return false;
  try {
    const deleted = await deleteSessions({ ...search });
    const { userless, spellings } = await findDoubts(search, found);
    const doubts = [userlessNotes[userless], ...spellings.map((other) => `${quoted(other)} still has sessions.`)];
    const result = `${many(deleted, 'session')} deleted.`;
    const isCertain = deleted > 0 && doubts.join('') === '';
    notice(isCertain ? `${who} is logged out: ${result}` : [result, ...doubts].join(' '));
    return true;
  } catch (error) {
    notice(notDone(who, 'logged out', error));
    return false;
  }
}

export async function askToEndDevice(row: DeviceRow, name: string): Promise<boolean> {
  const isRecord = loginRecordOf(row.device.id) !== undefined;
  const effect = isRecord ? 'It will be logged out at its next request.' : 'Its session and data will be deleted.';
  const others = row.state && `All ${row.state} logins with this agent and address will end.`;
  const text = `${others ?? effect} ${CANNOT_BE_UNDONE}`;
  if (!(await confirmDialog({ title: `Log out ${visible(name)}?`, text, yes: 'Log out' }))) return false;
  try {
    const ended = await endRow(row);
    const result = row.state ? `${many(ended, 'login')} ended.` : 'The device is logged out.';
    notice(ended > 0 ? result : 'This session had already ended, or has a new ID. Check the list.');
    return true;
  } catch (error) {
    notice(notDone('The device', 'logged out', error));
    return false;
  }
}

export async function askToDeleteMatching(conditions: Conditions): Promise<boolean> {
  const total = await countSessions(conditions).catch((error: unknown) => {
    notice(`The sessions could not be counted: ${apiErrorOf(error).message}`);
  });
  if (total === undefined) return false;
  const where = conditions.db === undefined ? 'in any database' : `in database ${conditions.db}`;
  const age =
    conditions.createdBefore === undefined ? '' : ` and was created before ${withZone(conditions.createdBefore)}`;
  const text = `Every key ${where} that matches these filters${age} will be deleted, and its user logged out. ${CANNOT_BE_UNDONE}`;
  if (!(await confirmDialog({ title: `Delete ${many(total, 'session')}?`, text, yes: 'Delete' }))) return false;
  try {
    notice(`${many(await deleteSessions(conditions), 'session')} deleted.`);
  } catch (error) {
    notice(`The deletion did not finish: ${apiErrorOf(error).message}`);
  }
  return true;
}

/** The actions that end sessions. Each asks first, and resolves to whether the page should be loaded again. */
import { apiErrorOf, notDone } from '../feeds/call-api.ts';
import { type Device, endDevices, targetOf, type UserSearch } from '../feeds/devices.ts';
import { type Doubts, findDoubts } from '../feeds/doubts.ts';
import { hasScope } from '../feeds/rights.ts';
import { countSessions, deleteSessions, withZone } from '../feeds/sessions.ts';
import { many } from '../markup/format.ts';
import { notice } from '../markup/notice.ts';
import { quoted, visible } from '../markup/text.ts';
import type { Conditions } from '../pages/address.ts';
import { confirmDeletion } from './confirm-dialog.ts';

const CANNOT_BE_UNDONE = 'This cannot be undone.';

export const userlessNotes: Readonly<Record<Doubts['userless'], string>> = {
  none: '',
  some: 'Some sessions have no user. That is normal for visitors and caches, but if one is a login, as after an import, this user may still be logged in: see docs/using/without-a-package.md.',
  elsewhere:
    'Some keys look like the sessions of an application without a login package. They have no user, so they are neither listed nor deleted.',
  unknown: 'Not all sessions were examined. A login without a user would be neither listed nor deleted.',
};

/** Such as `with the prefix “shop:” in database 5`. Empty if the search covers everything. */
export function describeLimits({ db, application, prefix }: UserSearch): string {
  const [ofApplication, withPrefix] = [
    application && `of the application ${quoted(application)}`,
    prefix && `with the prefix ${quoted(prefix)}`,
  ];
  return [ofApplication, withPrefix, db && `in database ${db}`].filter(Boolean).join(' ');
}

/** @param found the devices that the page shows */
export async function askToLogOut(search: UserSearch, found: readonly Device[]): Promise<boolean> {
  const [who, limits] = [`User ${quoted(search.user)}`, describeLimits(search)];
  const where = limits || (hasScope ? 'within your token’s scope' : 'in every database');
  const reason = await confirmDeletion({
    title: `Log out user ${quoted(search.user)}${limits === '' ? ' everywhere' : ''}?`,
    text: `All of this user’s sessions ${where} will be deleted. ${CANNOT_BE_UNDONE}`,
    yes: 'Log out',
  });
  if (reason === undefined) return false;
  try {
    const deleted = await endDevices(search, { device: 'all' }, reason);
    const doubts = await findDoubts(search, found);
    const others = doubts?.spellings.map((other) => `${quoted(other)} still has sessions.`) ?? [];
    const notes = [userlessNotes[doubts?.userless ?? 'none'], ...others];
    const result = `${many(deleted, 'session')} deleted.`;
    const isCertain = deleted > 0 && doubts !== undefined && notes.join('') === '';
    notice(isCertain ? `${who} is logged out: ${result}` : [result, ...notes].join(' ').trim());
    return true;
  } catch (error) {
    notice(notDone(who, 'logged out', error));
    return false;
  }
}

/** @param all the devices that the page shows */
export async function askToEndDevice(
  search: UserSearch,
  device: Device,
  all: readonly Device[],
  name: string,
): Promise<boolean> {
  const { kind, state } = device;
  const effect =
    kind === 'session' ? 'Its session and data will be deleted.' : 'It will be logged out at its next request.';
  const others = state && `All ${state} logins with this agent and address will end.`;
  const text = `${others ?? effect} ${CANNOT_BE_UNDONE}`;
  const reason = await confirmDeletion({ title: `Log out ${visible(name)}?`, text, yes: 'Log out' });
  if (reason === undefined) return false;
  try {
    const ended = await endDevices(search, targetOf(device, all), reason);
    const result = state !== null || ended > 1 ? `${many(ended, 'login')} ended.` : 'The device is logged out.';
    notice(ended > 0 ? result : 'This session had already ended. Check the list.');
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
  const reason = await confirmDeletion({ title: `Delete ${many(total, 'session')}?`, text, yes: 'Delete' });
  if (reason === undefined) return false;
  try {
    notice(`${many(await deleteSessions(conditions, reason), 'session')} deleted.`);
  } catch (error) {
    notice(`The deletion did not finish: ${apiErrorOf(error).message}`);
  }
  return true;
}

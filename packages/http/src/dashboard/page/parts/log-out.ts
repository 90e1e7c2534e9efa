/** The actions that end sessions. Each asks first, and resolves to whether the page should be loaded again. */
import { apiErrorOf, notDone } from '../feeds/call-api.ts';
import { type Device, type Devices, endDevices, targetOf, type UserSearch } from '../feeds/devices.ts';
import { type Doubts, findDoubts } from '../feeds/doubts.ts';
import { hasScope } from '../feeds/rights.ts';
import { countSessions, deleteSessions, withZone } from '../feeds/sessions.ts';
import { many } from '../markup/format.ts';
import { notice } from '../markup/notice.ts';
import { quoted, visible } from '../markup/text.ts';
import type { Conditions } from '../pages/address.ts';
import { confirmDeletion } from './confirm-dialog.ts';
import { describeAddresses, placeOf } from './devices.ts';

const CANNOT_BE_UNDONE = 'This cannot be undone.';

export const userlessNotes: Readonly<Record<NonNullable<Doubts['userless']>, string>> = {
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
export function askToLogOut(search: UserSearch, found: Devices): Promise<boolean> {
  const [user, limits] = [quoted(search.user), describeLimits(search)];
  const where = limits || (hasScope ? 'within your token’s scope' : '');
  const isOfSeveral = found.applications.length > 1;
  const hasPrefixes = (db: number): boolean =>
    found.applications.some((each) => each.db === db && each.sessionPrefixes.length > 0);
  // An incomplete list may have no row of an application.
  const places = found.applications.flatMap(({ db, guards, sessionPrefixes }) =>
    [...guards, ...sessionPrefixes].map((application) => ({ db, application })),
  );
  const rows = found.items.filter(({ kind, db }) => kind !== 'session' || !hasPrefixes(db));
  const caution =
    ' The same ID can be a different person in each application. To log out of one, choose it under “Show only”.';
  return confirmDeletion({
    title: `Log out user ${user}${limits === '' ? ' everywhere' : ''}?`,
    facts: { 'Logged in to': [...new Set([...rows, ...places].map(placeOf))].join(', ') },
    text: `All of this user’s sessions ${where || 'in every database'} will be deleted. ${CANNOT_BE_UNDONE}${isOfSeveral ? caution : ''}`,
    consent: isOfSeveral ? `Log out user ${user} of all these applications` : undefined,
    yes: 'Log out',
    async act(reason) {
      const deleted = await endDevices(
        search,
        { device: 'all', ...(isOfSeveral && { allApplications: 'true' }) },
        reason,
      );
      const { userless, spellings } = await findDoubts(search, found);
      const notes = [
        userlessNotes[userless ?? 'none'],
        ...spellings.map((other) => `${quoted(other)} still has sessions.`),
      ];
      const result = `${many(deleted, 'session')} deleted.`;
      const isCertain = deleted > 0 && where === '' && userless === 'none' && spellings.length === 0;
      return isCertain ? `User ${user} is logged out: ${result}` : [result, ...notes].filter(Boolean).join(' ');
    },
    describeFailure: (error) => notDone(`User ${user}`, 'logged out', error),
  });
}

/** @param all the devices that the page shows */
export function askToEndDevice(
  search: UserSearch,
  device: Device,
  all: readonly Device[],
  name: string,
): Promise<boolean> {
  const { kind, state } = device;
  const user = quoted(search.user);
  const effect =
    kind === 'session' ? 'Its session and data will be deleted.' : 'It will be logged out at its next request.';
  const others = state && `All ${state} logins with this agent and address will end.`;
  return confirmDeletion({
    title: `Log out ${visible(name)}?`,
    facts: { User: user, 'Logged in to': placeOf(device), Address: visible(describeAddresses(device).join(', ')) },
    text: `${others ?? effect} ${CANNOT_BE_UNDONE}`,
    yes: 'Log out',
    async act(reason) {
      const ended = await endDevices(search, targetOf(device, all), reason);
      if (ended === 0) return 'This session had already ended. Check the list.';
      return state !== null || ended > 1
        ? `${many(ended, 'login')} ended.`
        : `The device of user ${user} is logged out.`;
    },
    describeFailure: (error) => notDone(`The device of user ${user}`, 'logged out', error),
  });
}

/** @param hasLeft whether the page was left, which can happen while the sessions are counted */
export async function askToDeleteMatching(conditions: Conditions, hasLeft: () => boolean): Promise<boolean> {
  const total = await countSessions(conditions).catch((error: unknown) => {
    notice(`The sessions could not be counted: ${apiErrorOf(error).message}`, true);
  });
  if (total === undefined || hasLeft()) return false;
  const where = conditions.db === undefined ? 'in any database' : `in database ${conditions.db}`;
  const age =
    conditions.createdBefore === undefined ? '' : ` and was created before ${withZone(conditions.createdBefore)}`;
  return confirmDeletion({
    title: `Delete ${many(total, 'session')}?`,
    text: `Every key ${where} that matches these filters${age} will be deleted, and its user logged out. ${CANNOT_BE_UNDONE}`,
    yes: 'Delete',
    act: async (reason) => `${many(await deleteSessions(conditions, reason), 'session')} deleted.`,
    describeFailure: (error) => `The deletion did not finish: ${apiErrorOf(error).message}`,
  });
}

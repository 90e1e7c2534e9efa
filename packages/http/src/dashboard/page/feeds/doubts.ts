/** Looks for logins that a search for a user may miss. This lists other users' sessions, so it is not for a helpdesk. */
import { recordsPrefixOf } from '@holdfast/protocol/login-records';
import { sessionsPrefixOf } from '@holdfast/protocol/login-signs';
import type { Device, UserSearch } from './devices.ts';
import { isInternal, loginRecordOf } from './keys.ts';
import { isHelpdesk } from './rights.ts';
import { findSessions, type SessionItem } from './sessions.ts';

/** The reasons why a search for a user may miss logins. */
export interface Doubts {
  /**
   * `unknown`: there are more sessions than were examined. `elsewhere`: the user's applications have login records, but
   * another application seems to have logins without a user.
   */
  readonly userless: 'some' | 'none' | 'unknown' | 'elsewhere';
  /** Users with sessions whose names differ only in letter case or surrounding white space. */
  readonly spellings: readonly string[];
}

/** Resolves to undefined for a helpdesk. @param devices the user's */
export async function findDoubts(search: UserSearch, devices: readonly Device[]): Promise<Doubts | undefined> {
  if (isHelpdesk) return undefined;
  const { user, application, ...others } = search;
  const within = application === undefined ? others : { ...others, prefix: recordsPrefixOf(application) };
  const found = devices.flatMap(({ id }) => (id === undefined ? [] : { id }));
  const sample = await findSessions(within, null).catch(() => undefined);
  const users = (sample?.items ?? []).filter(({ id }) => !isInternal(id)).map(({ metadata }) => metadata.user);
  const [bare, folded] = [user.trim(), user.trim().toLowerCase()];
  const candidates = new Set([
    ...[bare, folded, bare.toUpperCase(), folded.replace(/^./u, (first) => first.toUpperCase())],
    ...[' ', '\r', '\n'].map((space) => bare + space),
    ...users.flatMap((other) => (other?.trim().toLowerCase() === folded ? other : [])),
  ]);
  const existing = [...candidates].map(async (other) => {
    if (other === user || other === '') return [];
    const page = await findSessions({ ...within, user: other }, null, 1).catch(() => undefined);
    return page?.items.length ? [other] : [];
  });
  const spellings = (await Promise.all(existing)).flat();
  const userless = users.includes(null) ? 'some' : sample?.cursor === null ? 'none' : 'unknown';
  // The logins of an application with login records do not depend on its other keys.
  const logins = found.length > 0 ? found : (sample?.items ?? []).filter(({ metadata }) => metadata.user !== null);
  const hasRecords = logins.length > 0 && logins.every(({ id }) => loginRecordOf(id));
  if (!hasRecords || userless === 'none') return { userless, spellings };
  const hasOthers = within.prefix === undefined && hasSessionsWithoutPackage(found, sample?.items ?? []);
  return { userless: hasOthers ? 'elsewhere' : 'none', spellings };
}

/** Whether more applications seem to have sessions than have login records. */
function hasSessionsWithoutPackage(found: readonly Pick<SessionItem, 'id'>[], sample: readonly SessionItem[]): boolean {
  const withRecords = new Set([...found, ...sample].flatMap(({ id }) => loginRecordOf(id)?.idPrefix ?? []));
  const userless = sample.filter(({ metadata }) => metadata.user === null);
  return new Set(userless.flatMap(({ id }) => sessionsPrefixOf(id) ?? [])).size > withRecords.size;
}

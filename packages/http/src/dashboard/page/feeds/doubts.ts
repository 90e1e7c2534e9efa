/** Looks for logins that a search for a user may miss. */
import { mayBeMarker, recordsPrefixOf } from '@holdfast/protocol/login-records';
import { sessionsPrefixOf } from '@holdfast/protocol/login-signs';
import { spellingsOf } from '@holdfast/protocol/similar-users';
import type { Devices, Ending, UserSearch } from './devices.ts';
import { idIn, isInternal, loginRecordOf } from './keys.ts';
import { isHelpdesk } from './rights.ts';
import { findSessions, type SessionItem } from './sessions.ts';

/** The reasons why a search for a user may miss logins. */
export interface Doubts {
  /**
   * `unknown`: there are more sessions than were examined. `elsewhere`: the user's applications have login records, but
   * another application seems to have logins without a user. Undefined for a helpdesk, which may not list other sessions.
   */
  readonly userless?: 'some' | 'none' | 'unknown' | 'elsewhere';
  /** Users with sessions whose names look the same. */
  readonly spellings: readonly string[];
}

/** @param endings show how the user's application keeps its logins, once she has none */
export async function findDoubts(
  search: UserSearch,
  devices: Devices,
  endings: readonly Ending[] = [],
): Promise<Doubts> {
  if (isHelpdesk) return { spellings: devices.similarUsers };
  const { user, application, ...others } = search;
  const within = application === undefined ? others : { ...others, prefix: recordsPrefixOf(application) };
  const sample = await findSessions(within, null).catch(() => undefined);
  const items = (sample?.items ?? []).filter(
    ({ id, metadata }) => !isInternal(id) && !(metadata.user === null && mayBeMarker(id, metadata.sizeBytes)),
  );
  const users = items.flatMap(({ metadata }) => metadata.user ?? []);
  const seen = spellingsOf(user, users).filter((other) => users.includes(other));
  const spellings = [...new Set([...devices.similarUsers, ...seen])];
  const userless = users.length < items.length ? 'some' : sample?.cursor === null ? 'none' : 'unknown';
  // The logins of an application with login records do not depend on its other keys.
  const known = devices.items.length > 0 ? devices.items : endings.filter(({ application }) => application !== null);
  const own = known.map(({ db, application }) =>
    application === null ? undefined : idIn(db ?? 0, recordsPrefixOf(application)),
  );
  const sampled = items.filter(({ metadata }) => metadata.user !== null).map(({ id }) => loginRecordOf(id)?.idPrefix);
  const logins = own.length > 0 ? own : sampled;
  if (logins.length === 0 || logins.includes(undefined) || userless === 'none') return { userless, spellings };
  const withRecords = new Set([...own, ...sampled].filter((prefix) => prefix !== undefined));
  const hasOthers = within.prefix === undefined && applicationsWithoutUsers(items) > withRecords.size;
  return { userless: hasOthers ? 'elsewhere' : 'none', spellings };
}

/** How many applications seem to have sessions without a user. */
function applicationsWithoutUsers(items: readonly SessionItem[]): number {
  const userless = items.filter(({ metadata }) => metadata.user === null);
  return new Set(userless.flatMap(({ id }) => sessionsPrefixOf(id) ?? [])).size;
}

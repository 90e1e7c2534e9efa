/** A user's devices and history. None of these reads counts as an access. */
import { sessionsPrefixOf } from '@holdfast/protocol/login-signs';
import { callApi } from './call-api.ts';
import { isInternal, loginRecordOf } from './keys.ts';
import { deleteAtPrefix, deleteSession, findSessions, listAtPrefix, type SessionItem } from './sessions.ts';

/** The search for a user, within one database or prefix if these are set. */
export interface UserSearch {
  readonly user: string;
  readonly db?: string;
  readonly prefix?: string;
}

export interface Device extends SessionItem {
  /** These two are known only for a login record. */
  readonly agent?: string;
  readonly address?: string;
}

export interface Devices {
  /** The most recently used comes first. */
  readonly items: readonly Device[];
  readonly isComplete: boolean;
}

/** Only the values of login records are read, so no session's data reaches the browser. */
export async function readDevices(search: UserSearch): Promise<Devices> {
  const { items, cursor } = await findSessions({ ...search }, null);
  const values = new Map<string, unknown>();
  for (const prefix of new Set(items.flatMap(({ id }) => loginRecordOf(id)?.idPrefix ?? [])))
    for (const { id, data } of await listAtPrefix(search.user, prefix, true)) values.set(id, data);
  return { items: items.map((item) => ({ ...item, ...originIn(values.get(item.id)) })), isComplete: cursor === null };
}

function originIn(value: unknown): Pick<Device, 'agent' | 'address'> {
  try {
    const { agent, address } = JSON.parse(String(value)) as Record<string, unknown>;
    const isText = (field: unknown): field is string => typeof field === 'string' && field !== '';
    return { ...(isText(agent) && { agent }), ...(isText(address) && { address }) };
  } catch {
    return {};
  }
}

/** Resolves to whether the session still existed. */
export async function endSession({ id, metadata: { user } }: SessionItem): Promise<boolean> {
  if (user === null) return deleteSession(id);
  const record = loginRecordOf(id);
  // A device could otherwise return under the user's transition record.
  if (record !== undefined && record.kind !== 'transition') {
    for (const transition of await listAtPrefix(user, `${record.idPrefix}t`))
      if (loginRecordOf(transition.id) !== undefined) await deleteAtPrefix(user, transition.id);
  }
  // A deletion by user names the user in the audit log, and is no logout in the history. But it matches longer IDs too.
  const hasLonger = (await listAtPrefix(user, id)).some((other) => other.id !== id);
  return hasLonger ? deleteSession(id) : (await deleteAtPrefix(user, id)) > 0;
}

/** Resolves to the number of sessions that still existed. */
export async function endSessions(items: readonly SessionItem[]): Promise<number> {
  let ended = 0;
  for (const item of new Map(items.map((each) => [each.id, each])).values()) ended += Number(await endSession(item));
  return ended;
}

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

/** @param found the user's sessions */
export async function findDoubts({ user, ...within }: UserSearch, found: readonly SessionItem[]): Promise<Doubts> {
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
  const hasOthers = within.prefix === undefined && hasSessionsWithoutPackage([...found, ...(sample?.items ?? [])]);
  return { userless: hasOthers ? 'elsewhere' : 'none', spellings };
}

/** Whether more applications seem to have sessions than have login records. */
function hasSessionsWithoutPackage(items: readonly SessionItem[]): boolean {
  const withRecords = new Set(items.flatMap(({ id }) => loginRecordOf(id)?.idPrefix ?? []));
  const userless = items.filter(({ metadata }) => metadata.user === null);
  return new Set(userless.flatMap(({ id }) => sessionsPrefixOf(id) ?? [])).size > withRecords.size;
}

/** Times are ISO-8601. An event that concerns all users, such as a restore, has only `endedAt`. */
export interface Ending {
  readonly endedAt: string;
  readonly cause: string;
  readonly description: string;
  readonly device: string | null;
  readonly db: number | null;
  readonly createdAt: string | null;
  readonly lastAccessedAt: string | null;
}

export interface History {
  /** Null if the node keeps no history. */
  readonly completeSince: string | null;
  readonly items: readonly Ending[];
  readonly cursor: string | null;
}

export async function readHistory(search: UserSearch, cursor: string | null): Promise<History> {
  const query = new URLSearchParams({ ...search, ...(cursor && { cursor }) });
  return (await (await callApi(`v1/history?${query}`)).json()) as History;
}

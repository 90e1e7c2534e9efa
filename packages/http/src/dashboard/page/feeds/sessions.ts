/** Calls to the session routes of the node's HTTP API. */
import { ApiError, apiErrorOf, callApi } from './call-api.ts';

/** Times are ISO-8601. */
interface Metadata {
  readonly createdAt: string;
  readonly lastAccessedAt: string;
  readonly expiresAt: string | null;
  readonly ttlMs: number | null;
  readonly lifetimeMs: number | null;
  readonly sizeBytes: number;
  readonly accessCount: number;
  readonly revision: number;
  readonly user: string | null;
  readonly tags: readonly string[];
}

export interface SessionItem {
  readonly id: string;
  readonly metadata: Metadata;
}

interface ListedSession extends SessionItem {
  readonly data?: unknown;
}

export interface SessionEvent extends SessionItem {
  readonly type: string;
  readonly time: string;
  readonly next: string;
  /** The change's own. The metadata of a deleted session has that of its last write. */
  readonly revision: number;
  readonly cause: string | null;
  readonly by: string | null;
  readonly reason: string | null;
}

export interface SessionPage {
  readonly items: readonly SessionItem[];
  /** Where the next page begins; null: this was the last. */
  readonly cursor: string | null;
}

/** A search's filters, as the form names them. */
type Filters = Readonly<Record<string, string>>;

/** Reads one page, and puts its most recently used session first. */
export async function findSessions(filters: Filters, cursor: string | null, limit = 1_000): Promise<SessionPage> {
  const page = await call<SessionPage>('v1/sessions', {
    ...queryOf(filters),
    limit: `${limit}`,
    ...(cursor && { cursor }),
  });
  const usedMs = ({ metadata }: SessionItem): number => Date.parse(metadata.lastAccessedAt);
  return { ...page, items: page.items.toSorted((left, right) => usedMs(right) - usedMs(left)) };
}

export async function countSessions(filters: Filters): Promise<number> {
  return (await call<{ count: number }>('v1/count', queryOf(filters))).count;
}

/** Resolves to the number of deleted sessions. */
export async function deleteSessions(filters: Filters, reason: string): Promise<number> {
  const query = { ...queryOf(filters), ...(reason && { reason }) };
  return (await call<{ deleted: number }>('v1/sessions', query, 'DELETE')).deleted;
}

/** A user's first thousand sessions whose whole IDs begin with `prefix`. This does not count as an access. */
export async function listAtPrefix(user: string, prefix: string, withData = false): Promise<readonly ListedSession[]> {
  const items: ListedSession[] = [];
  for (let cursor: string | null = ''; cursor !== null && items.length < 1_000;) {
    const query: Filters = { user, prefix, limit: '1000', withData: `${withData}`, ...(cursor && { cursor }) };
    const page: SessionPage = await call<SessionPage>('v1/sessions', query);
    items.push(...page.items);
    ({ cursor } = page);
  }
  return items;
}

export async function call<T>(path: string, query: Filters, method = 'GET'): Promise<T> {
  return (await (await callApi(`${path}?${new URLSearchParams(query)}`, { method })).json()) as T;
}

/** @throws {ApiError} */
function queryOf({ minSize, createdBefore, ...others }: Filters): Filters {
  return {
    ...others,
    ...(others.prefix !== undefined && others.db === undefined && { db: 'all' }),
    ...(minSize !== undefined && { sizeBytesMin: `${bytesIn(minSize)}` }),
    ...(createdBefore !== undefined && { createdBefore: withZone(createdBefore) }),
  };
}

/**
 * A time without a zone means the viewer's. Any other text goes to the node unchanged, which names its mistake, because
 * a browser would guess at `03/01/2027` or `2027-02-31`.
 */
export function withZone(time: string): string {
  const [, day, clock = '00:00'] = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?))?$/.exec(time) ?? [];
  if (day === undefined || !new Date(day).toJSON()?.startsWith(day)) return time;
  return new Date(`${day}T${clock}`).toJSON() ?? time;
}

/** Parses a size as the CLI accepts it (`2000`, `500k`) or this page shows it (`1.5 MiB`). @throws {ApiError} */
function bytesIn(size: string): number {
  const [, amount, unit = ''] = /^\s*(\d+(?:\.\d+)?)\s*([kmg]?)(?:i?b)?\s*$/i.exec(size) ?? [];
  if (amount !== undefined) return Math.ceil(Number(amount) * 1_024 ** ['', 'k', 'm', 'g'].indexOf(unit.toLowerCase()));
  throw new ApiError({
    code: 'VALIDATION',
    message: `"${size}" is not a size`,
    hint: 'write it as 2000, 500k or 1.5M',
  });
}

/**
 * Reads a session's metadata without counting an access. If that fails, as without a quorum, it tries a stale read.
 * @throws {ApiError}
 */
export async function readMetadata(id: string): Promise<SessionItem & { readonly isStale: boolean }> {
  return read<SessionItem>(id, '/metadata');
}

/** Reading the data counts as an access. */
export async function readData(id: string): Promise<unknown> {
  return (await read<{ readonly data: unknown }>(id, '')).data;
}

export interface MemberPage {
  readonly type: 'hash' | 'set' | 'list' | 'zset' | 'stream';
  readonly count: number;
  readonly items: readonly object[];
  readonly nextOffset: number | null;
}

export function readMembers(id: string, offset: number): Promise<MemberPage> {
  return read<MemberPage>(id, '/members', `&offset=${offset}`);
}

async function read<T>(id: string, part: string, query = ''): Promise<T & { readonly isStale: boolean }> {
  try {
    return { ...((await (await callApi(pathOf(id, part) + query)).json()) as T), isStale: false };
  } catch (error) {
    if (apiErrorOf(error).code === 'NOT_FOUND') throw error;
    return { ...((await (await callApi(`${pathOf(id, part)}${query}&stale`)).json()) as T), isStale: true };
  }
}

/** Resolves to whether the session existed. */
export async function deleteSession(id: string, reason: string): Promise<boolean> {
  return (await call<{ deleted: number }>('v1/sessions/-', { id, ...(reason && { reason }) }, 'DELETE')).deleted > 0;
}

/** The ID goes in the query, which `callApi` keeps out of the URL. */
function pathOf(id: string, part: string): string {
  return `v1/sessions/-${part}?${new URLSearchParams({ id })}`;
}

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

export interface SessionEvent extends SessionItem {
  readonly type: string;
  readonly time: string;
  readonly next: string;
}

export interface SessionPage {
  readonly items: readonly SessionItem[];
  /** Where the next page begins; null: this was the last. */
  readonly cursor: string | null;
}

export async function findSessions(conditions: URLSearchParams, cursor: string | null): Promise<SessionPage> {
  const query = new URLSearchParams(conditions);
  const minSize = query.get('minSize');
  query.delete('minSize');
  if (minSize !== null) query.set('sizeBytesMin', `${bytesIn(minSize)}`);
  if (cursor !== null) query.set('cursor', cursor);
  return (await (await callApi(`v1/sessions?${query}`)).json()) as SessionPage;
}

/** Judges by one page of the sessions that the token may see. False if that cannot be read. */
export async function hasSessionsWithoutUser(): Promise<boolean> {
  const page = await findSessions(new URLSearchParams({ limit: '1000' }), null).catch(() => undefined);
  return page?.items.some(({ metadata }) => metadata.user === null) === true;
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

export async function deleteSession(id: string): Promise<void> {
  await callApi(pathOf(id), { method: 'DELETE' });
}

/** Resolves to how many sessions the user had. */
export async function logOut(user: string): Promise<number> {
  const response = await callApi(`v1/sessions?${new URLSearchParams({ user })}`, { method: 'DELETE' });
  return ((await response.json()) as { readonly deleted: number }).deleted;
}

/** The ID goes in the query, which `callApi` keeps out of the URL. */
function pathOf(id: string, part = ''): string {
  return `v1/sessions/-${part}?${new URLSearchParams({ id })}`;
}

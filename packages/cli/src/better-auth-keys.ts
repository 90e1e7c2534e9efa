/** Finds the sessions of Better Auth that a deletion by user has missed. */
import { decodeStored, isRequestError, type ListItem, locate } from '@holdfast/protocol';
import type { SessionClient } from './io.ts';

/** These bound the requests: for so many applications, and in each for so many entries of the user's list. */
const PREFIXES_MAX = 16;
const ENTRIES_MAX = 100;

const keyOfUser = /^(.*?)(?:active-sessions-|revoked-sessions-before-)/s;
/** What follows the prefix in a session's key. */
const token = /^[a-z\d]{32}$/i;
/** What follows it in the keys that hold no login: lists, revocations, impersonators, one-time values and rate limits. */
const otherKey =
  /^(?:active-sessions-|revoked-sessions-before-|impersonator-|verification:|(?:[\da-f.:]+|no-trusted-ip)\|)/;

/** The ID prefixes of the applications that use Better Auth, which keeps a list for each user who has a session. */
export function betterAuthPrefixes(sample: readonly ListItem[]): string[] {
  return [...new Set(sample.flatMap(({ id }) => keyOfUser.exec(id)?.[1] ?? []))].sort().slice(0, PREFIXES_MAX);
}

export function isBetterAuthKey({ id }: ListItem, prefix: string): boolean {
  return hasForm(id, prefix, token) || hasForm(id, prefix, otherKey);
}

/** Returns a warning if a session under this prefix has no user. */
export async function betterAuthWarnings(
  client: SessionClient,
  prefix: string,
  user: string,
  sample: readonly ListItem[],
): Promise<string[]> {
  // The sample may be a small part of the keys, but the user's own list names most of their sessions.
  const listed = await listedSessions(client, prefix, user);
  const sessions = [...sample.filter(({ id }) => hasForm(id, prefix, token)), ...listed];
  if (sessions.every(({ metadata }) => metadata.user !== null)) return [];
  const { db, key } = locate(prefix);
  const forAll =
    key === '' ? '' : `, or log everybody out with holdfast delete --db ${db} --prefix ${JSON.stringify(key)}`;
  return [
    `sessions of Better Auth that begin with ${JSON.stringify(key)} have no user yet, so this user may still be logged in. Revoke the user's sessions in Better Auth too, as with revokeUserSessions of its admin plugin${forAll}. See docs/reference/stores.md#better-auth`,
  ];
}

function hasForm(id: string, prefix: string, form: RegExp): boolean {
  return id.startsWith(prefix) && form.test(id.slice(prefix.length));
}

async function listedSessions(client: SessionClient, prefix: string, user: string): Promise<ListItem[]> {
  const tokens = await listedTokens(client, `${prefix}active-sessions-${user}`);
  // Unlike `get`, a listing does not count as an access.
  const find = (each: string) =>
    client.execute<'list'>({ type: 'list', filter: { prefix: prefix + each }, limit: 1, cursor: null });
  return (await Promise.all(tokens.slice(-ENTRIES_MAX).map(find))).flatMap(({ items }) => items);
}

async function listedTokens(client: SessionClient, id: string): Promise<string[]> {
  try {
    const { data } = await client.execute<'get'>({ type: 'get', id, stale: false });
    return JSON.parse(String(decodeStored(data))).map((entry: { token: string }) => entry.token);
  } catch (error) {
    // The list may be missing, or be another library's value.
    if (isRequestError(error) && error.code !== 'NOT_FOUND') throw error;
    return [];
  }
}

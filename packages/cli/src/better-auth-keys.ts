/** Finds the sessions of Better Auth that a deletion by user has missed. */
import { Selection } from '@holdfast/client/internal';
import { decodeStored, isRequestError, type ListFilter, type ListItem, locate } from '@holdfast/protocol';
import { ADVICE_TIMEOUT_MS } from './filter-options.ts';
import type { SessionClient } from './io.ts';

const DEFAULT_PREFIX = 'auth:';
const LIST = 'active-sessions-';
const TOKEN_LENGTH = 32;
/** These bound the requests: for so many applications, and in each for so many values and entries of the user's list. */
const PREFIXES_MAX = 16;
const VALUES_MAX = 3;
const ENTRIES_MAX = 100;
const call = { timeoutMs: ADVICE_TIMEOUT_MS };

const endsInToken = /[a-z\d]{32}$/i;
const keyOfUser = /^(.*?)(?:active-sessions-|revoked-sessions-before-)/s;
/** What follows the prefix in the keys that hold no login: lists, times of revocations, one-time values and rate limits. */
const otherKey = /^(?:active-sessions-|revoked-sessions-before-|verification:|(?:[\da-f.:]+|no-trusted-ip)\|)/;

export class BetterAuthKeys {
  readonly #client: SessionClient;
  readonly #sample: readonly ListItem[];
  /** The ID prefixes that Better Auth is known to use. */
  readonly #prefixes: readonly string[];
  /** The ID prefixes under which a session without a user was found. */
  readonly #withoutUser = new Set<string>();

  constructor(client: SessionClient, sample: readonly ListItem[]) {
    this.#client = client;
    this.#sample = sample;
    const prefixes = sample.flatMap(({ id }) => keyOfUser.exec(id)?.[1] ?? []);
    if (sample.some(({ id }) => id.startsWith(DEFAULT_PREFIX))) prefixes.unshift(DEFAULT_PREFIX);
    this.#prefixes = [...new Set(prefixes)].slice(0, PREFIXES_MAX);
  }

  /** Whether a key needs no further warning, because it holds no login or `survivorWarnings` has covered it. */
  explains({ id }: ListItem): boolean {
    if (this.#withoutUser.has(id.slice(0, -TOKEN_LENGTH))) return true;
    return this.#prefixes.some((prefix) => id.startsWith(prefix) && otherKey.test(id.slice(prefix.length)));
  }

  /** Call this after the deletion. */
  async survivorWarnings(
    { user, db }: { user: string; db: number | undefined },
    filter: ListFilter,
  ): Promise<string[]> {
    const candidates = this.#candidates();
    await Promise.all([
      ...[...candidates].map(([prefix, ids]) => this.#examine(prefix, ids)),
      // The sample may be a small part of the keys, but the user's own list names most of their sessions.
      ...this.#prefixes.map(async (prefix) => this.#examine(prefix, await this.#listedIds(prefix, user))),
    ]);
    const warnings = [...this.#withoutUser].sort().map(withoutUserWarning);
    if (candidates.size === 0) return warnings;
    // A session that got its user after the deletion has escaped the search above, so this must come last.
    const request = { limit: VALUES_MAX, cursor: null, withData: true };
    const { items } = await new Selection(this.#client, filter, db).list(request, call);
    if (items.some(isSession)) {
      warnings.push(
        'this user has a session of Better Auth again, which was created or got its user during the deletion. Run this command again',
      );
    }
    return warnings;
  }

  /** Some IDs without a user that end like a token, by prefix. An application may have sessions but no list. */
  #candidates(): Map<string, string[]> {
    const candidates = new Map(this.#prefixes.map((prefix): [string, string[]] => [prefix, []]));
    for (const item of this.#sample) {
      if (item.metadata.user !== null || !endsInToken.test(item.id) || this.explains(item)) continue;
      const prefix = item.id.slice(0, -TOKEN_LENGTH);
      if (candidates.size < this.#prefixes.length + PREFIXES_MAX && !candidates.has(prefix)) candidates.set(prefix, []);
      const ids = candidates.get(prefix);
      if (ids !== undefined && ids.length < VALUES_MAX) ids.push(item.id);
    }
    return candidates;
  }

  async #listedIds(prefix: string, user: string): Promise<string[]> {
    // A listing by prefix would also find the lists of users whose IDs begin with this one.
    const query = { type: 'get', id: prefix + LIST + user, stale: false } as const;
    const stored = await this.#client.execute<'get'>(query, call).catch((error: unknown) => {
      // The list may be missing, have too long a key, or lie outside the token's scope.
      if (!isRequestError(error) || !['NOT_FOUND', 'TOO_LARGE', 'FORBIDDEN'].includes(error.code)) throw error;
      return undefined;
    });
    const list = jsonIn(stored?.data);
    const tokens: unknown[] = Array.isArray(list) ? list.slice(-ENTRIES_MAX).map((entry) => entry?.token) : [];
    return tokens.flatMap((token) => (typeof token === 'string' ? prefix + token : []));
  }

  async #examine(prefix: string, ids: readonly string[]): Promise<void> {
    const items = await Promise.all(ids.map((id) => this.#read(id)));
    if (items.some((item) => item?.metadata.user === null && isSession(item))) this.#withoutUser.add(prefix);
  }

  /** Unlike `get`, a listing does not count as an access. */
  async #read(id: string): Promise<ListItem | undefined> {
    const query = { type: 'list', filter: { prefix: id }, limit: 1, cursor: null, withData: true } as const;
    return (await this.#client.execute<'list'>(query, call)).items[0];
  }
}

function isSession(item: ListItem): boolean {
  const { session } = (jsonIn(item.data) ?? {}) as { session?: { token?: unknown; userId?: unknown } };
  return typeof session?.token === 'string' && session.userId !== undefined && item.id.endsWith(session.token);
}

function jsonIn(data: Uint8Array | null | undefined): unknown {
  const value = data && decodeStored(data);
  try {
    return typeof value === 'string' ? JSON.parse(value) : undefined;
  } catch {
    return undefined;
  }
}

function withoutUserWarning(idPrefix: string): string {
  const { db, key } = locate(idPrefix);
  const forAll =
    key === '' ? '' : `, or log everybody out with holdfast delete --db ${db} --prefix ${JSON.stringify(key)}`;
  return `sessions of Better Auth that begin with ${JSON.stringify(key)} have no user yet, so this user may still be logged in. Revoke the user's sessions in Better Auth too, as with revokeUserSessions of its admin plugin${forAll}. See docs/reference/stores.md#better-auth`;
}

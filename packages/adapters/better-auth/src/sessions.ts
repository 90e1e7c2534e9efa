import { invalid, type KeyStore } from '@holdfast/key-store';
import { currentRequest, sharesRequests } from './current-request.ts';
import { entriesIn, type ListEntry, type StoredSession, sessionIn, userOfList } from './stored-values.ts';

/** Bounds each set of tokens. A token is needed only between two consecutive calls of one request. */
const TOKENS_MAX = 10_000;
/** Precedes an impersonation's token, in the key that holds the tokens of the sessions that it requires. */
const IMPERSONATOR_PREFIX = 'impersonator-';

/**
 * Reads and writes Better Auth's keys, so that sessions have their user, are all listed, and stay deleted.
 *
 * Better Auth creates and updates a session with the same call. But a login adds its token to the user's list before it
 * writes the session, and an update does so afterwards. So only the first write after such an addition may create a
 * session. Every other write needs the session to exist, however long ago and wherever it was read.
 */
export class Sessions {
  readonly #store: KeyStore;
  /** The tokens of running logins, whose sessions may be created. */
  readonly #new = new Set<string>();
  /** The tokens whose sessions were read or written recently. Adding one to a list is no login. */
  readonly #used = new Set<string>();

  constructor(store: KeyStore) {
    this.#store = store;
  }

  async get(key: string): Promise<unknown> {
    const listUser = userOfList(key);
    if (listUser !== undefined) return this.#getList(key, listUser);
    const found = await this.#store.get(key, (value) => sessionIn(key, value)?.user);
    const session = sessionIn(key, found?.value);
    if (session !== undefined) this.#use(session.token);
    if (session?.impersonatedBy === undefined || (await this.#hasAdministrator(key))) return found?.value;
    await this.#store.delete(key);
    return undefined;
  }

  async #hasAdministrator(impersonation: string): Promise<boolean> {
    const tokens = await this.#requiredBy(impersonation);
    return tokens.length > 0 && !(await Promise.all(tokens.map((token) => this.get(token)))).includes(undefined);
  }

  async #requiredBy(impersonation: string): Promise<string[]> {
    const tokens = (await this.#store.get(IMPERSONATOR_PREFIX + impersonation))?.value as string | undefined;
    return tokens?.split(',') ?? [];
  }

  /** Makes a new impersonation require the session of the running request. Better Auth stores only the administrator's ID. */
  async #bind(impersonation: string, administrator: string, ttlMs: number | undefined): Promise<void> {
    const tokens = await (sharesRequests() ? this.#callerAs(administrator) : this.#ownSessionsOf(administrator));
    if (tokens.length > 0) return this.#store.put(IMPERSONATOR_PREFIX + impersonation, tokens.join(), { ttlMs });
    throw invalid(
      'the impersonation was not stored, because its request has no live session of the administrator',
      "start it in an endpoint of Better Auth, such as impersonateUser, with the administrator's session",
    );
  }

  async #callerAs(administrator: string): Promise<string[]> {
    const caller = currentRequest()?.context.session?.session.token;
    const session = caller === undefined ? undefined : sessionIn(caller, await this.get(caller));
    if (session === undefined) return [];
    // A plugin that replaces an impersonation's session copies its fields.
    return session.user === administrator ? [session.token] : this.#requiredBy(session.token);
  }

  /** If the request is unknown, any of these may be its session. */
  async #ownSessionsOf(administrator: string): Promise<string[]> {
    return (await this.#indexed(administrator)).flatMap(({ token, impersonatedBy }) => (impersonatedBy ? [] : token));
  }

  /**
   * @throws {RequestError} VALIDATION for a missing session that comes from neither a login nor a recent read, and for a
   *   new impersonation without its administrator's session
   */
  async set(key: string, value: string, ttlMs: number | undefined): Promise<void> {
    if (userOfList(key) !== undefined) return this.#setList(key, entriesIn(value), ttlMs);
    const session = sessionIn(key, value);
    if (session === undefined) return this.#store.put(key, value, { ttlMs });
    const [isNew, wasUsed] = [this.#new.has(key), this.#used.has(key)];
    this.#use(session.token);
    const options = { ttlMs, user: session.user };
    if (isNew && session.impersonatedBy !== undefined) await this.#bind(key, session.impersonatedBy, ttlMs);
    if (isNew) return this.#store.put(key, value, options);
    // An update of a deleted session is dropped silently, as if it had come just before the deletion.
    if ((await this.#store.replace(key, value, options)) || wasUsed) return;
    throw invalid(
      'the session was not stored, because it does not exist and this storage did not see its login begin',
      'create sessions through Better Auth, and give it the same secondaryStorage() for all its calls',
    );
  }

  /**
   * Better Auth rewrites a list without a lock, so concurrent requests lose each other's entries. The cluster's index of
   * users has them all, except for sessions that were stored without a user.
   */
  async #getList(key: string, user: string): Promise<string | undefined> {
    const [stored, indexed] = await Promise.all([this.#store.get(key), this.#indexed(user)]);
    if (stored === undefined && indexed.length === 0) return undefined;
    const found = indexed.map(({ token, expiresAt }) => ({ token, expiresAt }));
    const byToken = new Map([...entriesIn(stored?.value), ...found].map((entry) => [entry.token, entry]));
    const entries = [...byToken.values()].sort((left, right) => left.expiresAt - right.expiresAt);
    return JSON.stringify(entries.map((entry): ListEntry => ({ ...entry, wasRead: true })));
  }

  async #indexed(user: string): Promise<StoredSession[]> {
    const sessions: StoredSession[] = [];
    for await (const [key, { value }] of this.#store.entries('', user)) {
      const session = sessionIn(key, value);
      if (session !== undefined) sessions.push(session);
    }
    return sessions;
  }

  #setList(key: string, entries: readonly ListEntry[], ttlMs: number | undefined): Promise<void> {
    for (const { token, wasRead } of entries) if (!wasRead && !this.#used.has(token)) addTo(this.#new, token);
    return this.#store.put(key, JSON.stringify(entries.map(({ wasRead: _, ...entry }) => entry)), { ttlMs });
  }

  #use(token: string): void {
    this.#new.delete(token);
    addTo(this.#used, token);
  }
}

/** Drops the token that was added longest ago if the set is full. */
function addTo(tokens: Set<string>, token: string): void {
  tokens.delete(token);
  tokens.add(token);
  if (tokens.size <= TOKENS_MAX) return;
  const [oldest = token] = tokens;
  tokens.delete(oldest);
}

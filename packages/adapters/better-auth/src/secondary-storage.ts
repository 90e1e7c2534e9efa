import { KeyStore, type KeyStoreOptions, ttlMsOf } from '@holdfast/key-store';
import { currentRequest, type HookContext } from './current-request.ts';
import { PendingDeletions } from './pending-deletions.ts';
import { RateLimits } from './rate-limits.ts';
import { Sessions } from './sessions.ts';

/** `prefix` defaults to `auth:`. */
export type SecondaryStorageOptions = KeyStoreOptions;

/** Better Auth's secondary storage, which holds sessions, rate limits and one-time values. */
export interface HoldfastSecondaryStorage {
  get(key: string): Promise<string | null>;
  /** Atomically reads and deletes a key. Only one of several concurrent callers receives the value. */
  getAndDelete(key: string): Promise<string | null>;
  /**
   * Increments a counter and returns the new value. A new counter expires after `ttlSeconds`; later increments do not
   * extend it. While the cluster is unavailable, rate limits are counted per process.
   */
  increment(key: string, ttlSeconds: number): Promise<number>;
  /**
   * Only a login creates a session. An update of a session that has been deleted is dropped.
   * @param ttlSeconds omit for no expiry; zero or a negative value deletes the key
   */
  set(key: string, value: string, ttlSeconds?: number): Promise<void>;
  /** If the deletion of a session fails, this process retries it and treats the session as deleted meanwhile. */
  delete(key: string): Promise<void>;
  /**
   * For Better Auth's `hooks.after`. Better Auth ignores storage errors in a sign-out, and skips the deletion if it
   * cannot read the session first. This hook deletes the session as `delete` does, and fails the request if that fails.
   * The storage does the same without the hook, but then relies on Better Auth's internals.
   */
  confirmSignOut(hook: HookContext): Promise<void>;
  /** Closes the Holdfast client, unless the application supplied it. */
  close(): Promise<void>;
}

/** The field of the stored record that holds a counter, since the cluster's atomic increment works on fields. */
const COUNTER = 'count';
/**
 * Only deletions of session tokens are retried. Unlike other keys, a token is never reused, so a late retry cannot
 * remove a newer value.
 */
const sessionToken = /^[a-z\d]{32}$/i;

/**
 * Secondary storage for Better Auth. Methods reject with a `RequestError` on failure or timeout.
 * @throws {RequestError} VALIDATION
 */
export function secondaryStorage(options: SecondaryStorageOptions): HoldfastSecondaryStorage {
  const store = new KeyStore(options, 'auth:');
  const sessions = new Sessions(store);
  const limits = new RateLimits(store.environment);
  const signOuts = new PendingDeletions(store.environment, (key) => store.delete(key));
  const failedSignOuts = new WeakSet<object>();

  async function confirmSignOut(hook: HookContext): Promise<void> {
    if (hook.path !== '/sign-out') return;
    const token = await hook.getSignedCookie(hook.context.authCookies.sessionToken.name, hook.context.secret);
    if (token) await signOuts.delete(token);
  }

  /** A sign-out ignores the error, so its reply must wait for a confirmation. */
  function fail(error: unknown): never {
    const request = currentRequest();
    if (request?.path === '/sign-out' && !failedSignOuts.has(request)) {
      failedSignOuts.add(request);
      const { json } = request;
      request.json = (...body) => confirmSignOut(request).then(() => json(...body));
    }
    throw error;
  }

  return {
    get: async (key) => (signOuts.has(key) ? null : textOf(await sessions.get(key).catch(fail))),
    getAndDelete: async (key) => textOf((await store.take(key))?.value),
    async increment(key, ttlSeconds) {
      const ttlMs = ttlMsOf(ttlSeconds, 1_000);
      const count = () => store.increment(key, COUNTER, ttlMs);
      // With a TTL of 0, `count` creates no counter and may return undefined. Report that as a count of 1.
      return (RateLimits.counts(key) ? await limits.count(key, ttlMs, count) : await count()) ?? 1;
    },
    async set(key, value, ttlSeconds) {
      const ttlMs = ttlMsOf(ttlSeconds, 1_000);
      await (ttlMs !== undefined && ttlMs <= 0 ? store.delete(key) : sessions.set(key, value, ttlMs)).catch(fail);
    },
    async delete(key) {
      await (sessionToken.test(key) ? signOuts : store).delete(key).catch(fail);
    },
    confirmSignOut,
    close() {
      signOuts.close();
      return store.close();
    },
  };
}

function textOf(value: unknown): string | null {
  if (value === undefined) return null;
  return String(typeof value === 'object' && value !== null && COUNTER in value ? value[COUNTER] : value);
}

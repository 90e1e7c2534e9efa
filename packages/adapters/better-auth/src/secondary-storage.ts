import { KeyStore, type KeyStoreOptions, ttlMsOf } from '@holdfast/key-store';
import { PendingDeletions } from './pending-deletions.ts';
import { RateLimits } from './rate-limits.ts';
import { Sessions } from './sessions.ts';

/** `prefix` defaults to `auth:`. */
export type SecondaryStorageOptions = KeyStoreOptions;

/** The part of Better Auth's hook context that `confirmSignOut` uses. */
interface HookContext {
  readonly path: string;
  readonly context: {
    readonly secret: string;
    readonly authCookies: { readonly sessionToken: { readonly name: string } };
  };
  getSignedCookie(name: string, secret: string): Promise<string | false | null | undefined>;
}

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
  return {
    get: async (key) => (signOuts.has(key) ? null : textOf(await sessions.get(key))),
    getAndDelete: async (key) => textOf((await store.take(key))?.value),
    async increment(key, ttlSeconds) {
      const ttlMs = ttlMsOf(ttlSeconds, 1_000);
      const count = () => store.increment(key, COUNTER, ttlMs);
      // With a TTL of 0, `count` creates no counter and may return undefined. Report that as a count of 1.
      return (RateLimits.counts(key) ? await limits.count(key, ttlMs, count) : await count()) ?? 1;
    },
    async set(key, value, ttlSeconds) {
      const ttlMs = ttlMsOf(ttlSeconds, 1_000);
      if (ttlMs !== undefined && ttlMs <= 0) await store.delete(key);
      else await sessions.set(key, value, ttlMs);
    },
    async delete(key) {
      await (sessionToken.test(key) ? signOuts : store).delete(key);
    },
    async confirmSignOut(hook) {
      if (hook.path !== '/sign-out') return;
      const token = await hook.getSignedCookie(hook.context.authCookies.sessionToken.name, hook.context.secret);
      if (token) await signOuts.delete(token);
    },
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

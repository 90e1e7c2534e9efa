import type { IncomingMessage } from 'node:http';
import type { SessionData, Store } from 'express-session';
import type { RedisClient } from './connection.ts';
import { misconfigured } from './errors.ts';

export type SessionStore = Pick<Store, 'get' | 'set' | 'destroy' | 'regenerate' | 'createSession'>;

export interface LoginsOptions {
  /** The proxy's URL, such as `redis://:TOKEN@127.0.0.1:6379`, which needs the package `redis`, or `memory://` for tests. */
  readonly url?: string | undefined;
  /** In place of `url`: a standalone or cluster client of node-redis or ioredis. */
  readonly client?: RedisClient | undefined;
  /** Begins the keys of this application, such as `shop:`. Only applications that share their sessions may share it. */
  readonly prefix: string;
  /**
   * The store that express-session uses. The package replaces some of its methods, so that sockets and other readers get no session whose
   * login has ended.
   */
  readonly store: SessionStore;
  /**
   * Finds the lasting ID of a session's user, which is text or an integer, such as `tenant:42`. It returns undefined for a session without
   * a user. With Passport, it is `(session) => session.passport?.user`.
   */
  readonly user: (session: SessionData) => unknown;
  /**
   * How many devices a user may have, or a function that finds that number at a login. A further device ends the least recently used one.
   */
  readonly limit?: number | ((session: SessionData) => number | undefined | Promise<number | undefined>) | undefined;
  /** A login ends this many seconds after it began, even if it is in use. */
  readonly lifetime?: number | undefined;
  /** For how many seconds the store keeps an idle session whose cookie has no expiry. Default: one day. */
  readonly ttl?: number | undefined;
  /** With `false`, the package sends and stores no IP address. Default: `true`. */
  readonly addresses?: boolean | undefined;
  /** Is called when the package has given a session a new ID, as `endOthers` does, for an application that keeps a list of IDs. */
  readonly onRegenerate?: ((req: IncomingMessage, previousId: string) => unknown) | undefined;
  /** Gets the reason for each refused request, and warnings. Default: `console.warn`. */
  readonly log?: ((message: string) => void) | undefined;
}

const names = [
  'url',
  'client',
  'prefix',
  'store',
  'user',
  'limit',
  'lifetime',
  'ttl',
  'addresses',
  'onRegenerate',
  'log',
];

export function checkOptions(options: LoginsOptions): void {
  const unknown = Object.keys(options ?? {}).find((name) => !names.includes(name));
  if (unknown !== undefined) throw misconfigured(`there is no option ${unknown}. The options are ${names.join(', ')}.`);
  if (typeof options?.prefix !== 'string' || options.prefix === '')
    throw misconfigured("the option prefix is required. Use your application's name, as in 'shop:'.");
  if ((options.url === undefined) === (options.client === undefined))
    throw misconfigured('give either the option url or the option client.');
  if (typeof options.store?.createSession !== 'function')
    throw misconfigured('the option store is required, and must be the store that you give to express-session.');
  if (typeof options.user !== 'function')
    throw misconfigured(
      "the option user is required, and must be a function that finds the user's ID where your login puts it, such as (session) => session.userId, or with Passport, (session) => session.passport?.user.",
    );
  if (typeof (options.addresses ?? true) !== 'boolean')
    throw misconfigured('the option addresses must be true or false.');
  const { limit, lifetime, ttl } = options;
  for (const [name, value] of Object.entries({
    limit: typeof limit === 'function' ? undefined : limit,
    lifetime,
    ttl,
  })) {
    if (value !== undefined) checkPositive(`the option ${name}`, value);
  }
  for (const name of ['onRegenerate', 'log'] as const) {
    if (options[name] !== undefined && typeof options[name] !== 'function')
      throw misconfigured(`the option ${name} must be a function.`);
  }
}

export function checkPositive(what: string, value: number): void {
  if (!Number.isSafeInteger(value) || value < 1) throw misconfigured(`${what} must be a positive integer.`);
}

export async function limitOf(session: SessionData, { limit }: LoginsOptions): Promise<number | undefined> {
  const found = (typeof limit === 'function' ? await limit(session) : limit) ?? undefined;
  if (found !== undefined) checkPositive('the result of the option limit', found);
  return found;
}

/** An object would make all users `[object Object]`, so that each could end the others' logins. */
export function userIdOf(given: unknown): string {
  // A session is stored as JSON, so later requests find an ID such as MongoDB's ObjectId as text.
  const id: unknown = (given as { toJSON?: () => unknown } | undefined)?.toJSON?.() ?? given;
  if ((typeof id === 'string' && id !== '') || typeof id === 'bigint' || Number.isSafeInteger(id)) return String(id);
  throw misconfigured(
    "a user's ID must be text or an integer. If the session has an object, make the option user return its ID, as in (session) => session.user?.id.",
  );
}

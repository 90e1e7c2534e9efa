import type { SessionData } from 'express-session';
import type { RedisClient } from './connection.ts';
import { misconfigured } from './errors.ts';

export interface LoginsOptions {
  /** The proxy's URL, such as `redis://:TOKEN@127.0.0.1:6379`, which needs the package `redis`, or `memory://` for tests. */
  readonly url?: string | undefined;
  /** In place of `url`: a standalone or cluster client of node-redis or ioredis. */
  readonly client?: RedisClient | undefined;
  /** Begins the keys of this application, such as `shop:`. No other application or guard may use it. */
  readonly prefix: string;
  /** Finds the ID of a session's user, which is text or an integer. Default: `session.passport?.user ?? session.userId`. */
  readonly user?: ((session: SessionData) => unknown) | undefined;
  /** How many devices a user may have. A further login ends the least recently used one. */
  readonly limit?: number | undefined;
  /** A login ends this many seconds after it began, even if it is in use. */
  readonly lifetime?: number | undefined;
  /** For how many seconds the store keeps an idle session whose cookie has no expiry. Default: one day. */
  readonly ttl?: number | undefined;
  /** Gets the reason for each refused request, and warnings. Default: `console.warn`. */
  readonly log?: ((message: string) => void) | undefined;
}

const names = ['url', 'client', 'prefix', 'user', 'limit', 'lifetime', 'ttl', 'log'];

export function checkOptions(options: LoginsOptions): void {
  const unknown = Object.keys(options ?? {}).find((name) => !names.includes(name));
  if (unknown !== undefined) throw misconfigured(`there is no option ${unknown}. The options are ${names.join(', ')}.`);
  if (typeof options?.prefix !== 'string' || options.prefix === '')
    throw misconfigured("the option prefix is required. Use your application's name, as in 'shop:'.");
  if ((options.url === undefined) === (options.client === undefined))
    throw misconfigured('give either the option url or the option client.');
  for (const name of ['limit', 'lifetime', 'ttl'] as const) {
    if (options[name] !== undefined) checkPositive(`the option ${name}`, options[name]);
  }
  for (const name of ['user', 'log'] as const) {
    if (options[name] !== undefined && typeof options[name] !== 'function')
      throw misconfigured(`the option ${name} must be a function.`);
  }
}

export function checkPositive(what: string, value: number): void {
  if (!Number.isSafeInteger(value) || value < 1) throw misconfigured(`${what} must be a positive integer.`);
}

/** An object would make all users `[object Object]`, so that each could end the others' logins. */
export function userIdOf(given: unknown): string {
  // A session is stored as JSON, so later requests find an ID such as MongoDB's ObjectId as text.
  const id: unknown = (given as { toJSON?: () => unknown } | undefined)?.toJSON?.() ?? given;
  if ((typeof id === 'string' && id !== '') || typeof id === 'bigint' || Number.isSafeInteger(id)) return String(id);
  throw misconfigured(
    "a user's ID must be text or an integer. If the session has an object, set the option user, as in (session) => session.passport?.user?.id.",
  );
}

import type { RedisClient } from './connection.ts';
import { misconfigured } from './errors.ts';

export interface LoginsApiOptions {
  /** The proxy's URL, such as `redis://:TOKEN@127.0.0.1:6379`, which needs the package `redis`, or `memory://` for tests. */
  readonly url?: string | undefined;
  /** In place of `url`: a standalone or cluster client of node-redis or ioredis. */
  readonly client?: RedisClient | undefined;
  /** Begins the keys of this application, such as `shop:`. Only applications that share their users may share it. */
  readonly prefix: string;
  /** A login ends after this many seconds without a check. Default: 30 days. */
  readonly ttl?: number | undefined;
  /** A login ends this many seconds after it began, even if it is in use. */
  readonly lifetime?: number | undefined;
  /** How many devices a user may have. A further device ends the least recently used one. */
  readonly limit?: number | undefined;
  /** Gets warnings. Default: `console.warn`. */
  readonly log?: ((message: string) => void) | undefined;
}

export function checkApiOptions(options: LoginsApiOptions, otherNames: readonly string[] = []): void {
  checkNames(options, ['url', 'client', 'prefix', 'ttl', 'lifetime', 'limit', 'log', ...otherNames]);
  if (typeof options.prefix !== 'string' || options.prefix === '')
    throw misconfigured("the option prefix is required. Use your application's name, as in 'shop:'.");
  if ((options.url === undefined) === (options.client === undefined))
    throw misconfigured('give either the option url or the option client.');
  if (typeof (options.log ?? console.warn) !== 'function') throw misconfigured('the option log must be a function.');
}

/** Also checks the numbers among the options. */
export function checkNames(options: object, names: readonly string[]): void {
  for (const [name, value] of Object.entries(options)) {
    if (!names.includes(name)) throw misconfigured(`there is no option ${name}. The options are ${names.join(', ')}.`);
    if (/^(ttl|lifetime|limit)$/.test(name) && value !== undefined) checkPositive(`the option ${name}`, value);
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
    "a user's ID must be text or an integer. If you have an object, give its ID, as the option user does in (session) => session.user?.id.",
  );
}

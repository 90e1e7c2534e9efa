import type { IncomingMessage } from 'node:http';
import type { SessionData, Store } from 'express-session';
import { misconfigured } from './core/errors.ts';
import { checkApiOptions, checkPositive, type LoginsApiOptions } from './core/options.ts';

export type SessionStore = Pick<Store, 'get' | 'set' | 'destroy' | 'regenerate' | 'createSession'>;

export interface LoginsOptions extends Pick<LoginsApiOptions, 'url' | 'client' | 'lifetime'> {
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
  /** For how many seconds the store keeps an idle session whose cookie has no expiry. Default: one day. */
  readonly ttl?: number | undefined;
  /** With `false`, the package sends and stores no IP address. Default: `true`. */
  readonly addresses?: boolean | undefined;
  /** Is called when the package has given a session a new ID, as `endOthers` does, for an application that keeps a list of IDs. */
  readonly onRegenerate?: ((req: IncomingMessage, previousId: string) => unknown) | undefined;
  /** Gets the reason for each refused request, and warnings. Default: `console.warn`. */
  readonly log?: ((message: string) => void) | undefined;
}

/** The options as the API takes them. Only a session can tell a limit that is a function. */
export function apiOptionsOf(options: LoginsOptions): LoginsApiOptions {
  return { ...options, limit: typeof options?.limit === 'function' ? undefined : options?.limit };
}

export function checkOptions(options: LoginsOptions): void {
  checkApiOptions(apiOptionsOf(options), ['store', 'user', 'addresses', 'onRegenerate']);
  if (typeof options.store?.createSession !== 'function')
    throw misconfigured('the option store is required, and must be the store that you give to express-session.');
  if (typeof options.user !== 'function')
    throw misconfigured(
      "the option user is required, and must be a function that finds the user's ID where your login puts it, such as (session) => session.userId, or with Passport, (session) => session.passport?.user.",
    );
  if (typeof (options.addresses ?? true) !== 'boolean')
    throw misconfigured('the option addresses must be true or false.');
  if (options.onRegenerate !== undefined && typeof options.onRegenerate !== 'function')
    throw misconfigured('the option onRegenerate must be a function.');
}

export async function limitOf(session: SessionData, { limit }: LoginsOptions): Promise<number | undefined> {
  const found = (typeof limit === 'function' ? await limit(session) : limit) ?? undefined;
  if (found !== undefined) checkPositive('the result of the option limit', found);
  return found;
}

/** The public API. The application says what happened, so nothing here guesses. */
import type { Device } from './devices.ts';
import { EndWatcher } from './end-watcher.ts';
import { loginEnded, misconfigured } from './errors.ts';
import { checkApiOptions, checkNames, type LoginsApiOptions, userIdOf } from './options.ts';
import { type Login as RecordedLogin, Records } from './records.ts';

export type UserId = string | number | bigint;

/** A user, and the secret that `start` returned. */
export interface Login {
  readonly user: UserId;
  readonly secret: string;
}

export interface EndOptions {
  /** Why the logins end, for the history, such as `password-change` or `account-deleted`. */
  readonly reason?: string | undefined;
}

export interface CallerOptions {
  /** The login of the request that makes this call. During an impersonation, give the administrator's login and then the target's. */
  readonly caller?: Login | readonly Login[] | undefined;
}

export interface TokenOptions {
  /** The record ends after this many seconds without a check. Default: one year for a token, and otherwise the option `ttl`. */
  readonly ttl?: number | undefined;
  /** The record ends this many seconds after its start. Default: never for a token, and otherwise the option `lifetime`. */
  readonly lifetime?: number | undefined;
}

export interface StartOptions extends TokenOptions, CallerOptions {
  /** The request's `User-Agent` header, from which a device gets its label. */
  readonly agent?: string | null | undefined;
  /** The request's IP address. */
  readonly address?: string | null | undefined;
  /** Creates an API token with this name. It is listed and ended with the devices, and is outside their limit. */
  readonly token?: string | undefined;
}

/** In an outage, a call rejects with a `LoginsError` whose status is 503. If its `caller` has ended, it changes nothing, and the status is 401. */
export interface LoginsApi {
  /** Creates a record, and resolves to its secret, which is safe in cookies and URLs. Give `caller` unless you have just verified credentials. */
  start(user: UserId, options?: StartOptions): Promise<string>;
  /** Whether this login still exists. That counts as its use. A missing or malformed secret is false. */
  check(
    user: UserId | null | undefined,
    secret: string | null | undefined,
    options?: Pick<StartOptions, 'address'>,
  ): Promise<boolean>;
  /** Ends this login, if it exists. */
  end(user: UserId | null | undefined, secret: string | null | undefined, options?: EndOptions): Promise<void>;
  /** Ends all of a user's logins and tokens, and resolves to their number. */
  endAll(user: UserId, options?: EndOptions): Promise<number>;
  /** Ends the user's other logins and tokens. This login gets a new secret, because a thief may have a copy of the old one. */
  endOthers(user: UserId, secret: string, options?: EndOptions): Promise<{ secret: string; count: number }>;
  /** A user's devices and tokens, oldest first. `caller` only marks the current one. */
  devices(user: UserId, options?: CallerOptions): Promise<Device[]>;
  /** Ends one row of `devices`, and resolves to whether the user had it. */
  endDevice(user: UserId, id: string, options?: CallerOptions & EndOptions): Promise<boolean>;
  /**
   * Calls back once, when any of these logins has ended, expired or got a new secret, and never because of an outage. All calls share one
   * connection, which needs the option `url`.
   * @returns a function that stops watching
   */
  onEnd(login: Login | readonly Login[], callback: () => unknown): () => void;
  /** Stops all watching, and closes the connections. It leaves a `client` of yours open. */
  close(): Promise<void>;
}

const TTL_S = 30 * 86_400;
const TOKEN_TTL_S = 365 * 86_400;
/** The server's limit. A longer user has no login, and may come from a forged token, which must not look like an outage. */
const USER_BYTES_MAX = 512;

export function createLogins(options: LoginsApiOptions): LoginsApi {
  checkApiOptions(options ?? {});
  const records = new Records(options);
  return apiOf(records, new EndWatcher(records, options), options);
}

export function apiOf(records: Records, watcher: EndWatcher, defaults: LoginsApiOptions): LoginsApi {
  return {
    async start(id, options = {}) {
      checkNames(options, ['ttl', 'lifetime', 'agent', 'address', 'caller', 'token']);
      const [user, callers] = [userIdOf(id), callersOf(options)];
      if (options.token !== undefined) return startToken(records, user, options.token, options, callers);
      const { ttl = defaults.ttl ?? TTL_S, lifetime = defaults.lifetime, agent, address } = options;
      // An impersonation must not evict its target's devices.
      const limit = callers.every((caller) => caller.user === user) ? defaults.limit : undefined;
      const login = { user, limit, ttlMs: ttl * 1_000, lifetime, agent, address, callers };
      return (await records.create({ ...login, kind: 'browser' })).secret;
    },
    async check(user, secret, options = {}) {
      checkNames(options, ['address']);
      const chain = chainOf({ user, secret });
      return chain.length > 0 && !(await records.firstEnded(chain, 'use', records.addressToSend(options.address)));
    },
    async end(user, secret, options) {
      const reason = reasonIn(options, 'logout');
      // Nothing has verified this secret, so the user's transition record stays.
      for (const login of chainOf({ user, secret })) await records.delete(login, reason);
    },
    endAll: async (user, options) => records.endAll(userIdOf(user), reasonIn(options, 'application')),
    async endOthers(user, secret, options) {
      const reason = reasonIn(options, 'other-device');
      const [login] = chainOf({ user, secret });
      if (login === undefined) throw loginEnded();
      const { renewed, count } = await records.endOthers(login, [], reason);
      return { secret: renewed.secret, count };
    },
    async devices(user, options = {}) {
      checkNames(options, ['caller']);
      return records.list(userIdOf(user), callersOf(options));
    },
    async endDevice(user, id, options = {}) {
      checkNames(options, ['caller', 'reason']);
      return records.endDevice(userIdOf(user), id, callersOf(options), options.reason ?? 'other-device');
    },
    onEnd: (login, callback) => watcher.watch(chainOf(login), callback),
    async close() {
      watcher.close();
      records.close();
    },
  };
}

export async function startToken(
  records: Records,
  user: string,
  name: string,
  { ttl = TOKEN_TTL_S, lifetime, agent, address }: StartOptions,
  callers: readonly RecordedLogin[],
): Promise<string> {
  if (typeof name !== 'string' || name === '') throw misconfigured("a token's name must be text, such as 'CI'.");
  const token = { user, name, ttlMs: ttl * 1_000, lifetime, agent, address, callers };
  return (await records.create({ ...token, kind: 'token' })).secret;
}

/** Empty if any login lacks its user or secret. Such a login has ended, and must not be taken for one from before a package. */
function chainOf(given: unknown): RecordedLogin[] {
  const chain: RecordedLogin[] = [];
  for (const login of [given].flat()) {
    const { user, secret } = (login ?? {}) as { user?: unknown; secret?: unknown };
    if ((user ?? '') === '' || typeof secret !== 'string' || !/^(k\.)?[\w-]{22,256}$/.test(secret)) return [];
    if (Buffer.byteLength(userIdOf(user)) > USER_BYTES_MAX) return [];
    chain.push({ user: userIdOf(user), secret });
  }
  return chain;
}

function reasonIn(options: EndOptions | undefined, usual: string): string {
  checkNames(options ?? {}, ['reason']);
  return options?.reason ?? usual;
}

function callersOf({ caller }: CallerOptions): RecordedLogin[] {
  const chain = chainOf(caller);
  if (caller !== undefined && chain.length === 0) throw loginEnded();
  return chain;
}

import type { IncomingMessage, ServerResponse } from 'node:http';
import { apiOf, type EndOptions, type LoginsApi, type UserId } from './core/api.ts';
import type { Device } from './core/devices.ts';
import { EndWatcher } from './core/end-watcher.ts';
import { misconfigured } from './core/errors.ts';
import { checkPositive } from './core/options.ts';
import { Records } from './core/records.ts';
import { Guard } from './guard.ts';
import { guardStore } from './guarded-store.ts';
import { HeldResponse } from './held-response.ts';
import { apiOptionsOf, checkOptions, type LoginsOptions } from './options.ts';
import type { RequestLogins } from './request-logins.ts';
import { type Request, SessionLogins } from './session-logins.ts';
import { type Data, stateOf, userOf } from './session-state.ts';

type Next = (error?: unknown) => void;

/** The middleware, with the calls that need no request. */
export interface Logins {
  (req: IncomingMessage, res: ServerResponse, next: Next): void;
  /** This middleware's `req.logins`. If a request passes several, as for customers and for staff, `req.logins` belongs to the last. */
  of(req: IncomingMessage): RequestLogins;
  /** The API of `holdfast/logins` for the same records, as for checking a token. */
  readonly api: LoginsApi;
  /** Like `api.onEnd`, for the login of a session, such as that of a socket's handshake. A session without a user has ended. */
  onEnd(session: object | undefined, callback: () => unknown): () => void;
  /** A user's devices, oldest first, as for an administrator's page. */
  devicesOf(user: UserId): Promise<Device[]>;
  /** Ends all of a user's logins, as after a password reset. Resolves to their number. */
  endAll(user: UserId, options?: EndOptions): Promise<number>;
  /**
   * Admits these users' logins from before the package, for `lifetime` seconds. Run it once, before the package is deployed.
   * Resolves to the number of users, and fails if there is none.
   * @param options `tenant` names the tenant whose users these are, so that the transition can run once for each.
   */
  beginTransition(
    users: Iterable<UserId> | AsyncIterable<UserId>,
    lifetime: number,
    options?: { readonly tenant?: string | undefined },
  ): Promise<number>;
}

/** Use the result after express-session, and before `passport.session()`. */
export function expressLogins(options: LoginsOptions): Logins {
  checkOptions(options);
  const records = new Records(options, true);
  const watcher = new EndWatcher(records, options);
  const api = apiOf(records, watcher, apiOptionsOf(options));
  const guard = new Guard(records, options);
  guardStore(options.store, guard);
  const calls: Pick<Logins, keyof Logins> = {
    of(req) {
      const logins = loginsOf(req, guard);
      if (logins === undefined) throw misconfigured('of() needs a request that has passed this middleware.');
      return logins;
    },
    api,
    onEnd(session, callback) {
      const user = userOf(session, options);
      return watcher.watch(user === undefined ? [] : stateOf((session as Data)[guard.field], user).chain, callback);
    },
    devicesOf: (user) => api.devices(user),
    endAll: api.endAll,
    async beginTransition(users, lifetime, { tenant } = {}) {
      checkPositive("the transition's lifetime", lifetime);
      if (typeof users === 'string') throw misconfigured('the transition needs a list of IDs.');
      if (tenant !== undefined && (typeof tenant !== 'string' || tenant === ''))
        throw misconfigured("the tenant's name must be text.");
      return records.beginTransition(users, lifetime * 1_000, tenant);
    },
  };
  return Object.assign(middlewareOf(guard), calls);
}

function middlewareOf(guard: Guard): (req: Request, res: ServerResponse, next: Next) => void {
  const { store, log = console.warn } = guard.options;
  return (req, res, next) => {
    // A router may be passed twice, which must not cost a second check.
    if (loginsOf(req, guard) !== undefined) return next();
    if (req.sessionStore === undefined) forbidSession(req);
    else if (req.sessionStore !== store) {
      req.session = req.sessionID = undefined;
      return next(
        misconfigured('express-session uses another store than the option store. Give both the same object.'),
      );
    }
    const logins = new SessionLogins(req, res, guard);
    req.logins = logins;
    // The imitated response to a WebSocket's handshake has no socket, and never closes.
    if (res.socket && !res.closed) {
      guard.running.add(logins);
      res.on('close', () => {
        if (guard.running.delete(logins)) logins.settleUnfinished().catch((error) => log(String(error)));
      });
    }
    new HeldResponse(res, logins, () => guard.running.delete(logins), next).intercept();
    logins.admit().then(() => next(), next);
  };
}

function loginsOf({ logins }: Request, guard: Guard): SessionLogins | undefined {
  return logins instanceof SessionLogins ? logins.of(guard) : undefined;
}

/**
 * express-session passes a request on without a session while its store is disconnected, or outside its cookie's path. A session that
 * appears later would escape the check.
 */
function forbidSession(req: Request): void {
  const set = (session: unknown): void => {
    if (session)
      throw misconfigured('use the middleware after express-session, which it needs. It cannot serve cookie-session.');
  };
  set(req.session);
  Object.defineProperty(req, 'session', { configurable: true, set });
}

import type { IncomingMessage, ServerResponse } from 'node:http';
import { type Send, sendThrough, sendTo } from './connection.ts';
import type { Device } from './devices.ts';
import { misconfigured } from './errors.ts';
import { Guard } from './guard.ts';
import { guardStore } from './guarded-store.ts';
import { HeldResponse } from './held-response.ts';
import { checkOptions, checkPositive, type LoginsOptions, userIdOf } from './options.ts';
import { Records } from './records.ts';
import type { EndOptions, RequestLogins } from './request-logins.ts';
import { type Request, SessionLogins } from './session-logins.ts';
import { standIn } from './stand-in.ts';

type Next = (error?: unknown) => void;
type UserId = string | number | bigint;

/** The middleware, with the calls that need no request. */
export interface Logins {
  (req: IncomingMessage, res: ServerResponse, next: Next): void;
  /** This middleware's `req.logins`. If a request passes several, as for customers and for staff, `req.logins` belongs to the last. */
  of(req: IncomingMessage): RequestLogins;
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
  const records = new Records(senderFor(options), options);
  const guard = new Guard(records, options);
  guardStore(options.store, guard);
  const calls: Pick<Logins, keyof Logins> = {
    of(req) {
      const logins = loginsOf(req, guard);
      if (logins === undefined) throw misconfigured('of() needs a request that has passed this middleware.');
      return logins;
    },
    devicesOf: async (user) => records.list(userIdOf(user)),
    endAll: async (user, { reason = 'application' } = {}) => records.endAll(userIdOf(user), reason),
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

function senderFor({ url = '', client, log = console.warn }: LoginsOptions): Send {
  if (client !== undefined) return sendThrough(client);
  if (url !== 'memory://') return sendTo(url);
  const { NODE_ENV } = process.env;
  if (NODE_ENV === 'production') throw misconfigured("memory:// protects nothing in production. Use the proxy's URL.");
  if (NODE_ENV !== 'test')
    log('Holdfast logins: memory:// is for tests and development. Other processes see no logout.');
  return standIn();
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

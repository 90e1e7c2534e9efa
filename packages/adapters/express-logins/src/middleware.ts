import type { IncomingMessage, ServerResponse } from 'node:http';
import type { SessionData } from 'express-session';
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
import { defaultUser, hasAnyState } from './session-state.ts';
import { standIn } from './stand-in.ts';

type Next = (error?: unknown) => void;
type UserId = string | number | bigint;

const usualUserFields = ['user', 'user_id', 'userID', 'userid', 'uid', 'username', 'account', 'accountId'];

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
   * Resolves to the number of users.
   * @param options `tenant` names the tenant whose users these are, so that the transition can run once for each. It needs the option `user`.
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
  const { store, log = console.warn } = options;
  if (store !== undefined) guardStore(store, guard);
  else
    log(
      "Holdfast logins: pass the sessions' store as the option store, or a new process can admit an ended login to a socket.",
    );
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
      if (tenant !== undefined) checkTenant(tenant, options);
      return records.beginTransition(users, lifetime * 1_000, tenant);
    },
  };
  return Object.assign(middlewareOf(guard), calls);
}

function middlewareOf(guard: Guard): (req: Request, res: ServerResponse, next: Next) => void {
  const { log = console.warn } = guard.options;
  let hasWarned = false;
  return (req, res, next) => {
    // A router may be passed twice, which must not cost a second check.
    if (loginsOf(req, guard) !== undefined) return next();
    if (req.sessionStore === undefined) forbidSession(req);
    else {
      guardStore(req.sessionStore, guard);
      if (!hasWarned) hasWarned = warnsOfMissedUser(req, guard.options);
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

function checkTenant(tenant: string, { user }: LoginsOptions): void {
  if (typeof tenant !== 'string' || tenant === '') throw misconfigured("the tenant's name must be text.");
  if (user === undefined)
    throw misconfigured("a tenant's transition needs the option user, which must return IDs such as 'tenant:42'.");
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

/** An application whose logins the option `user` misses would have no protection, and no sign of that. */
function warnsOfMissedUser({ session }: Request, { user = defaultUser, log = console.warn }: LoginsOptions): boolean {
  // Another guard may have recorded the session's user.
  if (!session || hasAnyState(session)) return false;
  const data = session as unknown as SessionData;
  const field = defaultUser(data) ? 'passport.user or userId' : usualUserFields.find((name) => session[name]);
  if (field === undefined || (user(data) ?? undefined) !== undefined) return false;
  log(`Holdfast logins: a session has the field ${field}, but no user that the package finds. Check the option user.`);
  return true;
}

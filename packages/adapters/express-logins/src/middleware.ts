import type { IncomingMessage, ServerResponse } from 'node:http';
import type { SessionData } from 'express-session';
import { type Send, sendThrough, sendTo } from './connection.ts';
import { misconfigured } from './errors.ts';
import { checkOptions, checkPositive, type LoginsOptions, userIdOf } from './options.ts';
import { Records } from './records.ts';
import { defaultUser, FIELD_PREFIX, type Request, SessionLogins } from './session-logins.ts';
import { standIn } from './stand-in.ts';

type Next = (error?: unknown) => void;
type UserId = string | number | bigint;

/** They describe a response that an error replaces. */
const abandonedHeaders = ['content-length', 'content-type', 'etag', 'location'];

const usualUserFields = ['user', 'user_id', 'userID', 'userid', 'uid', 'username', 'account', 'accountId'];

/** The middleware, with the calls that need no request. */
export interface Logins {
  (req: IncomingMessage, res: ServerResponse, next: Next): void;
  /** Ends all of a user's logins, as after a password reset. Resolves to their number. */
  endAll(user: UserId): Promise<number>;
  /**
   * Admits these users' logins from before the package, for `lifetime` seconds. Run it once, before the package is deployed.
   * Resolves to the number of users.
   */
  beginTransition(users: Iterable<UserId> | AsyncIterable<UserId>, lifetime: number): Promise<number>;
}

/** Use the result after express-session, and before `passport.session()`. */
export function expressLogins(options: LoginsOptions): Logins {
  checkOptions(options);
  const records = new Records(senderFor(options), options);
  let hasWarned = false;
  const middleware = (req: Request, res: ServerResponse, next: Next) => {
    const earlier = req.logins;
    // A router may be passed twice, which must not cost a second check.
    if (earlier instanceof SessionLogins && earlier.uses(records)) return next();
    if (req.sessionStore === undefined) forbidSession(req);
    else if (!hasWarned) hasWarned = warnsOfMissedUser(req, options);
    const logins = new SessionLogins(req, res, records, options);
    req.logins = logins;
    settleAtEnd(logins, res, next);
    logins.admit().then(() => next(), next);
  };
  return Object.assign(middleware, {
    endAll: async (user: UserId) => records.endAll(userIdOf(user)),
    async beginTransition(users: Iterable<UserId> | AsyncIterable<UserId>, lifetime: number) {
      checkPositive("the transition's lifetime", lifetime);
      if (typeof users === 'string') throw misconfigured('the transition needs a list of IDs.');
      return records.beginTransition(users, lifetime * 1_000);
    },
  });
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
    if (session) throw misconfigured('use the middleware after express-session, which it needs.');
  };
  set(req.session);
  Object.defineProperty(req, 'session', { configurable: true, set });
}

/** An application whose logins the option `user` misses would have no protection, and no sign of that. */
function warnsOfMissedUser({ session }: Request, { user = defaultUser, log = console.warn }: LoginsOptions): boolean {
  // Another guard may have recorded the session's user.
  if (!session || Object.keys(session).some((name) => name.startsWith(FIELD_PREFIX))) return false;
  const data = session as unknown as SessionData;
  const field = defaultUser(data) ? 'passport.user or userId' : usualUserFields.find((name) => session[name]);
  if (field === undefined || (user(data) ?? undefined) !== undefined) return false;
  log(`Holdfast logins: a session has the field ${field}, but no user that the package finds. Check the option user.`);
  return true;
}

/** Holds back the end of a response until a login or logout is recorded. A failure goes to the application's error handler. */
function settleAtEnd(logins: SessionLogins, res: ServerResponse, next: Next): void {
  const { end } = res;
  let phase: 'open' | 'settling' | 'over' = 'open';
  res.end = ((...words: Parameters<typeof end>) => {
    if (phase === 'settling') return res;
    if (phase === 'over' || logins.isSettled) return end.apply(res, words);
    phase = 'settling';
    // A handler may call `next()` after its response, and Express would then begin a 404 in its place.
    Object.defineProperty(res, 'headersSent', { configurable: true, value: true });
    logins
      .settle()
      .finally(() => {
        phase = 'over';
        Reflect.deleteProperty(res, 'headersSent');
      })
      .then(() => end.apply(res, words))
      .catch((error: unknown) => {
        if (!res.headersSent) for (const name of abandonedHeaders) res.removeHeader(name);
        res.statusCode = 500;
        next(error);
      });
    return res;
  }) as typeof end;
}

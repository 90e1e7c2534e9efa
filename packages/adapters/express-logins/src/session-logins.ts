import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Session, SessionData } from 'express-session';
import { LoginsError, misconfigured } from './errors.ts';
import { checkPositive, type LoginsOptions, userIdOf } from './options.ts';
import { type Device, idOf, type Login, type Records } from './records.ts';
import { readRemembered, writeRemembered } from './remember-cookie.ts';
import type { RequestLogins } from './request-logins.ts';

/** What Express, express-session and Passport add to a request. */
export interface Request extends IncomingMessage {
  readonly ip?: string;
  session?: (Session & Record<string, unknown>) | undefined;
  sessionID?: string | undefined;
  readonly sessionStore?: unknown;
  logins?: RequestLogins;
  readonly _userProperty?: string;
}

/** What the package keeps in a session. */
interface State {
  /** The device's own login, followed by any impersonations. All of their records must exist. */
  readonly chain: readonly Login[];
  /** The session's TTL, as the records know it. */
  readonly ttlMs: number;
  readonly authenticatedMs: number;
}

export const FIELD_PREFIX = 'holdfast:';
const CONFIRMATION_MS = 600_000;
/** connect-redis's default. */
const TTL_S = 86_400;
/** express-session derives a cookie's duration from the clock, so it varies slightly. */
const TTL_JITTER_MS = 1_000;

const anonymous: State = { chain: [], ttlMs: 0, authenticatedMs: 0 };

export function defaultUser(session: SessionData): unknown {
  const { passport, userId } = session as { passport?: { user?: unknown }; userId?: unknown };
  return passport?.user ?? userId;
}

/**
 * One request's logins. Express has no hook for a login or a logout, so this compares the session's user at the end of the request
 * with the one that it admitted.
 */
export class SessionLogins implements RequestLogins {
  readonly #req: Request;
  readonly #res: ServerResponse;
  readonly #records: Records;
  readonly #options: LoginsOptions;
  /** The session's field for the state. It includes the prefix, so that several guards can share a session. */
  readonly #field: string;
  /** The session ID that somebody else may know. */
  readonly #loadedId: string | undefined;
  #state = anonymous;
  #rememberMs = 0;

  constructor(req: Request, res: ServerResponse, records: Records, options: LoginsOptions) {
    this.#req = req;
    this.#res = res;
    this.#records = records;
    this.#options = options;
    this.#field = FIELD_PREFIX + options.prefix;
    this.#loadedId = req.sessionID;
  }

  get isConfirmed(): boolean {
    return Date.now() - this.#state.authenticatedMs < CONFIRMATION_MS;
  }

  uses(records: Records): boolean {
    return this.#records === records;
  }

  /** Checks the session's records, and empties the session if one is gone. */
  async admit(): Promise<void> {
    try {
      const user = this.#user();
      if (user === undefined) return;
      const stored = this.#req.session?.[this.#field] as State | undefined;
      const state = stored?.chain.at(-1)?.user === user ? stored : { ...anonymous, chain: [{ user }] };
      const checks = await Promise.all(state.chain.map((login) => this.#records.check(login)));
      const ended = state.chain[checks.indexOf(false)];
      if (ended === undefined) this.#state = state;
      else await this.#refuse(ended);
    } catch (error) {
      this.#detach();
      throw error;
    }
  }

  /** Whether the records already match the session, as they do after most requests. */
  get isSettled(): boolean {
    const last = this.#state.chain.at(-1);
    try {
      if (this.#user() !== last?.user) return false;
    } catch {
      // `settle` reports the invalid ID.
      return false;
    }
    if (last?.secret === undefined) return true;
    return this.#req.session?.[this.#field] !== undefined && !this.#hasGrown();
  }

  /** Makes the records match the session. */
  async settle(): Promise<void> {
    if (this.#rawUser() !== undefined) return this.start();
    const { chain } = this.#state;
    this.#state = anonymous;
    delete this.#req.session?.[this.#field];
    await this.#logOut(chain);
  }

  async start({ isAuthenticated = false } = {}): Promise<void> {
    try {
      const user = this.#user();
      if (user === undefined) throw misconfigured('start() found no user in the session. Check the option user.');
      const { chain, authenticatedMs } = this.#state;
      // A repeated login, or the return from an impersonation, keeps its record.
      const at = chain.findIndex((login) => login.user === user);
      const kept = at >= 0 ? chain.slice(0, at + 1) : isAuthenticated ? [] : chain;
      await this.#logOut(chain.slice(kept.length));
      const ttlMs = this.#ttlMs();
      const growing = this.#hasGrown() ? kept.filter(({ secret }) => secret !== undefined) : [];
      await Promise.all(growing.map((login) => this.#records.check(login, ttlMs)));
      const { headers, ip } = this.#req;
      const wanted = { user, isImpersonation: kept.length > 0 };
      const created = at >= 0 ? [] : [await this.#records.create(wanted, ttlMs, headers['user-agent'], ip)];
      const isSameLogin = at >= 0 && at === chain.length - 1;
      const isFresh = isAuthenticated || chain.length === 0;
      const state = {
        chain: [...kept, ...created],
        ttlMs: isSameLogin ? Math.max(ttlMs, this.#state.ttlMs) : ttlMs,
        authenticatedMs: isFresh ? Date.now() : isSameLogin ? authenticatedMs : 0,
      };
      await this.#store(state, created.length > 0);
    } catch (error) {
      this.#detach();
      throw error;
    }
  }

  async remember(seconds: number): Promise<void> {
    checkPositive('the duration of remember()', seconds);
    this.#rememberMs = seconds * 1_000;
    await this.start({ isAuthenticated: true });
    this.#setCookie();
  }

  async resume(): Promise<boolean> {
    try {
      const user = this.#user();
      if (user === undefined) throw misconfigured('resume() found no user in the session. Log the user in first.');
      const { secret, ttlMs = 0 } = readRemembered(this.#req, this.#options.prefix) ?? {};
      const login = secret === undefined ? { user } : { user, secret };
      const isLive = await this.#records.check(login);
      if (isLive) await this.#store({ chain: [login], ttlMs, authenticatedMs: 0 }, true);
      else await this.#refuse(login);
      return isLive;
    } catch (error) {
      this.#detach();
      throw error;
    }
  }

  confirm(): void {
    this.#current();
    this.#state = { ...this.#state, authenticatedMs: Date.now() };
    this.#session()[this.#field] = this.#state;
  }

  async devices(): Promise<Device[]> {
    return this.#records.list(this.#current());
  }

  async end(id: string): Promise<boolean> {
    const login = this.#confirmed();
    const hasEnded = await this.#records.endDevice(login.user, id);
    if (id === idOf(login)) await this.#clear();
    return hasEnded;
  }

  async endOthers(): Promise<number> {
    const login = this.#confirmed();
    this.#checkHeaders();
    const renewed = await this.#records.renew(login);
    if (renewed === undefined) {
      await this.#refuse(login);
      throw new LoginsError('NOT_LOGGED_IN', 'This login has ended.');
    }
    await this.#store({ ...this.#state, chain: [...this.#state.chain.slice(0, -1), renewed] }, true);
    if (!login.isImpersonation && readRemembered(this.#req, this.#options.prefix)?.secret === login.secret)
      this.#setCookie();
    return this.#records.endAll(login.user, renewed);
  }

  /** Saves the session before the response, which a browser's next request could otherwise overtake. */
  async #store(state: State, hasNewSecret: boolean): Promise<void> {
    if (hasNewSecret && this.#req.sessionID === this.#loadedId) {
      this.#checkHeaders();
      const data = { ...this.#session() };
      await this.#call('regenerate').finally(() => Object.assign(this.#session(), data));
    }
    this.#state = state;
    this.#session()[this.#field] = state;
    await this.#call('save');
  }

  #setCookie(): void {
    const { chain, ttlMs } = this.#state;
    const secret = chain[0]?.secret;
    if (secret !== undefined)
      writeRemembered(this.#res, this.#options.prefix, { secret, ttlMs }, this.#session().cookie);
  }

  async #logOut(logins: readonly Login[]): Promise<void> {
    await Promise.all(logins.map((login) => this.#records.logOut(login)));
  }

  async #refuse({ user, secret }: Login): Promise<void> {
    const reason = secret === undefined ? 'it is from before the package was installed' : 'it has ended or expired';
    (this.#options.log ?? console.warn)(`Holdfast logins: refused a login of user ${JSON.stringify(user)}: ${reason}`);
    await this.#clear();
  }

  async #clear(): Promise<void> {
    this.#forget();
    await this.#call('regenerate');
  }

  /** Leaves the request without a session, as express-session does when its store fails. It then saves nothing, and sets no cookie. */
  #detach(): void {
    this.#forget();
    this.#req.session = undefined;
    this.#req.sessionID = undefined;
  }

  #forget(): void {
    this.#state = anonymous;
    Reflect.deleteProperty(this.#req, this.#req._userProperty ?? 'user');
  }

  #current(): Login {
    const login = this.#state.chain.at(-1);
    const user = this.#user();
    if (user === undefined) throw new LoginsError('NOT_LOGGED_IN', 'Log in first.');
    if (login?.user !== user) throw misconfigured('this request has changed its user. Await req.logins.start() first.');
    return login;
  }

  #confirmed(): Login {
    const login = this.#current();
    if (!this.isConfirmed) throw new LoginsError('CONFIRMATION_NEEDED', 'Confirm your password to end a device.');
    return login;
  }

  #checkHeaders(): void {
    // The response's own `headersSent` is also true while the middleware holds it back.
    if (Reflect.get(Object.getPrototypeOf(this.#res), 'headersSent', this.#res))
      throw misconfigured(
        "the session's ID must change, but the response has begun. Await req.logins.start() before it.",
      );
  }

  #user(): string | undefined {
    const id = this.#rawUser();
    return id === undefined ? undefined : userIdOf(id);
  }

  #rawUser(): unknown {
    const { session } = this.#req;
    const id = session && (this.#options.user ?? defaultUser)(session as unknown as SessionData);
    return id === null || id === false || id === '' ? undefined : id;
  }

  #ttlMs(): number {
    return Math.max(this.#session().cookie.originalMaxAge || (this.#options.ttl ?? TTL_S) * 1_000, this.#rememberMs, 1);
  }

  /** "Remember me" lengthens the session's cookie. */
  #hasGrown(): boolean {
    return this.#ttlMs() > this.#state.ttlMs + TTL_JITTER_MS;
  }

  #session(): NonNullable<Request['session']> {
    if (!this.#req.session) throw new LoginsError('NOT_LOGGED_IN', 'Log in first.');
    return this.#req.session;
  }

  #call(method: 'regenerate' | 'save'): Promise<void> {
    return new Promise((resolve, reject) => this.#session()[method]((error) => (error ? reject(error) : resolve())));
  }
}

import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Session, SessionData } from 'express-session';
import { emptyAfterLogin, emptyAfterLogout, type Snapshot, snapshotOf } from './abandoned-session.ts';
import { type EndOptions, startToken, type TokenOptions } from './core/api.ts';
import type { Device } from './core/devices.ts';
import { LoginsError, loginEnded, misconfigured } from './core/errors.ts';
import { checkNames, checkPositive } from './core/options.ts';
import { idOf, type Login, type Records } from './core/records.ts';
import type { Guard, RunningRequest } from './guard.ts';
import { checkKindOf, fixedTtlOf } from './guarded-store.ts';
import { type LoginsOptions, limitOf, type SessionStore } from './options.ts';
import { readRemembered, writeRemembered } from './remember-cookie.ts';
import type { RequestLogins } from './request-logins.ts';
import { anonymous, logRefusal, type State, stateOf, userOf } from './session-state.ts';

/** What Express, express-session and Passport add to a request. */
export interface Request extends IncomingMessage {
  readonly ip?: string;
  session?: (Session & Record<string, unknown>) | undefined;
  sessionID?: string | undefined;
  readonly sessionStore?: SessionStore;
  logins?: RequestLogins;
  readonly _userProperty?: string;
}

const CONFIRMATION_MS = 600_000;
/** connect-redis's default. */
const TTL_S = 86_400;
/** express-session derives a cookie's duration from the clock, so it varies slightly. */
const TTL_JITTER_MS = 1_000;

/**
 * One request's logins. Express has no hook for a login or a logout, so this compares the session's user at the start of the response
 * with the one that it admitted.
 */
export class SessionLogins implements RequestLogins, RunningRequest {
  readonly #req: Request;
  readonly #res: ServerResponse;
  readonly #guard: Guard;
  readonly #records: Records;
  readonly #options: LoginsOptions;
  readonly #field: string;
  /** The session ID that somebody else may know. */
  readonly #loadedId: string | undefined;
  /** Those of the guard that the request has passed before this one. */
  readonly #earlier: SessionLogins | undefined;
  #state = anonymous;
  /** The session as the request found it, if that was during an impersonation. */
  #impersonated: Snapshot | undefined;
  #rememberMs = 0;
  #isMachine = false;
  /** A refusal has replaced the session with an empty one. */
  #isRefused = false;
  /** The login ended after this request was admitted with it, so the request may not begin another. */
  #hasEnded = false;

  constructor(req: Request, res: ServerResponse, guard: Guard) {
    this.#req = req;
    this.#res = res;
    this.#guard = guard;
    this.#records = guard.records;
    this.#options = guard.options;
    this.#field = guard.field;
    this.#loadedId = req.sessionID;
    this.#earlier = req.logins instanceof SessionLogins ? req.logins : undefined;
  }

  get isConfirmed(): boolean {
    return Date.now() - this.#state.authenticatedMs < CONFIRMATION_MS;
  }

  of(guard: Guard): SessionLogins | undefined {
    return this.#guard === guard ? this : this.#earlier?.of(guard);
  }

  isLoggingIn(id: string): boolean {
    return this.#req.sessionID === id && !this.isSettled;
  }

  holdsElsewhere({ secret }: Login, id: string): boolean {
    return this.#req.session?.id !== id && this.#state.chain.some((login) => login.secret === secret);
  }

  /** Checks the session's records, unless the store just has, and empties the session if one is gone. */
  admit(): Promise<void> {
    return this.#orDetach(async () => {
      const user = this.#user();
      if (user === undefined) return;
      const session = this.#session();
      const checked = this.#guard.checked.get(session);
      if (checked?.chain.at(-1)?.user === user) this.#adopt(checked);
      else await this.#admit(stateOf(session[this.#field], user));
      if (this.#state.chain.length > 1) this.#impersonated = snapshotOf(session);
    });
  }

  /** Whether the records already match the session, as they do after most requests. */
  get isSettled(): boolean {
    if (this.#isRefused) return false;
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
    // express-session sends a cookie for every new ID, and a cache could give that of a public page to other visitors.
    if (this.#isRefused && Object.keys(this.#req.session ?? {}).length <= 1) this.#req.sessionID = undefined;
    this.#isRefused = false;
    if (await this.#orDetach(async () => this.#user() !== undefined)) return this.start();
    delete this.#req.session?.[this.#field];
    if (this.#req.session && this.#impersonated) emptyAfterLogout(this.#req.session, this.#impersonated);
    await this.#logOutFrom(0, 'logout');
    await this.#settleOthers();
  }

  /** Records a logout whose response was closed before its end, as an event stream's is. */
  async settleUnfinished(): Promise<void> {
    // Before the headers, a session without a user may be halfway through a login, which must find its chain unchanged.
    if ((this.#req.session && !this.#hasSentHeaders()) || this.#user() !== undefined) return;
    await Promise.all(this.#state.chain.map((login) => this.#records.logOut(login, 'logout')));
  }

  start({ isAuthenticated = false } = {}): Promise<void> {
    return this.#orDetach(async () => {
      const user = this.#user();
      if (user === undefined)
        throw misconfigured(
          'start() found no user in the session. Check the option user, or with several guards, call logins.of(req).start().',
        );
      if (this.#hasEnded) throw loginEnded();
      // With this user's credentials, a login over another user's is no impersonation.
      const isReplacing = isAuthenticated && this.#state.chain[0]?.user !== user;
      if (isReplacing) await this.#logOutFrom(0, 'replaced');
      const position = this.#state.chain.findIndex((login) => login.user === user);
      if (position === -1) await this.#addLogin(user);
      else await this.#repeatLogin(position, isAuthenticated);
      if (!isReplacing || this.#impersonated === undefined) return;
      emptyAfterLogin(this.#session(), this.#impersonated, this.#options);
      await this.#settleOthers();
      await this.#call('save');
    });
  }

  markAsMachine(): void {
    this.#isMachine = true;
  }

  async remember(seconds: number): Promise<void> {
    checkPositive('the duration of remember()', seconds);
    this.#rememberMs = seconds * 1_000;
    await this.start({ isAuthenticated: true });
    this.#setCookie();
  }

  resume(): Promise<boolean> {
    return this.#orDetach(async () => {
      const user = this.#user();
      if (user === undefined) throw misconfigured('resume() found no user in the session. Log the user in first.');
      const { secret, ttlMs = 0 } = readRemembered(this.#req, this.#options.prefix) ?? {};
      const login = secret === undefined ? { user } : { user, secret };
      const isLive = (await this.#records.firstEnded([login], 'use', this.#address())) === undefined;
      if (isLive) await this.#store({ chain: [login], ttlMs, authenticatedMs: 0 }, true);
      else await this.#refuse([login], login);
      return isLive;
    });
  }

  confirm(): void {
    this.#current();
    this.#state = { ...this.#state, authenticatedMs: Date.now() };
    this.#session()[this.#field] = this.#state;
  }

  async devices(): Promise<Device[]> {
    return this.#records.list(this.#current().user, this.#state.chain);
  }

  async end(id: string): Promise<boolean> {
    const login = this.#confirmed();
    const hasEnded = await this.#asCaller((chain) => this.#records.endDevice(login.user, id, chain, 'other-device'));
    if (id === idOf(login)) await this.#clear(this.#state.chain);
    return hasEnded;
  }

  async endOthers({ reason = 'other-device' }: EndOptions = {}): Promise<number> {
    const login = this.#confirmed();
    this.#checkHeaders();
    const { renewed, count } = await this.#asCaller((chain) =>
      this.#records.endOthers(login, chain.slice(0, -1), reason),
    );
    await this.#store({ ...this.#state, chain: [...this.#state.chain.slice(0, -1), renewed] }, true);
    if (!login.isImpersonation && this.#isRemembered(login)) this.#setCookie();
    return count;
  }

  async createToken(name: string, options: TokenOptions = {}): Promise<string> {
    checkNames(options, ['ttl', 'lifetime']);
    const { user } = this.#confirmed();
    const details = { ...options, agent: this.#req.headers['user-agent'], address: this.#req.ip };
    return this.#asCaller((chain) => startToken(this.#records, user, name, details, chain));
  }

  /** Emptying an impersonation's session has also logged the request's other guards out. */
  async #settleOthers(): Promise<void> {
    if (this.#impersonated === undefined) return;
    this.#impersonated = undefined;
    for (let one = this.#req.logins; one instanceof SessionLogins; one = one.#earlier) {
      if (one.#user() === undefined) await one.#logOutFrom(0, 'logout');
    }
  }

  /** Takes over the state that the store has checked. The page does not wait for its address to be recorded. */
  #adopt(state: State): void {
    this.#state = state;
    const [login, address] = [state.chain.at(-1), this.#address()];
    if (login?.secret !== undefined && address !== '' && this.#guard.sentAddresses.claim(login, address))
      void this.#records.noteAddress(login, address);
  }

  async #admit(state: State): Promise<void> {
    const ended = await this.#records.firstEnded(state.chain, checkKindOf(this.#options.store), this.#address());
    if (ended === undefined) this.#state = state;
    else await this.#refuse(state.chain, ended);
  }

  /** A fresh login, or an impersonation if the request has a login. */
  async #addLogin(user: string): Promise<void> {
    const { chain } = await this.#extended();
    const kind = chain.length > 0 ? 'impersonation' : this.#isMachine ? 'machine' : 'browser';
    const limit = kind === 'browser' ? await limitOf(this.#session() as SessionData, this.#options) : undefined;
    const ttlMs = this.#ttlMs();
    const details = { lifetime: this.#options.lifetime, agent: this.#req.headers['user-agent'], address: this.#req.ip };
    const login = await this.#records.create({ user, kind, limit, ttlMs, ...details });
    const authenticatedMs = kind === 'impersonation' ? 0 : Date.now();
    // The store, which may later refuse the impersonation, sees no cookies.
    const earlier = chain.map((one, at) => (at === 0 ? { ...one, isRemembered: this.#isRemembered(one) } : one));
    await this.#store({ chain: [...earlier, login], ttlMs, authenticatedMs }, true);
  }

  /** A repeated login, or the return from an impersonation, keeps its record. */
  async #repeatLogin(position: number, isAuthenticated: boolean): Promise<void> {
    await this.#logOutFrom(position + 1, 'impersonation-end');
    const state = await this.#extended();
    await this.#store(isAuthenticated ? { ...state, authenticatedMs: Date.now() } : state, false);
  }

  /** Ends the logins from this position of the chain on. The last authentication was for one of them. */
  async #logOutFrom(position: number, reason: string): Promise<void> {
    const { chain, ttlMs } = this.#state;
    if (position >= chain.length) return;
    this.#state = position === 0 ? anonymous : { chain: chain.slice(0, position), ttlMs, authenticatedMs: 0 };
    await Promise.all(chain.slice(position).map((login) => this.#records.logOut(login, reason)));
  }

  /** Makes the records last as long as the session. */
  async #extended(): Promise<State> {
    if (!this.#hasGrown()) return this.#state;
    const ttlMs = this.#ttlMs();
    await this.#records.extend(this.#state.chain, ttlMs);
    return { ...this.#state, ttlMs };
  }

  /** Runs a command that requires this request's records, and refuses the request if one has ended since it was admitted. */
  async #asCaller<T>(command: (chain: readonly Login[]) => Promise<T>): Promise<T> {
    const { chain } = this.#state;
    return command(chain).catch(async (error: LoginsError) => {
      if (error.code !== 'NOT_LOGGED_IN') throw error;
      this.#hasEnded = true;
      await this.#refuse(chain, this.#current());
      throw error;
    });
  }

  /** Saves the session before the response, which a browser's next request could otherwise overtake. */
  async #store(state: State, hasNewSecret: boolean): Promise<void> {
    const previousId = hasNewSecret && this.#req.sessionID === this.#loadedId ? this.#loadedId : undefined;
    if (previousId !== undefined) {
      this.#checkHeaders();
      // A handler whose response is held may still change the session, so it is copied only afterwards.
      const previous = this.#session();
      await this.#call('regenerate').finally(() => Object.assign(this.#session(), previous));
    }
    this.#state = state;
    this.#session()[this.#field] = state;
    await this.#call('save');
    if (previousId !== undefined) await this.#options.onRegenerate?.(this.#req, previousId);
  }

  #isRemembered({ secret }: Login): boolean {
    return this.#rememberMs > 0 || readRemembered(this.#req, this.#options.prefix)?.secret === secret;
  }

  #setCookie(): void {
    const { chain, ttlMs } = this.#state;
    const secret = chain[0]?.secret;
    if (secret !== undefined)
      writeRemembered(this.#res, this.#options.prefix, { secret, ttlMs }, this.#session().cookie);
  }

  async #refuse(chain: readonly Login[], ended: Login): Promise<void> {
    logRefusal(ended, this.#options);
    await this.#clear(chain);
    this.#isRefused = true;
  }

  async #clear(chain: readonly Login[]): Promise<void> {
    await this.#records.abandon(chain);
    this.#forget();
    await this.#call('regenerate');
  }

  /** A failure leaves the request without a session, as express-session does when its store fails. It then saves nothing, and sets no cookie. */
  async #orDetach<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      // The request's other guards must not take the missing session for a logout.
      for (let one = this.#req.logins; one instanceof SessionLogins; one = one.#earlier) one.#forget();
      this.#req.session = undefined;
      this.#req.sessionID = undefined;
      throw error;
    }
  }

  #forget(): void {
    this.#state = anonymous;
    this.#impersonated = undefined;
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
    if (!this.isConfirmed) throw new LoginsError('CONFIRMATION_NEEDED', 'Confirm your password first.');
    return login;
  }

  /** The response's own `headersSent` is also true while the middleware holds it back. */
  #hasSentHeaders(): boolean {
    return Reflect.get(Object.getPrototypeOf(this.#res), 'headersSent', this.#res);
  }

  #checkHeaders(): void {
    if (this.#hasSentHeaders())
      throw misconfigured(
        "the session's ID must change, but the response has begun. Await req.logins.start() before it.",
      );
  }

  #user(): string | undefined {
    return userOf(this.#req.session, this.#options);
  }

  #address(): string {
    return this.#records.addressToSend(this.#req.ip);
  }

  #ttlMs(): number {
    const ttlS = Math.max(this.#options.ttl ?? TTL_S, fixedTtlOf(this.#options.store) ?? 0);
    return Math.max(this.#session().cookie.originalMaxAge || ttlS * 1_000, this.#rememberMs, 1);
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

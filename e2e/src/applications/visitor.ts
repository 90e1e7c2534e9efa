import { sleep } from '../../../test-kit/src/waiting.ts';
import { CookieJar, guestValue, type Site } from './site.ts';

const changesPerSession = 10;
const servedWithinMs = 60_000;

/** What the users of one application have seen. */
export class Findings {
  /** Broken promises, such as `logged out`. */
  readonly faults: string[] = [];
  /** Requests without a response, or with an error. */
  readonly failures: string[] = [];
  served = 0;
  logouts = 0;
  /** Deletions and expiries that the application has reported once. */
  events = 0;
  slowestMs = 0;

  /** Resolves to undefined if the request fails. */
  async attempt<T>(request: () => Promise<T>): Promise<{ readonly result: T } | undefined> {
    const startMs = performance.now();
    try {
      const result = await request();
      this.served += 1;
      return { result };
    } catch (error) {
      this.failures.push(String(error));
      return undefined;
    } finally {
      this.slowestMs = Math.max(this.slowestMs, performance.now() - startMs);
    }
  }

  /** Repeats a request until it succeeds. */
  async repeat<T>(request: () => Promise<T>): Promise<T> {
    for (const untilMs = performance.now() + servedWithinMs; performance.now() < untilMs; await sleep(500)) {
      const reply = await this.attempt(request);
      if (reply !== undefined) return reply.result;
    }
    throw new Error('never recovers');
  }
}

/** Logs in, changes the session and logs out, and knows all the time what the application has to know. */
export class Visitor {
  readonly #site: Site;
  readonly #findings: Findings;
  readonly #lifetimeMs: number;
  readonly #user = crypto.randomUUID();
  /** Copies of the cookies from before each logout. */
  readonly #left: CookieJar[] = [];
  #jar = new CookieJar();
  #written = 0;
  /** What the session may hold: the last acknowledged value, or one since then whose outcome is unknown. */
  #possible = new Set<string | null>();
  /** The session must last until then. */
  #expiresAtMs = 0;

  constructor(site: Site, findings: Findings, lifetimeMs: number) {
    this.#site = site;
    this.#findings = findings;
    this.#lifetimeMs = lifetimeMs;
  }

  /** Begins and ends logged in. It pauses after a change, so that a loss shows before the next change hides it. */
  async visit(signal: AbortSignal, pauseMs: number): Promise<void> {
    while (!signal.aborted) {
      await this.change();
      await sleep(pauseMs * (0.5 + Math.random()));
      const isLoggedIn = await this.checkLogin();
      // The first session ends at once, so that even a short visit has a logout.
      if (isLoggedIn && this.#left.length > 0 && Math.random() * changesPerSession >= 1) continue;
      if (isLoggedIn) await this.logOut();
      await this.logIn();
    }
    await this.checkLogin();
    await this.checkLogouts();
  }

  /** A guest already has a session, whose ID the login must change. Some frameworks keep that session's value. */
  async logIn(as: 'guest' | 'stranger' = 'guest'): Promise<void> {
    const earlier = await this.#findings.repeat(async () => {
      this.#jar = new CookieJar();
      this.#expiresAtMs = performance.now() + this.#lifetimeMs;
      if (as === 'guest') await this.#site.arrive?.(this.#jar);
      const copy = new CookieJar(this.#jar);
      await this.#site.logIn(this.#jar, this.#user);
      return copy;
    });
    this.#possible = new Set([null, guestValue]);
    if (as === 'guest' && this.#site.arrive) await this.#mustBeOut(earlier, 'session fixation');
  }

  async change(how: 'attempt' | 'repeat' = 'attempt'): Promise<void> {
    const { change } = this.#site;
    if (change === undefined) return;
    this.#written += 1;
    const value = `${this.#written}`;
    if (await this.#findings[how](() => change(this.#jar, value))) this.#possible.clear();
    this.#possible.add(value);
  }

  /** Checks the session, and returns whether it still exists. */
  async checkLogin(): Promise<boolean> {
    const { user, values = [] } = await this.#findings.repeat(() => this.#site.read(this.#jar));
    if (!user && performance.now() < this.#expiresAtMs) this.#findings.faults.push('logged out');
    if (user && !values.every((value) => this.#possible.has(value))) this.#findings.faults.push('change lost');
    return Boolean(user);
  }

  async logOut(): Promise<void> {
    await this.#findings.repeat(() => this.#site.logOut(new CookieJar(this.#jar)));
    this.#findings.logouts += 1;
    this.#left.push(this.#jar);
    await this.#mustBeOut(this.#jar, 'logout undone');
  }

  async checkLogouts(): Promise<void> {
    for (const jar of this.#left) await this.#mustBeOut(jar, 'logout undone');
  }

  /** Another user logs in with a copy of the cookies. If that fails, the original must not have become that user's. */
  async checkFixation(): Promise<void> {
    const other = crypto.randomUUID();
    if (await this.#findings.attempt(() => this.#site.logIn(new CookieJar(this.#jar), other))) return;
    const { user } = await this.#findings.repeat(() => this.#site.read(this.#jar));
    if (user === other) this.#findings.faults.push('session fixation');
  }

  /** For a session that has been idle for its lifetime. */
  checkExpiry(): Promise<void> {
    return this.#mustBeOut(this.#jar, 'never expires');
  }

  async #mustBeOut(jar: CookieJar, fault: string): Promise<void> {
    const { user } = await this.#findings.repeat(() => this.#site.read(new CookieJar(jar)));
    if (user) this.#findings.faults.push(fault);
  }
}

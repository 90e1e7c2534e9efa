import { setTimeout as sleep } from 'node:timers/promises';
import { Browser } from '../../../packages/session-store/test/browser.ts';

interface Page {
  readonly user?: string | null;
  /** The value that the session has, from each place where the application keeps it. */
  readonly values?: readonly (string | null | undefined)[];
}

/** Between requests, so that many applications share a machine. */
const PAUSE_MS = 50;
const CHANGES_A_SESSION = 10;
/** How long it may take until an application serves. */
const SERVED_WITHIN_MS = 60_000;
/** Stores count in whole seconds, and a request takes its time. */
const EXPIRY_SLACK_MS = 2_000;

/** Logs in, changes the session and logs out, and knows all the time what the application has to know. */
export class Visitor {
  /** What the application did wrong, in words. */
  readonly faults: string[] = [];
  /** Acknowledged ones. */
  changes = 0;
  logouts = 0;
  /** Requests without an answer, or with an error. */
  failures = 0;
  readonly #origin: string;
  readonly #user: string;
  readonly #lifetimeMs: number;
  /** Browsers whose users have logged out. They still have the cookie. */
  readonly #left: Browser[] = [];
  #browser: Browser;
  #written = 0;
  /** What the session may hold: the last acknowledged value, or one since then whose outcome is unknown. */
  #possible = new Set<string | undefined>();
  /** The time of the session runs from here at the earliest. */
  #usedAtMs = 0;
  /** When the last login or change was asked for that was acknowledged. */
  #changedAtMs = 0;

  constructor(origin: string, user: string, lifetimeMs: number) {
    this.#origin = origin;
    this.#user = user;
    this.#lifetimeMs = lifetimeMs;
    this.#browser = new Browser(origin);
  }

  /** Ends logged in. */
  async visit(signal: AbortSignal): Promise<void> {
    await this.#logIn();
    while (!signal.aborted) {
      for (let count = 0; count < CHANGES_A_SESSION && !signal.aborted; count += 1) {
        await this.#change();
        await this.#look();
        await sleep(PAUSE_MS);
      }
      await this.#logOut();
      await this.#logIn();
    }
    await this.#change();
    await this.#look();
  }

  /** Whoever logged out stays so, and a session ends by itself after its time. */
  async leave(): Promise<void> {
    for (const browser of this.#left) await this.#mustBeOut(browser, 'is logged in after a logout');
    await sleep(this.#lifetimeMs + EXPIRY_SLACK_MS);
    await this.#mustBeOut(this.#browser, 'is logged in after the time of the session');
  }

  async #logIn(): Promise<void> {
    this.#browser = new Browser(this.#origin);
    this.#changedAtMs = performance.now();
    this.#usedAtMs = this.#changedAtMs;
    await this.#served(this.#browser, `/login/${this.#user}`);
    this.#possible = new Set([undefined]);
  }

  async #change(): Promise<void> {
    this.#written += 1;
    const value = `${this.#written}`;
    const askedAtMs = performance.now();
    const answer = await this.#ask(this.#browser, `/keep/${value}`);
    if (answer === undefined) {
      this.#possible.add(value);
      return;
    }
    this.#changedAtMs = askedAtMs;
    // Else the session may have ended before the change came: the next look tells.
    if (performance.now() - this.#usedAtMs < this.#lifetimeMs) this.#usedAtMs = askedAtMs;
    this.#possible = new Set([value]);
    this.changes += 1;
  }

  async #look(): Promise<void> {
    const { user, values = [] } = await this.#served(this.#browser, '/');
    if (user !== this.#user) {
      // A slow machine may take longer for a request than a session lives.
      if (performance.now() - this.#usedAtMs < this.#lifetimeMs) this.faults.push(`${this.#user} is logged out`);
      await this.#logIn();
      return;
    }
    this.#usedAtMs = this.#changedAtMs;
    const wrong = values.filter((value) => !this.#possible.has(value ?? undefined));
    if (wrong.length > 0) {
      const possible = [...this.#possible].join(' or ');
      this.faults.push(`${this.#user} finds ${wrong.join(' and ')}, not ${possible}`);
    }
  }

  async #logOut(): Promise<void> {
    await this.#served(this.#browser, '/logout');
    this.logouts += 1;
    this.#left.push(this.#browser);
    await this.#mustBeOut(this.#browser, 'is logged in after a logout');
  }

  async #mustBeOut(browser: Browser, what: string): Promise<void> {
    const { user } = await this.#served(browser, '/');
    if (user) this.faults.push(`${user} ${what}`);
  }

  /** Asks until it is served. */
  async #served(browser: Browser, path: string): Promise<Page> {
    const untilMs = performance.now() + SERVED_WITHIN_MS;
    for (;;) {
      const answer = await this.#ask(browser, path);
      if (answer !== undefined) return answer;
      if (performance.now() >= untilMs) throw new Error(`${this.#user}: ${path} is not served`);
      await sleep(PAUSE_MS);
    }
  }

  async #ask(browser: Browser, path: string): Promise<Page | undefined> {
    const answer = await browser.get(path).catch(() => undefined);
    if (answer?.status === 200) return answer.body as Page;
    this.failures += 1;
    return undefined;
  }
}

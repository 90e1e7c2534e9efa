import { sleep } from '../waiting.ts';

const requestTimeoutMs = 60_000;

/** Keeps and deletes cookies as a browser does, and follows no redirect. */
export class CookieJar {
  readonly #cookies = new Map<string, string>();

  async fetch(url: string, form?: Readonly<Record<string, string>>): Promise<Response> {
    const response = await fetch(url, {
      headers: { cookie: [...this.#cookies].map((pair) => pair.join('=')).join('; ') },
      redirect: 'manual',
      signal: AbortSignal.timeout(requestTimeoutMs),
      ...(form && { method: 'POST', body: new URLSearchParams(form) }),
    });
    for (const cookie of response.headers.getSetCookie()) {
      const [, name = '', value = ''] = /^([^=]+)=([^;]*)/.exec(cookie) ?? [];
      if (value === '' || /; Max-Age=0/i.test(cookie)) this.#cookies.delete(name);
      else this.#cookies.set(name, value);
    }
    return response;
  }
}

/** A running application, as one user sees it. */
export interface Site {
  /** Between two pages. */
  readonly pauseMs: number;
  logIn(jar: CookieJar): Promise<void>;
  /** Requests a page. @throws {Error} for a response that is neither the page nor a request to log in */
  isLoggedIn(jar: CookieJar): Promise<boolean>;
}

export interface Tally {
  pages: number;
  logouts: number;
  errors: string[];
  slowestMs: number;
}

const emptyTally = (): Tally => ({ pages: 0, logouts: 0, errors: [], slowestMs: 0 });

/** Keeps requesting pages, and logs in again when the application demands it. */
export class User implements AsyncDisposable {
  readonly #site: Site;
  readonly #jar = new CookieJar();
  #tally = emptyTally();
  #pagesTotal = 0;
  #isLoggedIn = true;
  #isStopped = false;
  #browsing: Promise<void> | undefined;

  private constructor(site: Site) {
    this.#site = site;
  }

  static async logIn(site: Site): Promise<User> {
    const user = new User(site);
    await site.logIn(user.#jar);
    user.#browsing = user.#browse();
    return user;
  }

  /** Pages that were served to it while logged in. */
  get pagesTotal(): number {
    return this.#pagesTotal;
  }

  /** What happened since the last call. */
  takeTally(): Tally {
    const tally = this.#tally;
    this.#tally = emptyTally();
    return tally;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    await this.#browsing;
  }

  async #browse(): Promise<void> {
    while (!this.#isStopped) {
      const startMs = performance.now();
      await this.#request().catch((error: Error) => this.#tally.errors.push(error.message));
      this.#tally.slowestMs = Math.max(this.#tally.slowestMs, performance.now() - startMs);
      await sleep(this.#site.pauseMs * (0.5 + Math.random()));
    }
  }

  async #request(): Promise<void> {
    if (!this.#isLoggedIn) await this.#site.logIn(this.#jar);
    this.#isLoggedIn = await this.#site.isLoggedIn(this.#jar);
    if (this.#isLoggedIn) {
      this.#tally.pages += 1;
      this.#pagesTotal += 1;
    } else this.#tally.logouts += 1;
  }
}

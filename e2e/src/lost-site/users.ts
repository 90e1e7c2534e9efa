/** Logged-in users who keep loading a page, whatever happens to the cluster. */

import { sleep } from '../../../test-kit/src/waiting.ts';
import { CookieJar, type Site } from '../applications/site.ts';

const USERS = 8;
const PAUSE_MS = 500;

export class Users implements AsyncDisposable {
  failed = 0;
  /** Pages that were shown as to a visitor. */
  loggedOut = 0;
  /** For each user, when the last request that found the session began. */
  readonly #servedMs: number[] = Array.from({ length: USERS }, () => 0);
  readonly #visits: Promise<void>[] = [];
  #isStopped = false;

  static async logIn(site: Site): Promise<Users> {
    const users = new Users();
    for (let index = 0; index < USERS; index += 1) {
      const jar = new CookieJar();
      await site.logIn(jar, `user${index}`);
      users.#visits.push(users.#visit(site, jar, index));
    }
    return users;
  }

  allServedSince(timeMs: number): boolean {
    return this.#servedMs.every((servedMs) => servedMs > timeMs);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#visits);
  }

  async #visit(site: Site, jar: CookieJar, index: number): Promise<void> {
    while (!this.#isStopped) {
      const startMs = performance.now();
      const page = await site.read(jar).catch(() => undefined);
      if (page === undefined) this.failed += 1;
      else if (page.user === `user${index}`) this.#servedMs[index] = startMs;
      else this.loggedOut += 1;
      await sleep(PAUSE_MS);
    }
  }
}

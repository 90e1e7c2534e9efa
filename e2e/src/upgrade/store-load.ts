import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { until } from '../../../test-kit/src/waiting.ts';
import type { Pace } from '../pace.ts';
import { sharesExpiry } from './react-router-expiry.ts';
import { clone } from './release.ts';
import { Browser, frameworks, type Site, WebRelease } from './web-release.ts';

const thisClone = fileURLToPath(new URL('../../..', import.meta.url));

/** These applications' sessions expire after ten minutes, which a run on a slow host exceeds. */
const SHORT_LIVED = ['fastify', 'koa'];
const CHECKED_FOR_MS = 540_000;

/** Two applications of one release that share their users. The shop allows one device, and the blog two. */
interface Sites {
  readonly shop: Site;
  readonly blog: Site;
}

/**
 * Users of every web framework, whose requests alternate between the stores of the previous release and of this one.
 * No request may fail.
 */
export class StoreLoad implements AsyncDisposable {
  readonly #releases: readonly [WebRelease, WebRelease];
  readonly #pace: Pace;
  readonly #workers: Promise<void>[] = [];
  /** The number of finished users, by framework. */
  readonly #finished = new Map<string, number>();
  readonly #startedAtMs = new Map<string, number>();
  #failure: Error | undefined;
  #isStopped = false;

  static async start(nodes: readonly string[], pace: Pace): Promise<StoreLoad> {
    const [previous, current] = [await WebRelease.open(clone, nodes), await WebRelease.open(thisClone, nodes)];
    const load = new StoreLoad([previous, current], pace);
    for (const framework of frameworks)
      load.#workers.push(load.#run(framework, await sitesOf(previous, framework), await sitesOf(current, framework)));
    return load;
  }

  private constructor(releases: readonly [WebRelease, WebRelease], pace: Pace) {
    this.#releases = releases;
    this.#pace = pace;
  }

  /** Waits for two more users of each framework, which is one in each direction. */
  async progress(timeoutMs: number): Promise<void> {
    const before = new Map(this.#finished);
    const hasProgressed = async () =>
      this.#failure !== undefined || [...this.#finished].every(([name, count]) => count >= (before.get(name) ?? 0) + 2);
    await this.#pace.during(until('every framework serves users', hasProgressed, timeoutMs));
    assert.ifError(this.#failure);
  }

  /** Checks that each finished user has two sessions in the blog, and none in the shop. @returns the number of users */
  async verify(): Promise<number> {
    const [previous, current] = this.#releases;
    let users = 0;
    for (const [framework, count] of [...this.#finished]) {
      for (let number = 0; number < count; number += 1, users += 1) {
        const ageMs = performance.now() - (this.#startedAtMs.get(`${framework}-${number}`) ?? 0);
        if (SHORT_LIVED.includes(framework) && ageMs > CHECKED_FOR_MS) continue;
        const { items } = await current.client.list({ user: `${framework}-${number}` });
        assert.equal(items.map(({ id }) => id.split(':')[0]).join(), 'blog,blog', `${framework}-${number}`);
      }
    }
    await sharesExpiry(previous, current);
    assert.ifError(this.#failure);
    return users;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#workers);
    for (const release of this.#releases) await release[Symbol.asyncDispose]();
  }

  async #run(framework: string, previous: Sites, current: Sites): Promise<void> {
    for (let number = 0; !this.#isStopped && this.#failure === undefined; number += 1) {
      this.#finished.set(framework, number);
      this.#startedAtMs.set(`${framework}-${number}`, performance.now());
      const [one, other] = number % 2 === 0 ? [previous, current] : [current, previous];
      await this.#serve(`${framework}-${number}`, one, other).catch((cause: unknown) => {
        this.#failure ??= new Error(`user ${number} of ${framework}: ${cause}`, { cause });
      });
    }
  }

  async #serve(user: string, one: Sites, other: Sites): Promise<void> {
    const logIn = async (site: Site, name = user, browser = new Browser()): Promise<Browser> => {
      await this.#pace.pause();
      await browser.visit(site, `/login/${name}`);
      return browser;
    };
    const expect = async (browser: Browser, site: Site, expected: string | undefined, what: string): Promise<void> => {
      await this.#pace.pause();
      assert.equal(await browser.visit(site), expected, what);
    };
    const reader = await logIn(one.blog);
    const phone = await logIn(one.shop, `guest-${user}`);
    await expect(phone, other.shop, `guest-${user}`, 'the other release reads the session');
    await logIn(other.shop, user, phone);
    await expect(phone, one.shop, user, 'the other release changes the session');
    const laptop = await logIn(one.shop);
    await expect(phone, other.shop, undefined, "the shop's limit ends the first device");
    await logIn(other.blog);
    await expect(reader, other.blog, user, "the blog's session is within its limit");
    await logIn(other.blog);
    await expect(reader, one.blog, undefined, "the blog's limit ends the first device");
    await expect(laptop, other.shop, user, "the blog's limit spares the shop");
    await other.shop.store.destroyByUser(user);
    await expect(laptop, one.shop, undefined, 'the other release logs the user out');
  }
}

async function sitesOf(release: WebRelease, framework: string): Promise<Sites> {
  const whenFull = 'drop-oldest';
  return {
    shop: await release.serve(framework, { prefix: 'shop:', userLimit: { sessions: 1, whenFull } }),
    blog: await release.serve(framework, { prefix: 'blog:', userLimit: { sessions: 2, whenFull }, format: 'json' }),
  };
}

/** What users do every day, which a policy must not break. Each check throws if it fails. */
import assert from 'node:assert/strict';
import { sleep, until } from '../../../test-kit/src/waiting.ts';
import { CookieJar } from '../applications/site.ts';
import type { Framework } from './framework.ts';
import { logIn, newUser, type Pair } from './races.ts';
import type { Holdfast } from './stores.ts';

/** Outlasts one timeout of the proxy, but not two, so that a request can both fail and succeed at reading its session. */
const OUTAGE_MS = 7_000;

export async function checkOrdinaryUse(
  pair: Pair,
  framework: Framework,
  store: Holdfast,
  pattern: string,
): Promise<void> {
  const { first, second, gates } = pair;
  const { lacks = [] } = framework;
  const [jar, user] = [new CookieJar(), newUser()];
  const keepsCart = async (when: string): Promise<void> => {
    if (lacks.includes('cart')) return void (await first.read(jar));
    await first.keep(jar, when);
    assert.equal((await second.read(jar)).cart, when, `the cart is lost ${when}`);
  };
  const logsIn = async (when: string): Promise<void> => {
    await first.logIn(jar, user);
    assert.ok((await second.read(jar)).user, `the login fails ${when}`);
    await keepsCart(`${when}-and-a-login`);
  };

  await logsIn('at-first');
  await second.logOut(jar);
  await logsIn('right-after-a-logout');
  await second.logOut(jar);
  await keepsCart('after-a-logout');
  await logsIn('after-a-visit');
  if (!lacks.includes('flash')) {
    await second.logOut(jar, 'goodbye');
    const { user, message } = await first.read(jar);
    assert.deepEqual([Boolean(user), message], [false, 'goodbye'], 'the flash message is lost');
    await logsIn('after-a-flash-message');
  }
  if (!lacks.includes('slow requests')) {
    // The slow response can give the browser its deleted cookie back.
    for (const next of [keepsCart, logsIn]) {
      await gates.hold(
        (gate) => first.keep(jar, 'slow', gate),
        () => second.logOut(jar),
      );
      if (lacks.includes('cart')) await first.read(jar);
      await next('after-the-race');
      await logsIn('later-after-the-race');
    }
  }
  for (const next of [keepsCart, logsIn]) {
    const keys = await store.redis.keys(pattern);
    assert.ok(keys.length > 0, `no key matches ${pattern}`);
    await Promise.all(keys.map((key) => store.redis.pexpire(key, 200)));
    await until('the sessions expire', async () => (await store.redis.exists(keys)) === 0);
    assert.ok(!(await first.read(new CookieJar(jar))).user, 'the session has not expired');
    await next('after-expiry');
    await logsIn('later-after-expiry');
  }
  await framework.checkOtherKeys?.(pair);
}

/** The application takes and releases a lock twice, and stores a key of its cache again after deleting it. */
export async function checkLocksAndCache({ first }: Pair): Promise<void> {
  // As long as a Laravel session's ID.
  const name = newUser();
  assert.equal((await first.get(new CookieJar(), `reuse/${name}`)).trim(), 'true', 'a lock or the cache is broken');
}

/** Spring's index has a key for each user, which goes with the user's last session. */
export async function checkSpringIndex({ first, second }: Pair): Promise<void> {
  const user = newUser();
  for (const _ of ['the first login', 'a later one']) {
    const jar = await logIn(first, user);
    assert.equal(await second.get(new CookieJar(), `index/${user}`), '1');
    await first.logOut(jar);
    assert.equal(await second.get(new CookieJar(), `index/${user}`), '0');
  }
}

/** What a recipe adds for its policy must log nobody out in an outage. */
export async function checkOutage({ first, second }: Pair, store: Holdfast): Promise<void> {
  const jars = [await logIn(first), await logIn(second)] as const;
  let requests: Promise<unknown> | undefined;
  await store.withoutQuorum(() => {
    requests = Promise.allSettled([first.read(jars[0]), second.keep(jars[1], 'outage')]);
    return sleep(OUTAGE_MS);
  });
  await requests;
  for (const jar of jars) {
    // A connection that the outage closed can fail one more request.
    const { user } = await until('the application recovers', () => first.read(jar).catch(() => undefined), 60_000);
    assert.ok(user, 'the outage logged a user out');
  }
}

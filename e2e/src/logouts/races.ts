/** Requests that are still running when their session is deleted. Each round resolves to whether the session came back. */
import assert from 'node:assert/strict';
import { CookieJar } from '../applications/site.ts';
import type { Gates } from './gates.ts';
import type { Shop } from './shop.ts';

/**
 * Two instances of an application, each with its own proxy. Only `first` holds requests at a gate, and whatever a gate waits for
 * goes to `second`. Otherwise a PHP worker could queue that request behind the held one.
 */
export interface Pair {
  readonly first: Shop;
  readonly second: Shop;
  readonly gates: Gates;
}

export const newUser = (name = 'ann'): string => `${name}-${crypto.randomUUID()}`;

export async function logIn(shop: Shop, user = newUser()): Promise<CookieJar> {
  const jar = new CookieJar();
  await shop.logIn(jar, user);
  return jar;
}

/** Whether either instance accepts a copy of the cookies. */
async function isLoggedIn({ first, second }: Pair, jar: CookieJar): Promise<boolean> {
  const pages = await Promise.all([first, second].map((shop) => shop.read(new CookieJar(jar))));
  return pages.some(({ user }) => user);
}

/** Runs `meanwhile` beside one loop of saves on each of the shops, once each loop has saved the session. */
async function besideLoops(shops: readonly Shop[], jar: CookieJar, meanwhile: () => Promise<unknown>): Promise<void> {
  let [saves, isOver] = [0, false];
  const save = (shop: Shop) => shop.keep(new CookieJar(jar), `${saves++}`);
  const firstSaves = shops.map(save);
  const loops = shops.map(async (shop, at) => {
    await firstSaves[at]?.catch(() => {});
    while (!isOver) await save(shop).catch(() => {});
  });
  try {
    await Promise.all(firstSaves);
    await meanwhile();
  } finally {
    isOver = true;
    await Promise.all(loops);
  }
}

/** The cookies that the slow request's response leaves must be as dead as those from before it. */
async function besideSlowRequest(
  pair: Pair,
  request: (jar: CookieJar, gate: string) => Promise<unknown>,
): Promise<boolean> {
  const jar = await logIn(pair.second);
  const slow = new CookieJar(jar);
  await pair.gates.hold(
    (gate) => request(slow, gate),
    async () => {
      assert.ok((await pair.second.read(new CookieJar(jar))).user, 'the login failed');
      await pair.second.logOut(new CookieJar(jar));
    },
  );
  return (await isLoggedIn(pair, jar)) || Boolean((await pair.first.read(slow)).user);
}

export const races = {
  'slow write': (pair) => besideSlowRequest(pair, (jar, gate) => pair.first.keep(jar, 'slow', gate)),
  'slow read': (pair) => besideSlowRequest(pair, (jar, gate) => pair.first.read(jar, gate)),
  /** A guest's request spans the login, which changes the session's ID. */
  async 'old ID'({ first, second, gates }) {
    const guest = new CookieJar();
    await second.keep(guest, 'guest');
    const member = new CookieJar(guest);
    await gates.hold(
      (gate) => first.keep(new CookieJar(guest), 'slow', gate),
      () => second.logIn(member, newUser()),
    );
    assert.ok((await first.read(member)).user, 'the login failed');
    const { user, cart } = await second.read(guest);
    return Boolean(user || cart);
  },
  async busy(pair) {
    const { first, second } = pair;
    const jar = await logIn(first);
    assert.ok((await second.read(new CookieJar(jar))).user, 'the login failed');
    await besideLoops([first, second, first, second], jar, () => second.logOut(new CookieJar(jar)));
    return isLoggedIn(pair, jar);
  },
} satisfies Record<string, (pair: Pair) => Promise<boolean>>;

export type Race = keyof typeof races;

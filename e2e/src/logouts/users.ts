/** The recipes that tie sessions to their users. Each check throws if it fails. */
import assert from 'node:assert/strict';
import { CookieJar } from '../applications/site.ts';
import { besideLoops, isLoggedIn, logIn, newUser, type Pair } from './races.ts';
import type { Holdfast } from './stores.ts';

export const DEVICES_MAX = 2;
const RACING_LOGINS = 20;

async function countLoggedIn(pair: Pair, jars: readonly CookieJar[]): Promise<number> {
  return (await Promise.all(jars.map((jar) => isLoggedIn(pair, jar)))).filter(Boolean).length;
}

/**
 * Ann logs in on three devices, of which one changes its session's ID. A thief keeps a slow request and a loop of requests running
 * with that device's cookie, while `logOut` ends her sessions. Resolves to whether any cookie works afterwards.
 */
export async function survivesDeletion(pair: Pair, logOut: (user: string) => Promise<unknown>): Promise<boolean> {
  const { first, second, gates } = pair;
  const ann = newUser();
  const [phone, laptop, tablet, bob] = await Promise.all([
    logIn(first, ann),
    logIn(second, ann),
    logIn(first, ann),
    logIn(second, newUser('bob')),
  ]);
  const beforeChange = new CookieJar(tablet);
  await second.get(tablet, 'renew');
  const stolen = new CookieJar(tablet);
  await gates.hold(
    (gate) => first.keep(stolen, 'stolen', gate),
    () => besideLoops([second], stolen, () => logOut(ann)),
  );
  assert.ok((await first.read(bob)).user, 'Bob was logged out');
  return (await countLoggedIn(pair, [phone, laptop, tablet, beforeChange, stolen])) > 0;
}

/** Without a deletion, the thief's cookie works, and the one from before the change of ID does not. */
export async function checkStolenCookie(pair: Pair): Promise<void> {
  const user = newUser();
  const jar = await logIn(pair.first, user);
  const beforeChange = new CookieJar(jar);
  await pair.second.get(jar, 'renew');
  assert.equal((await pair.first.read(new CookieJar(jar))).user, user);
  assert.ok(!(await isLoggedIn(pair, beforeChange)), 'the ID has not changed');
  assert.ok(await survivesDeletion(pair, async () => {}), 'the stolen cookie fails without a deletion');
}

export async function checkOtherDevices(pair: Pair): Promise<void> {
  const { first, second } = pair;
  const ann = newUser();
  const [current, ...others] = [await logIn(first, ann), await logIn(second, ann), await logIn(first, ann)] as const;
  const bob = await logIn(second, newUser('bob'));
  await second.get(current, 'others');
  assert.equal(await countLoggedIn(pair, others), 0, 'another device is still logged in');
  assert.equal(await countLoggedIn(pair, [current, bob]), 2, 'the current device or Bob was logged out');
}

/** Under a limit of two devices, one that logs out and in again does not displace the other. */
export async function checkReturningDevice(pair: Pair): Promise<void> {
  const user = newUser();
  const laptop = await logIn(pair.first, user);
  await pair.second.logOut(await logIn(pair.second, user));
  const phone = await logIn(pair.second, user);
  assert.equal(await countLoggedIn(pair, [laptop, phone]), DEVICES_MAX, 'a session counted after its logout');
}

/** A session without a user, as from before the recipe or after a crash, escapes a deletion, but only until its next request. */
export async function checkOlderSession(pair: Pair, { redis, client }: Holdfast): Promise<void> {
  const user = newUser();
  const jar = await logIn(pair.first, user);
  const [[key]] = (await redis.call('SESSION.LIST', user)) as [[string]];
  assert.equal(await redis.call('SESSION.SETUSER', key, ''), 1);
  assert.equal(await client.deleteByUser(user), 0);
  assert.equal((await pair.second.read(jar)).user, user);
  assert.equal(await client.deleteByUser(user), 1, 'a request did not give the session its user');
  assert.ok(!(await isLoggedIn(pair, jar)));
}

/**
 * A running request that changes the session's ID can copy the login to a new key after the deletion. A second deletion must end it.
 * Resolves to whether the framework has that window.
 */
export async function hasWindow(pair: Pair, { client, redis }: Holdfast): Promise<boolean> {
  const user = newUser();
  const jar = await logIn(pair.second, user);
  await pair.gates.hold(
    (gate) => pair.first.get(jar, 'renew', gate),
    async () => assert.equal(await client.deleteByUser(user), 1),
  );
  const listed = (await redis.call('SESSION.LIST', user)) as unknown[];
  const isOpen = await isLoggedIn(pair, jar).catch(() => false);
  assert.ok(!isOpen || listed.length === 1, 'the new session has no user');
  await client.deleteByUser(user);
  assert.ok(!(await isLoggedIn(pair, jar)), 'a second deletion did not end the session');
  return isOpen;
}

/**
 * The log entries that a page costs, as their lower quartile. Expiries, their listeners and the nodes' periodic entries add to some
 * pages, and to most on a slow machine. The minimum would be too low if a framework saves after its response.
 */
export async function writesPerPage({ first }: Pair, { client }: Holdfast): Promise<number> {
  const [jar, pages] = [await logIn(first), 20];
  await first.read(jar);
  const entries: number[] = [];
  for (let before = (await client.status()).commitIndex; entries.length < pages; ) {
    await first.read(jar);
    const after = (await client.status()).commitIndex;
    entries.push(after - before);
    before = after;
  }
  return entries.sort((left, right) => left - right)[pages / 4] ?? assert.fail();
}

/** One user logs in on many devices at once, in waves. Resolves to the number of usable sessions after each wave, and at the end. */
export async function raceLogins(pair: Pair, logins: number): Promise<number[]> {
  const [user, all, counts] = [newUser(), [] as CookieJar[], [] as number[]];
  while (all.length < logins) {
    const wave = Array.from({ length: RACING_LOGINS }, (_, at) => logIn(at % 2 === 0 ? pair.first : pair.second, user));
    all.push(...(await Promise.all(wave)));
    counts.push(await countLoggedIn(pair, all.slice(-2 * RACING_LOGINS)));
  }
  const atEnd = [];
  for (const jar of all) atEnd.push((await pair.first.read(jar)).user);
  return [...counts, atEnd.filter(Boolean).length];
}

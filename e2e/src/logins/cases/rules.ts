/** The specification's rules on admitting a request. */
import assert from 'node:assert/strict';
import { until } from '../../../../test-kit/src/waiting.ts';
import { PASSWORD, remembered, summaryOf } from '../app.ts';
import { Browser, lifetimeMsOf, type Reply } from '../browser.ts';
import type { Site } from '../site.ts';

const LOG_TIMEOUT_MS = 20_000;

export async function onlyFreshLoginsCreate(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const ann = await first.register();
  const phone = await first.logIn(ann, remembered);
  const keys = await site.keys(ann);
  assert.equal(keys.length, 1, 'a login must create one record');
  await second.call(phone, 'again');
  await site.assertIn(phone, ann, 'a repeated login failed');
  assert.deepEqual(await site.keys(ann), keys, 'a repeated login did not keep its record');

  const restarted = site.restarted(phone);
  if (restarted !== undefined) {
    const login = site.framework.cookies.login ?? '';
    await site.assertIn(restarted.copy(), ann, 'the device was not remembered');
    assert.equal(await second.user(restarted.copy(login)), null, "a remembered login needs the package's cookie");
    const bob = await second.register('bob');
    const swapped = restarted.copy();
    swapped.cookies.set(login, (await second.logIn(bob, remembered)).cookies.get(login) ?? '');
    assert.notEqual(await second.user(swapped), ann.name, "another user's secret was accepted");
    assert.deepEqual(await site.keys(ann), keys, 'a remembered login did not keep its record');
  }

  const thief = phone.copy();
  await site.hold(thief, 'again', () => site.deleteUser(ann));
  await site.assertOut([thief, phone], 'a login outlived its deletion');
  assert.deepEqual(await site.keys(ann), [], 'a record was created without a password');
}

export async function secretsChangeTheId(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const ann = await first.register();
  const laptop = new Browser();
  await first.call(laptop, 'keep/guest');
  const planted = laptop.copy();
  await second.logIn(ann, remembered, laptop);
  await site.assertOut(planted, "a login kept the guest session's ID");

  const restarted = site.restarted(laptop);
  if (restarted !== undefined) {
    const guest = new Browser();
    await first.call(guest, 'keep/guest');
    for (const [name, value] of guest.cookies) restarted.cookies.set(name, value);
    await site.assertIn(restarted, ann, 'the device was not remembered');
    await site.assertOut(guest, "a remembered login kept the guest session's ID");
  }

  for (const opensPageFirst of [true, false]) {
    await first.call(laptop, 'keep/private');
    const thief = laptop.copy();
    await site.deleteUser(ann);
    if (opensPageFirst) {
      assert.equal(await second.user(laptop), null, 'a login outlived its deletion');
      assert.equal((await second.page(laptop)).cart ?? null, null, 'a refusal did not empty the session');
    }
    await second.logIn(ann, remembered, laptop);
    await site.assertOut(thief, "the owner's next login revived a thief");
    await site.assertIn(laptop, ann, 'the owner could not log in again');
  }
}

export async function everyRequestChecks(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const ann = await first.register();
  const phone = await first.logIn(ann, remembered);
  await first.page(phone);
  {
    using watch = site.watch(ann);
    await second.call(phone, 'keep/book');
    const names = watch.commands.map(([name]) => name);
    assert.deepEqual(names, ['SESSION.CHECK'], 'a request that does not ask for its user must check once');
  }
  const restarted = site.restarted(phone);
  const browsers = restarted === undefined ? [phone] : [phone, restarted];
  {
    using _ = site.fail('SESSION.CHECK', ann);
    for (const browser of browsers) assertError(await first.send(browser, ''), 'a failed check');
  }
  await site.assertIn(browsers, ann, 'a failed check logged the user out');
  assert.equal((await second.page(phone)).cart, 'book', 'a failed check changed the session');
}

export async function refusalIsNoLogout(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const ann = await first.register();
  const lost = await first.logIn(ann, remembered);
  const [key = ''] = await site.keys(ann);
  const laptop = await second.logIn(ann, remembered);
  await site.redis.del(key);
  const dead = lost.copy();
  await second.logIn(ann, {}, dead);
  await site.assertIn(dead, ann, 'a login with dead cookies failed');

  const known = await site.keys(ann);
  const tablet = await first.logIn(ann, remembered);
  await site.redis.del((await site.keys(ann)).filter((one) => !known.includes(one)));
  const reply = await second.send(tablet.copy(), '');
  assert.equal(reply.status, 200, `a refused request must continue as an anonymous one: ${summaryOf(reply)}`);
  await site.assertOut([tablet, lost], 'a login outlived its record');
  await site.assertIn([site.restarted(laptop) ?? laptop, laptop], ann, 'a refusal logged another device out');
}

export async function explicitStart(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const ann = await first.register();
  const browser = new Browser();
  await first.call(browser, 'keep/guest');
  const planted = browser.copy();
  await second.call(browser, `start/${ann.name}`);
  await site.assertIn(browser, ann, 'start did not log in');
  await site.assertOut(planted, "start kept the guest session's ID");
  const keys = await site.keys(ann);
  await second.call(browser, `start/${ann.name}`);
  assert.deepEqual([keys.length, await site.keys(ann)], [1, keys], 'a repeated start did not keep its record');

  const refusals = (): number => (first.log + second.log).split(/refus/i).length;
  const before = refusals();
  await site.hold(browser, `start/${ann.name}`, () => site.deleteUser(ann));
  await site.assertOut(browser, 'a running start outlived a deletion');
  await until('the package logs a refusal', async () => refusals() > before, LOG_TIMEOUT_MS);
  assert.ok(!(first.log + second.log).includes(keys[0] ?? ''), 'the log contains a key');
}

export async function statelessRequests(site: Site): Promise<void> {
  const [first] = await site.pair();
  const ann = await first.register();
  using watch = site.watch(ann);
  const client = new Browser({ authorization: `Bearer ${ann.name}` });
  for (const _ of ['first', 'second'])
    assert.equal(JSON.parse((await first.call(client, 'token')).body).user, ann.name);
  assert.deepEqual([watch.commands, await site.keys(ann)], [[], []], 'a token created or checked a record');
}

export async function failuresHaveNoUser(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const ann = await first.register();
  const phone = await first.logIn(ann, remembered);
  const assertNoUser = (reply: Reply, what: string): void => {
    assertError(reply, what);
    assert.match(reply.body, /^\s*\{/, `the application's own error page must follow ${what}`);
    assert.equal(JSON.parse(reply.body).user ?? null, null, `the error page has a user after ${what}`);
  };
  {
    using _ = site.fail('SESSION.CHECK', ann);
    assertNoUser(await second.send(phone, ''), 'a failed check');
    assertNoUser(await second.send(site.restarted(phone) ?? phone, ''), 'a failed check of a remembered device');
  }
  const laptop = new Browser();
  {
    using _ = site.fail('SESSION.CREATE', ann);
    assertNoUser(
      await second.send(laptop, `login/${ann.name}`, { password: PASSWORD, ...remembered }),
      'a failed login',
    );
  }
  await site.assertOut(laptop, 'a login without a record succeeded');
}

export async function oddHeaders(site: Site): Promise<void> {
  const [first] = await site.pair();
  for (const agent of [undefined, 'x'.repeat(4_000), `a\tb\xff\xfe\xc3"\\${'\xc3\xa9'.repeat(300)}`]) {
    const ann = await first.register();
    const browser = await first.logIn(ann, {}, new Browser(agent === undefined ? {} : { 'user-agent': agent }));
    const [device] = await first.list(browser);
    assert.ok(device !== undefined && [...device.agent].length <= 256, 'a header was not cut');
    assert.doesNotMatch(device.agent, /\p{Cc}/u, 'a header kept its control characters');
    assert.equal(device.agent.slice(0, 1), agent?.slice(0, 1) ?? '');
  }
}

export async function oddUser(site: Site): Promise<void> {
  const [first] = await site.pair();
  const browser = new Browser();
  assertError(await first.send(browser, 'odd-user'), 'an ID that is neither text nor an integer');
  await site.assertOut(browser, 'a user without a proper ID is logged in');
}

export async function oldLoginsAreRefused(site: Site): Promise<void> {
  const [old] = await Promise.all([site.withoutPackage(), site.pair()]);
  const ann = await old.register();
  const phone = await old.logIn(ann, remembered);
  assert.equal(await old.user(phone), ann.name, 'the application fails without the package');
  await site.assertOut([site.restarted(phone) ?? phone, phone], 'a login from before the package was adopted');
  assert.deepEqual(await site.keys(ann), []);
}

export async function loadedSessionsAreChecked(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const ann = await first.register();
  const phone = await first.addDevice(ann, remembered);
  const userOutside = async (): Promise<unknown> => {
    const { status, body } = await second.send(phone.copy(), 'outside');
    return status === 200 ? JSON.parse(body).user : null;
  };
  assert.equal(await userOutside(), ann.name, 'a login does not reach code outside the middleware');
  if (!site.framework.isCluster) {
    using _ = site.fail('SESSION.CHECK', ann);
    assert.equal(await userOutside(), null, 'a failed check admitted a login outside the middleware');
  }
  assert.equal(await userOutside(), ann.name, 'a failed check outside the middleware logged the user out');
  const laptop = await first.addDevice(ann);
  await site.deleteUser(ann);
  assert.equal(await userOutside(), null, 'a login outlived its deletion outside the middleware');

  // A shared cache would give a public page's cookie to other visitors.
  const getsSession = async (browser: Browser): Promise<boolean> => {
    const isSession = (cookie: string) => cookie.startsWith(`${site.framework.cookies.session}=`);
    const cookie = (await first.call(browser, '')).cookies.findLast(isSession);
    return cookie !== undefined && !(lifetimeMsOf(cookie) <= 0);
  };
  if (!(await getsSession(new Browser()))) assert.ok(!(await getsSession(laptop)), 'a refusal issued a session cookie');
}

export async function responsesWait(site: Site): Promise<void> {
  const [first] = await site.pair();
  const ann = await first.register();
  const [phone, laptop] = [new Browser(), new Browser()];
  await assert.doesNotReject(first.call(phone, `streamed/${ann.name}`), 'a streamed login got no whole response');
  await site.assertIn(phone, ann, 'a login with a streamed response failed');
  assert.equal((await site.keys(ann)).length, 1);
  if (site.framework.isCluster) return;
  using _ = site.fail('SESSION.CREATE', ann);
  assertError(await first.send(laptop, `streamed/${ann.name}`), 'a streamed login without a record');
  await site.assertOut(laptop, 'a streamed login without a record succeeded');
}

export function assertError(reply: Reply, what: string): void {
  assert.ok(reply.status >= 500, `${what} must be an error: ${summaryOf(reply)}`);
}

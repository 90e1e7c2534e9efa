/** What a package gives users besides logouts, and logins that it must not break. */
import assert from 'node:assert/strict';
import { until } from '../../../../test-kit/src/waiting.ts';
import { PASSWORD, remembered } from '../app.ts';
import { Browser, FIREFOX, lifetimeMsOf } from '../browser.ts';
import { DEVICES_MAX, MAX_AGE_S, type Site } from '../site.ts';

const HOUR_MS = 3_600_000;
const PARALLEL_LOGINS = 8;

export async function listOfDevices(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const [ann, bob] = [await first.register(), await first.register('bob')];
  const laptop = await first.logIn(ann, {}, new Browser({ 'user-agent': FIREFOX, 'x-forwarded-for': '192.0.2.7' }));
  const phone = new Browser({ 'user-agent': 'Phone' });
  const { cookies } = await second.call(phone, `login/${ann.name}`, { password: PASSWORD, ...remembered });
  const keys = await site.keys(ann);
  const [plainMs = 0, rememberedMs = 0] = await Promise.all(keys.map((key) => site.redis.pttl(key)));
  assert.ok(plainMs > HOUR_MS, `a record expires before its session, in ${plainMs} ms`);
  assert.ok(rememberedMs > 7 * 24 * HOUR_MS, `a remembered record expires before its cookie, in ${rememberedMs} ms`);
  const { login } = site.framework.cookies;
  if (login !== undefined) {
    const cookie = cookies.findLast((one) => one.startsWith(`${login}=`)) ?? '';
    assert.ok(
      /; *httponly/i.test(cookie) && lifetimeMsOf(cookie) > 6 * 24 * HOUR_MS,
      `the package's cookie: ${cookie}`,
    );
  }

  const devices = await second.list(laptop);
  assert.deepEqual(
    devices.map(({ id, agent, address, isCurrent }) => [`${site.prefix}login:${id}`, agent, address, isCurrent]).sort(),
    [
      [keys[0], FIREFOX, '192.0.2.7', true],
      [keys[1], 'Phone', '127.0.0.1', false],
    ].sort(),
  );
  const current = devices.find(({ isCurrent }) => isCurrent) ?? assert.fail();
  assert.match(`${current.id} ${current.label}`, /^d[0-9a-f]{31} Firefox on Windows$/);
  for (const ms of [current.createdMs, current.lastUsedMs])
    assert.ok(Math.abs(ms - Date.now()) < HOUR_MS, `time ${ms}`);

  const bobs = await second.logIn(bob);
  await second.send(bobs, `end/${current.id}`);
  for (const id of ['d', current.id.slice(0, -1)]) await second.send(phone, `end/${id}`);
  await site.assertIn([laptop, phone], ann, "another user's request, or part of an ID, ended a device");
  await second.call(laptop, `end/${devices.find(({ isCurrent }) => !isCurrent)?.id}`);
  await site.assertOut(phone, 'a device outlived its end');
  await site.assertIn(laptop, ann, 'ending a device ended this one');
}

export async function roundTrips(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const ann = await first.register();
  for (const browser of [await first.logIn(ann), await first.logIn(ann, remembered)]) {
    await second.page(browser);
    using watch = site.watch(ann, await site.keys(ann));
    await site.assertIn(browser, ann, 'the login failed');
    const names = watch.commands.map(([name]) => name);
    assert.deepEqual(names, ['SESSION.CHECK', 'SESSION.CHECK'], 'each of two pages must cost one command');
  }

  const laptop = await first.addDevice(ann);
  const { id } = (await first.list(laptop)).find(({ isCurrent }) => !isCurrent) ?? assert.fail('no other device');
  const commands = { list: 'SESSION.DEVICES', [`end/${id}`]: 'SESSION.ENDDEVICE', others: 'SESSION.ENDOTHERS' };
  for (const [route, command] of Object.entries(commands)) {
    using watch = site.watch(ann, await site.keys(ann));
    await first.call(laptop, route);
    const sent = watch.commands.filter(([name]) => name !== 'SESSION.CHECK');
    assert.deepEqual(
      sent.map((words) => [words[0], words.includes('CALLER')]),
      [[command, true]],
      `besides its check, /${route} must cost one command, which names its caller`,
    );
  }
}

export async function parallelLogins(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const ann = await first.register();
  const atOnce = async (original: Browser, route: string, query = {}): Promise<Browser[]> => {
    const tabs = Array.from({ length: PARALLEL_LOGINS }, () => original.copy());
    const replies = await Promise.all(tabs.map((tab, at) => (at % 2 === 0 ? first : second).send(tab, route, query)));
    // A framework may fail a request whose session another one has replaced.
    const served = tabs.filter((_, at) => (replies[at]?.status ?? 500) < 400);
    assert.ok(served.length > 0, 'all parallel logins failed');
    await site.assertIn(served, ann, 'a parallel login was logged out');
    return served;
  };
  const guest = new Browser();
  await first.call(guest, 'keep/guest');
  const [phone = guest] = await atOnce(guest, `login/${ann.name}`, { password: PASSWORD, ...remembered });
  const restarted = site.restarted(phone);
  if (restarted === undefined) return;
  const keys = await site.keys(ann);
  assert.equal((await atOnce(restarted, '')).length, PARALLEL_LOGINS, 'a remembered login failed');
  assert.deepEqual(await site.keys(ann), keys, 'remembered logins changed the records');
}

export async function twoFactors(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const ann = await first.register();
  const browser = new Browser();
  await first.call(browser, `first-factor/${ann.name}`);
  assert.equal(await second.user(browser), null, 'one factor logged in');
  await second.call(browser, 'second-factor');
  await site.assertIn(browser, ann, 'a login with two factors failed');
  assert.equal((await site.keys(ann)).length, 1);
  await site.deleteUser(ann);
  await site.assertOut(browser, 'a login with two factors outlived its deletion');
}

export async function deviceLimit(site: Site): Promise<void> {
  const app = await site.limited();
  const ann = await app.register();
  const laptop = await app.addDevice(ann, remembered);
  const abandoned = await app.addDevice(ann, remembered);
  // Nodes record accesses in batches.
  await until(
    "the laptop's use is recorded",
    async () => {
      const devices = await app.list(laptop);
      const [own, other] = [true, false].map((wanted) => devices.find(({ isCurrent }) => isCurrent === wanted));
      return (own?.lastUsedMs ?? 0) > (other?.lastUsedMs ?? 0);
    },
    60_000,
    250,
  );
  const phone = await app.addDevice(ann);
  const users = (...browsers: Browser[]) => Promise.all(browsers.map((browser) => app.user(browser)));
  assert.deepEqual(await users(laptop, phone), [ann.name, ann.name], 'a device in use was evicted');
  assert.deepEqual(
    await users(site.restarted(abandoned) ?? abandoned, abandoned),
    [null, null],
    'three devices stay in',
  );

  const racing = await Promise.all(Array.from({ length: 6 }, () => app.logIn(ann, remembered)));
  // A login counts from its first return, which may itself be admitted.
  await users(...racing);
  assert.equal(
    (await users(laptop, phone, ...racing)).filter(Boolean).length,
    DEVICES_MAX,
    'devices after racing logins',
  );
}

/** The server's own tests show that a record expires on time. */
export async function lifetime(site: Site): Promise<void> {
  const app = await site.limited();
  const ann = await app.register();
  const phone = await app.logIn(ann, remembered);
  const onlyKey = async () => (await site.keys(ann, app.instance.settings.PREFIX))[0] ?? assert.fail('no record');
  const endMs = Number(await site.redis.call('PEXPIRETIME', await onlyKey()));
  assert.ok(Math.abs(endMs - Date.now() - MAX_AGE_S * 1_000) < 120_000, `the login ends in ${endMs - Date.now()} ms`);
  for (const route of ['', 'again', 'renew', 'others']) {
    await app.call(phone, route);
    assert.equal(await site.redis.call('PEXPIRETIME', await onlyKey()), endMs, `/${route} moved the login's end`);
  }
  const key = await onlyKey();
  await site.redis.pexpire(key, 1);
  await until('the record expires', async () => (await site.redis.exists(key)) === 0);
  for (const browser of [site.restarted(phone) ?? phone, phone])
    assert.equal(await app.user(browser), null, 'a login outlived its lifetime');
}

/** Both applications have a user with the same ID. */
export async function twoApplications(site: Site): Promise<void> {
  const [[shop], admin] = await Promise.all([site.pair(), site.limited()]);
  const ann = await shop.register();
  const customers = [await shop.logIn(ann), await shop.logIn(ann)];
  await admin.logIn(ann);
  const desk = await admin.logIn(ann);
  const [customer = desk] = customers;
  const [own, foreign] = [await admin.list(desk), await shop.list(customer)];
  assert.deepEqual([own.length, foreign.length], [2, 2], "an application lists another's devices");
  await admin.send(desk, `end/${foreign[0]?.id}`);
  await admin.call(desk, 'others');
  await site.assertIn(customers, ann, "an application evicted or ended another's device");
  await shop.call(customer, 'others');
  await shop.call(new Browser(), `end-all/${ann.id}`);
  assert.equal(await admin.user(desk), ann.name, "an application ended another's device");
}

/** The cases that concern only Laravel. */
import assert from 'node:assert/strict';
import { builtRelease } from '../../built-release.ts';
import { type Account, type App, PASSWORD, remembered, summaryOf } from '../app.ts';
import { Browser } from '../browser.ts';
import type { Case } from '../cases/index.ts';
import type { Settings } from '../framework.ts';
import { DEVICES_MAX, type Site } from '../site.ts';

const HOUR_S = 3_600;
const DAY_S = 86_400;
const asAdmin = { guard: 'admin' };
/** With `quiet`, the routes first take the current user out of the session, and fire no event, as laravel-impersonate does. */
const manners: readonly Record<string, string>[] = [{}, { quiet: '1' }];

/** A customer, and an administrator with the same ID. */
async function registerBoth(app: App): Promise<[Account, Account]> {
  const ann = await app.register();
  const admin = { ...ann, name: `admin-of-${ann.name}` };
  await app.call(new Browser(), `register/${admin.name}`, { ...asAdmin, id: ann.id });
  return [ann, admin];
}

async function usersAt(app: App, browser: Browser): Promise<unknown[]> {
  return [await app.user(browser), JSON.parse((await app.call(browser, '', asAdmin)).body).user];
}

const adminKeys = (site: Site, app: App, admin: Account): Promise<string[]> =>
  site.keys(admin, `${app.instance.settings.PREFIX}admin:`);

async function impersonate(app: App, admin: Account, ann: Account, query: Record<string, string>): Promise<Browser> {
  const desk = await app.logIn(admin, asAdmin);
  await app.call(desk, `become/${ann.name}`, query);
  assert.equal(await app.user(desk), ann.name, 'the impersonation failed');
  return desk;
}

async function acrossGuards(site: Site): Promise<void> {
  const app = await site.limited();
  const customerKeys = (ann: Account) => site.keys(ann, app.instance.settings.PREFIX);
  for (const manner of manners) {
    const [ann, admin] = await registerBoth(app);
    const devices: Browser[] = [];
    while (devices.length < DEVICES_MAX) devices.push(await app.addDevice(ann));
    const desk = await impersonate(app, admin, ann, { ...manner, ...remembered });
    for (const device of devices) assert.equal(await app.user(device), ann.name, 'an impersonation evicted a device');
    assert.deepEqual(
      [...desk.cookies.keys()].filter((name) => /^(remember|holdfast)_/.test(name)),
      [],
    );

    const keys = await adminKeys(site, app, admin);
    await app.call(desk, 'leave', manner);
    assert.deepEqual(await usersAt(app, desk), [null, admin.name], 'the administrator could not return');
    assert.deepEqual(await adminKeys(site, app, admin), keys, "the return did not keep the administrator's record");
    assert.equal((await customerKeys(ann)).length, DEVICES_MAX, 'the return left the impersonation listed');

    await app.call(desk, `become/${ann.name}`, manner);
    await site.redis.del(keys);
    await app.send(desk, 'leave', manner);
    assert.deepEqual(await usersAt(app, desk), [null, null], 'an impersonation outlived its administrator');
    assert.deepEqual(await adminKeys(site, app, admin), [], 'a deleted administrator got a new record');
    assert.equal((await customerKeys(ann)).length, DEVICES_MAX, 'a refused impersonation stayed listed');
  }
}

async function returnAfterDeletion(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  for (const manner of manners) {
    const [ann, admin] = await registerBoth(first);
    const desk = await impersonate(second, admin, ann, manner);
    const keys = await adminKeys(site, first, admin);
    await site.servers.gates.hold(
      (gate) => first.send(desk, 'leave', { ...manner, gate }),
      () => site.redis.del(keys),
    );
    assert.deepEqual(await usersAt(second, desk), [null, null], 'a running return outlived a deletion');
  }
}

async function independentGuards(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const logIns = [
    (ann: Account, desk: Browser) => second.logIn(ann, {}, desk),
    (ann: Account, desk: Browser) => second.call(desk, `sso/${ann.name}`),
    (ann: Account, desk: Browser) => second.call(desk, `sign-up/${ann.name}`),
  ];
  for (const logIn of logIns) {
    const [ann, admin] = await registerBoth(first);
    const desk = await first.logIn(admin, asAdmin);
    await logIn(ann, desk);
    await site.redis.del(await adminKeys(site, first, admin));
    assert.deepEqual(await usersAt(first, desk), [ann.name, null], 'a login with proof ended with another guard');
  }
}

async function guardsBesidePreviousRelease(site: Site): Promise<void> {
  const [current] = await site.pair();
  await using old = await (await site.withPackageOf(await builtRelease()))(() => ({}));
  await old.listening();
  for (const manner of manners) {
    for (const [begins, ends] of [
      [current, old],
      [old, current],
    ] as const) {
      const [ann, admin] = await registerBoth(current);
      const desk = await impersonate(begins, admin, ann, manner);
      for (const app of [old, current, old]) assert.equal(await app.user(desk), ann.name, 'it was logged out');
      await ends.call(desk, 'leave', manner);
      for (const app of [old, current]) assert.deepEqual(await usersAt(app, desk), [null, admin.name]);
    }
  }
}

/** A page of Livewire or Sanctum goes on sending the CSRF token that it was loaded with. */
async function postAfterPasswordChange(site: Site): Promise<void> {
  const [app] = await site.pair();
  const ann = await app.register();
  const [laptop, phone] = [await app.addDevice(ann), await app.addDevice(ann)];
  const _token = /name="_token" value="(\w+)"/.exec((await app.call(laptop, 'devices')).body)?.[1] ?? assert.fail();
  const post = (form: Record<string, string>) => laptop.fetch(`${app.origin}/profile`, form);
  assert.equal((await post({ _token: 'wrong' })).status, 419);
  for (const form of [{ _token, password: 'another-secret' }, { _token }]) {
    const reply = await post(form);
    assert.equal(reply.status, 200, summaryOf(reply));
  }
  await site.assertOut(phone, 'a device outlived a password change');
}

async function passwordChangeByToken(site: Site): Promise<void> {
  const [app] = await site.pair();
  const ann = await app.register();
  const laptop = await app.addDevice(ann);
  const client = new Browser({ authorization: `Bearer ${ann.name}` });
  await app.call(client, 'api/profile');
  await site.assertIn(laptop, ann, 'a change of the profile ended a device');
  await app.call(client, 'api/profile', { password: 'another-secret' });
  await site.assertOut(laptop, 'a device outlived a password change by a token');
}

async function longerSessions(site: Site): Promise<void> {
  const [app] = await site.pair();
  const ann = await app.register();
  const browsers = [await app.addDevice(ann), await app.addDevice(ann, remembered)];
  const daysLeft = async (): Promise<number[]> =>
    Promise.all((await site.keys(ann)).map(async (key) => Math.round((await site.redis.ttl(key)) / DAY_S)));
  const [, ofRemembered] = await daysLeft();
  for (const browser of browsers) await app.call(browser, '', { days: '3' });
  assert.deepEqual(await daysLeft(), [3, ofRemembered], 'each record must last at least as long as its session');
}

async function destroyedSession(site: Site): Promise<void> {
  const [app] = await site.pair();
  const ann = await app.register();
  const [laptop, phone] = [await app.addDevice(ann), await app.addDevice(ann, remembered)];
  const [, phones] = await site.keys(ann);
  for (const browser of [laptop, phone]) await app.call(browser, 'invalidate');
  assert.deepEqual(await site.keys(ann), [phones], 'only a remembered device outlives its session');
  await site.assertIn(phone, ann, 'a remembered device ended with its session');
}

/** `Auth::logout()` revokes every "remember me" cookie, so the other devices last only as long as their sessions. */
async function logoutOfRememberedUser(site: Site): Promise<void> {
  const [app] = await site.pair();
  const ann = await app.register();
  const [laptop, phone] = [await app.addDevice(ann, remembered), await app.addDevice(ann, remembered)];
  await app.call(laptop, 'logout');
  await site.assertIn(phone, ann, "a logout ended another device's session");
  const [key = ''] = await site.keys(ann);
  assert.equal(Math.round((await site.redis.ttl(key)) / HOUR_S), 2, 'a record outlasts its last working cookie');
  assert.equal(await app.user(site.restarted(phone) ?? assert.fail()), null);
}

async function firstScreen(site: Site): Promise<void> {
  await using app = await site.spawn(() => ({ FIRST_SCREEN: '1' }) as Partial<Settings>);
  await assertFinalLogouts(site, await app.listening());
}

/** The settings name phpredis, as those of a new project do. */
async function onlyPredis(site: Site): Promise<void> {
  await using app = await site.spawn(() => ({ FIRST_SCREEN: 'without phpredis' }) as Partial<Settings>);
  await assertFinalLogouts(site, await app.listening());
}

async function assertFinalLogouts(site: Site, app: App): Promise<void> {
  const ann = await app.register();
  const [laptop, phone] = [await app.addDevice(ann), await app.addDevice(ann, remembered)];
  assert.equal(await app.user(phone.copy('laravel_session')), ann.name, '"remember me" failed');
  const { cluster } = site.servers.store;
  const listed = await cluster.run('list', '--user', ann.id);
  assert.equal(listed.split(`${site.prefix}login:`).length - 1, 2, listed);
  await site.deleteByCommand(ann.id);
  for (const browser of [phone.copy('laravel_session'), phone, laptop]) assert.equal(await app.user(browser), null);
}

async function confirmationOnPage(site: Site): Promise<void> {
  const [app] = await site.pair();
  const ann = await app.register();
  const [laptop, phone] = [await app.addDevice(ann), await app.addDevice(ann)];
  const page = async () => (await app.call(laptop, 'devices')).body;
  const post = async (path: string, form: Record<string, string> = {}) => {
    const _token = /name="_token" value="(\w+)"/.exec(await page())?.[1] ?? assert.fail();
    return laptop.fetch(`${app.origin}/${path}`, { _token, ...form });
  };
  await app.call(laptop, 'age');
  await post('devices/confirm', { password: 'wrong' });
  assert.match(await page(), /role="alert">The password is incorrect/);
  await post('devices');
  await site.assertIn(phone, ann, 'a wrong password ended a device');
  await post('devices/confirm', { password: PASSWORD });
  await post('devices');
  await site.assertOut(phone, 'the right password ended no device');

  const tablet = await app.addDevice(ann);
  await app.call(laptop, `drop-password/${ann.name}`);
  await app.call(laptop, 'age');
  assert.doesNotMatch(await page(), /type="password"/, 'the page asks for a password that the user does not have');
  assert.equal((await post('devices/confirm')).location, `${app.origin}/auth/redirect`);
  await app.call(laptop, `sso/${ann.name}`);
  await post('devices');
  await site.assertOut(tablet, 'single sign-on confirmed nothing');
}

/** The worker keeps its sessions in files, so that only the package uses the connection. */
async function longRunningWorker(site: Site): Promise<void> {
  for (const WORKER of ['url', 'connection']) {
    await using worker = await site.spawn(() => ({ WORKER }) as Partial<Settings>);
    const ann = await (await worker.listening()).register();
    const laptop = await worker.addDevice(ann);
    {
      using watch = site.servers.tap.watch(([name]) => name === 'AUTH');
      for (let count = 0; count < 5; count += 1) assert.equal(await worker.user(laptop), ann.name);
      assert.equal(watch.commands.length, 0, 'the worker opened a connection for a request');
    }
    await site.servers.restartProxies(false, async () => {
      assert.equal((await worker.send(laptop, '')).status, 500, 'a request succeeded without a proxy');
    });
    assert.equal(await worker.user(laptop), ann.name, 'the worker did not recover');
    await site.servers.restartProxies(false, async () => {});
    await worker.call(new Browser(), `login/${ann.name}`, { password: PASSWORD });
    await site.servers.restartProxies(false, async () => {});
    await worker.call(new Browser(), `reset/${ann.name}`);
    assert.deepEqual(await site.keys(ann), [], 'a login outlived a reset');
  }
}

/** The cases for a package that has a URL of its own. */
export const laravelUrlCases: Readonly<Record<string, Case>> = {
  'first-screen': { run: firstScreen },
  'only-predis': { run: onlyPredis },
};

export const laravelCases: Readonly<Record<string, Case>> = {
  guards: { run: acrossGuards },
  'guards-return': { run: returnAfterDeletion },
  'guards-independent': { run: independentGuards },
  'guards-previous-release': { run: guardsBesidePreviousRelease, isSlow: true },
  'open-page': { run: postAfterPasswordChange },
  'token-password': { run: passwordChangeByToken },
  'longer-sessions': { run: longerSessions },
  'destroyed-session': { run: destroyedSession },
  'remembered-logout': { run: logoutOfRememberedUser },
  'page-confirmation': { run: confirmationOnPage },
  worker: { run: longRunningWorker, isSlow: true, isAlone: true, needs: 'tap' },
};

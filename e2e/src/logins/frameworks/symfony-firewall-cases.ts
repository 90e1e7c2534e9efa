/** The cases of several firewalls in one browser. `admin` has users of its own, and `forum` and `shared` have those of `main`. */
import assert from 'node:assert/strict';
import { builtRelease } from '../../built-release.ts';
import { type Account, type App, PASSWORD } from '../app.ts';
import { Browser } from '../browser.ts';
import type { Site } from '../site.ts';

async function logInAsAdmin(app: App, { name }: Account, browser = new Browser()): Promise<Browser> {
  await app.call(browser, 'admin/login', { _username: name, _password: PASSWORD });
  return browser;
}

async function userIn(app: App, firewall: string, browser: Browser): Promise<string | null> {
  return JSON.parse((await app.call(browser, `${firewall}/page`)).body).user;
}

/** The first letters of the IDs of the account's records, which tell their kind. */
export async function lettersOf(site: Site, account: Account, prefix = site.prefix): Promise<string> {
  return (await site.keys(account, prefix)).map((key) => key.at(-32)).join('');
}

const adminKeys = (site: Site, admin: Account): Promise<string[]> => site.keys(admin, `${site.prefix}admin:`);

export async function impersonation(site: Site): Promise<void> {
  const [[first, second], limited] = await Promise.all([site.pair(), site.limited()]);
  for (const [route, query] of [['become'], ['write-token'], ['write-token', { quietly: '1' }]] as const) {
    for (const hasSameId of [false, true]) {
      const admin = await first.register('admin');
      const ann = hasSameId ? admin : await first.register();
      const what = `an impersonation by /${route}${query ? ' with a quiet logout' : ''}`;
      const desk = await logInAsAdmin(first, admin);
      await second.call(desk, `admin/${route}/${ann.name}`, query);
      assert.equal(await userIn(first, 'admin', desk), query ? null : admin.name, `the administrator after ${what}`);
      await site.assertIn(desk, ann, `${what} failed`);
      assert.equal(await lettersOf(site, ann), 'i', `${what} is a device`);
      assert.ok(!desk.cookies.has('REMEMBERME'), `${what} is remembered`);
      await site.redis.del(await adminKeys(site, admin));
      await site.assertOut(desk, `${what} outlived its administrator`);
      assert.equal(await lettersOf(site, ann), '', `${what} stayed listed after its refusal`);
      assert.equal(await userIn(first, 'admin', desk), null, `the administrator of ${what} is still logged in`);
    }
  }

  for (const isQuiet of [true, false]) {
    const [admin, ann] = [await first.register('admin'), await first.register()];
    const desk = await logInAsAdmin(first, admin);
    await first.call(desk, `admin/write-token/${ann.name}`, isQuiet ? { quietly: '1' } : {});
    await site.deleteUser(ann);
    assert.equal(await second.user(desk), null, 'an impersonation outlived its target');
    assert.equal(await userIn(first, 'admin', desk), isQuiet ? null : admin.name);
    assert.equal((await adminKeys(site, admin)).length, isQuiet ? 0 : 1, "the administrator's record and login differ");
  }

  const [admin, ann] = [await first.register('admin'), await first.register()];
  const desk = await logInAsAdmin(first, admin);
  const keys = await adminKeys(site, admin);
  const leave = { firewall: 'admin' };
  await first.call(desk, `admin/write-token/${ann.name}`, { quietly: '1' });
  await second.call(desk, `become/${admin.name}`, leave);
  assert.equal(await userIn(first, 'admin', desk), admin.name, 'the administrator could not return');
  assert.deepEqual(await adminKeys(site, admin), keys, 'the return did not keep its record');
  await site.servers.gates.hold(
    (gate) => first.send(desk, `become/${admin.name}`, { ...leave, gate }),
    () => site.deleteUser(admin),
  );
  assert.equal(await userIn(second, 'admin', desk), null, 'a running return outlived the deletion');
  assert.deepEqual(await adminKeys(site, admin), [], 'a return created a record');

  const devices = [await limited.addDevice(ann), await limited.addDevice(ann)];
  const till = await logInAsAdmin(limited, admin);
  await limited.call(till, `admin/become/${ann.name}`);
  for (const browser of [till, ...devices])
    assert.equal(await limited.user(browser), ann.name, 'an impersonation evicted a device');
}

export async function independentLogins(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const [admin, ann] = [await first.register('admin'), await first.register()];
  for (const deleted of [admin, ann]) {
    const desk = await second.logIn(ann, {}, await logInAsAdmin(first, admin));
    await site.deleteUser(deleted);
    const users = [await userIn(first, 'admin', desk), await second.user(desk)];
    assert.deepEqual(users, deleted === ann ? [admin.name, null] : [null, ann.name], 'two passwords in two firewalls');
  }

  const desk = await logInAsAdmin(first, admin);
  await first.call(desk, `admin/become/${ann.name}`);
  await second.logIn(ann, {}, desk);
  await site.deleteUser(admin);
  await site.assertIn(desk, ann, 'a password did not make an impersonation independent');
  assert.equal(await lettersOf(site, ann), 'd');

  await first.call(desk, `become/${ann.name}`, { firewall: 'forum' });
  assert.equal(await userIn(second, 'forum', desk), ann.name);
  assert.equal(await lettersOf(site, ann, `${site.prefix}forum:`), 'd', 'the same user impersonates herself');

  await first.call(desk, `become/${ann.name}`, { firewall: 'shared' });
  assert.equal(await userIn(second, 'shared', desk), ann.name);
  assert.equal(await lettersOf(site, ann), 'd', 'firewalls with one context must share their record');
  await site.deleteUser(ann);
  assert.equal(await userIn(second, 'shared', desk), null, 'a deletion missed a shared context');
}

/** The same user gets a record of her own in a second firewall, which must not outlive a deletion that it races with. */
export async function sameUser(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const ann = await first.register();
  const thief = await first.addDevice(ann);
  await site.servers.gates.hold(
    (gate) => first.send(thief, `become/${ann.name}`, { firewall: 'forum', gate }),
    () => site.deleteUser(ann),
  );
  assert.equal(await userIn(second, 'forum', thief), null, 'an ended login continued in another firewall');
  assert.equal(await lettersOf(site, ann, `${site.prefix}forum:`), '', 'an ended login left a fresh record');
}

/** `holdfast delete --user` takes `main` and `forum` for one person's, but not `admin`. */
export async function deletionByCommand(site: Site): Promise<void> {
  const [app] = await site.pair();
  const ann = await app.register();
  const [laptop, thief, desk] = [await app.addDevice(ann), new Browser(), await logInAsAdmin(app, ann)];
  await app.call(thief, 'forum/login', { _username: ann.name, _password: PASSWORD });
  const users = async () => [
    await app.user(laptop),
    await userIn(app, 'forum', thief),
    await userIn(app, 'admin', desk),
  ];
  await assert.rejects(site.deleteByCommand(ann.id), /has logins in 2 applications/);
  assert.deepEqual(await users(), [ann.name, ann.name, ann.name], 'a refused deletion ended a login');
  await site.deleteByCommand(ann.id, `${site.prefix}admin:`);
  assert.deepEqual(await users(), [ann.name, ann.name, null], "the administrator's deletion ended the user's login");
  await site.deleteByCommand(ann.id);
  assert.deepEqual(await users(), [null, null, null], 'the deletion missed a firewall');
}

export async function endings(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  for (const route of ['logout', 'forget', 'admin/forget']) {
    const [admin, ann] = [await first.register('admin'), await first.register()];
    const desk = await first.logIn(ann, {}, await logInAsAdmin(first, admin));
    await second.call(desk, route);
    const left = [await adminKeys(site, admin), await site.keys(ann)];
    assert.deepEqual(left, [[], []], `/${route} destroyed the session, but left a record`);
  }
  for (const route of ['admin/logout', 'logout']) {
    const [admin, ann] = [await first.register('admin'), await first.register()];
    const desk = await logInAsAdmin(first, admin);
    await first.call(desk, `admin/become/${ann.name}`);
    const copy = desk.copy();
    await second.call(desk, route);
    await site.assertOut([copy, desk], `an impersonation outlived /${route}`);
    assert.deepEqual(await adminKeys(site, admin), [], `/${route} left the administrator's record`);
  }
}

/** `forum` reaches the provider of `main` through a chain. */
export async function devicesOfOneKind(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const idsOf = async (browser: Browser) => (await first.list(browser)).map(({ id }) => id);
  const endings: Record<string, (ann: Account, thiefsId: string) => string> = {
    'ending it': (_, thiefsId) => `end/${thiefsId}`,
    'ending the others': () => 'others',
    'a password change': () => 'password/another-secret',
    'ending all': (ann) => `end-all/${ann.id}`,
  };
  for (const [how, routeOf] of Object.entries(endings)) {
    const ann = await first.register();
    const [laptop, thief] = [await first.addDevice(ann), new Browser()];
    await logInAsAdmin(first, ann);
    const [own] = await idsOf(laptop);
    await first.call(thief, 'forum/login', { _username: ann.name, _password: PASSWORD });
    const listed = (await idsOf(laptop)).filter((id) => id !== own);
    assert.equal(listed.length, 1, 'the list must have the login in `forum`, and not that of another kind of user');
    assert.equal((await first.listOf(ann)).length, 2, "another user's list omits a firewall");
    await second.call(laptop, routeOf(ann, listed[0] ?? ''));
    assert.equal(await lettersOf(site, ann, `${site.prefix}forum:`), '', `a record in \`forum\` outlived ${how}`);
    assert.equal(await userIn(first, 'forum', thief), null, `a login in \`forum\` outlived ${how}`);
    assert.equal((await adminKeys(site, ann)).length, 1, `${how} reached another kind of user`);
    assert.equal(await first.user(laptop), how === 'ending all' ? null : ann.name, `this device after ${how}`);
  }

  const ann = await first.register();
  const laptop = await first.addDevice(ann);
  await first.call(laptop, `become/${ann.name}`, { firewall: 'forum' });
  const copy = laptop.copy();
  await second.call(laptop, 'others');
  const users = [await userIn(first, 'forum', laptop), await userIn(first, 'forum', copy)];
  assert.deepEqual(users, [ann.name, null], 'this browser, and only this one, must stay logged in to `forum`');

  await second.call(new Browser(), `partners/remove/${ann.name}`);
  await site.assertOut(laptop, 'a firewall with other users could not end her logins');
}

/** A request whose login in `main` ends while it runs is logged out of `forum` too. */
export async function refusedEnding(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  for (const route of ['others', `end/d${'0'.repeat(31)}`]) {
    const ann = await first.register();
    const laptop = await first.addDevice(ann);
    await first.call(laptop, `become/${ann.name}`, { firewall: 'forum' });
    assert.equal(await lettersOf(site, ann, `${site.prefix}forum:`), 'd');
    await site.hold(laptop, route, async () => site.redis.del(await site.keys(ann)));
    assert.equal(await lettersOf(site, ann, `${site.prefix}forum:`), '', `/${route} left a record in \`forum\``);
    assert.equal(await userIn(second, 'forum', laptop), null);
  }
}

/** The cart stands for the administrator's ID. The logout of `admin` does not invalidate the session. */
export async function abandonedImpersonation(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const [admin, ann, bob] = [await first.register('admin'), await first.register(), await first.register('bob')];
  const cartAfter = async (desk: Browser, end: (desk: Browser) => Promise<unknown>): Promise<unknown> => {
    await first.call(desk, 'keep/way-back');
    await end(desk);
    return (await first.page(desk)).cart;
  };
  const fromAdmin = async (): Promise<Browser> => {
    const desk = await logInAsAdmin(first, admin);
    await first.call(desk, `admin/become/${ann.name}`);
    return desk;
  };
  const logOutOfAdmin = (desk: Browser) => second.call(desk, 'admin/logout');
  assert.equal(await cartAfter(await fromAdmin(), logOutOfAdmin), null, "the administrator's logout");
  const replaced = await fromAdmin();
  assert.equal(await cartAfter(replaced, (desk) => second.logIn(bob, {}, desk)), null, 'a login with a password');
  const users = [await userIn(first, 'admin', replaced), await first.user(replaced)];
  assert.deepEqual(users, [admin.name, bob.name], 'emptying the session lost a login');

  const intoAdmin = await first.addDevice(ann);
  await first.call(intoAdmin, `become/${admin.name}`, { firewall: 'admin' });
  assert.equal(await cartAfter(intoAdmin, logOutOfAdmin), null, "the impersonation's logout");
  assert.equal(await cartAfter(await logInAsAdmin(first, admin), logOutOfAdmin), 'way-back', 'an ordinary logout');
}

export async function besidePreviousRelease(site: Site): Promise<void> {
  const [first] = await site.pair();
  await using old = await (await site.withPackageOf(await builtRelease()))(() => ({}));
  await old.listening();
  for (const app of [old, first]) {
    const [admin, ann] = [await first.register('admin'), await first.register()];
    const desk = await logInAsAdmin(app, admin);
    await app.call(desk, `admin/become/${ann.name}`);
    for (const other of [old, first, old, first]) {
      await other.call(desk, 'keep/book');
      const users = [await userIn(other, 'admin', desk), await other.user(desk)];
      assert.deepEqual(users, [admin.name, ann.name], 'an instance logged a firewall out');
    }
    if (app === old) continue;
    await site.deleteUser(admin);
    assert.equal(await userIn(old, 'admin', desk), null);
    await site.assertOut(desk, 'an impersonation outlived its administrator, whom the previous release had refused');
  }

  const bob = await first.register('bob');
  const phone = await first.logIn(bob, { 'first-factor': '1' });
  assert.equal(await old.user(phone), bob.name, 'the previous release refused a login that awaits its second factor');
}

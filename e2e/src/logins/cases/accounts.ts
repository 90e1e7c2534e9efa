/** Who a login belongs to: changes of the user in one browser, tenants, and accounts that change. */
import assert from 'node:assert/strict';
import { type Account, type App, PASSWORD, remembered } from '../app.ts';
import { Browser } from '../browser.ts';
import { DEVICES_MAX, type Site } from '../site.ts';

type LogIn = (app: App, account: Account, browser: Browser) => Promise<unknown>;

const authenticatedLogins: Readonly<Record<string, LogIn>> = {
  'a password': (app, account, browser) => app.logIn(account, {}, browser),
  'single sign-on': (app, { name }, browser) => app.call(browser, `sso/${name}`),
};

/** The first letters of the IDs of the account's records, which tell their kind. */
async function lettersOf(site: Site, account: Account): Promise<string> {
  return (await site.keys(account)).map((key) => key.at(-32)).join('');
}

export async function authenticatedChanges(site: Site): Promise<void> {
  const [[first, second], limited] = await Promise.all([site.pair(), site.limited()]);
  for (const [proof, logIn] of Object.entries(authenticatedLogins)) {
    const [ann, bob] = [await first.register(), await first.register('bob')];
    const browser = await first.addDevice(ann, remembered);
    const anns = browser.copy();
    await logIn(second, bob, browser);
    await site.assertIn(browser, bob, `a login with ${proof} over another user's failed`);
    const letters = [await lettersOf(site, ann), await lettersOf(site, bob)];
    assert.deepEqual(letters, ['', 'd'], `a login with ${proof} must end the other user's, and be a device`);
    await site.assertOut(anns, `the other user's cookies outlived a login with ${proof}`);
    await site.deleteUser(ann);
    await site.assertIn(browser, bob, `a login with ${proof} ended with the previous user`);

    const keys = await site.keys(bob);
    await second.call(browser, 'age');
    await logIn(second, bob, browser);
    assert.deepEqual(await site.keys(bob), keys, `a repeated login with ${proof} did not keep its record`);
    assert.ok((await second.send(browser, 'others')).status < 400, `a repeated login with ${proof} confirmed nothing`);
  }

  const [admin, ann, bob] = [await first.register('admin'), await first.register(), await first.register('bob')];
  const desk = await first.addDevice(admin);
  await second.call(desk, `impersonate/${ann.name}`, { password: PASSWORD });
  await site.assertIn(desk, ann, 'an impersonation with a password field failed');
  await site.deleteUser(admin);
  await site.assertOut(desk, 'an impersonation with a password field outlived its administrator');

  const till = await first.addDevice(admin);
  await second.call(till, `impersonate/${ann.name}`);
  await second.logIn(bob, {}, till);
  const letters = await Promise.all([admin, ann, bob].map((account) => lettersOf(site, account)));
  assert.deepEqual(letters, ['', '', 'd'], 'a login with a password must end an impersonation and its administrator');

  const browsers: Browser[] = [];
  for (let count = 0; count <= DEVICES_MAX; count += 1)
    browsers.push(await limited.addDevice(ann, {}, await limited.addDevice(await first.register('guest'))));
  const users = await Promise.all(browsers.map((browser) => limited.user(browser)));
  assert.equal(users.filter(Boolean).length, DEVICES_MAX, "logins over guests' accounts escape the limit");
}

/** Two tenants of one application share its prefix, and both have a user with the same ID. */
export async function tenants(site: Site): Promise<void> {
  const prefix = site.prefix.replace(':', 't:');
  const start = async (TENANT: string): Promise<App> =>
    (await site.spawn(() => ({ TENANT, PREFIX: prefix, LIMIT: `${DEVICES_MAX}` }))).listening();
  const [old, ...started] = await Promise.all([site.withoutPackage(), start('north'), start('south')]);
  await using north = started[0];
  await using south = started[1];
  const ann = await old.register();
  const [northsOld, southsOld] = [await old.logIn(ann), await old.logIn(ann)];

  await site.redis.set(`${prefix}transition`, '1');
  assert.notEqual((await north.transition([ann])).code, 0, "a tenant's transition ran after the whole site's");
  await site.redis.del(`${prefix}transition`);
  for (const app of [north, south]) {
    const { code, stdout, stderr } = await app.transition([ann]);
    assert.equal(code, 0, `a tenant's transition failed: ${stdout}${stderr}`);
  }
  assert.notEqual((await north.transition([ann])).code, 0, "a tenant's transition ran twice");
  assert.deepEqual([await north.user(northsOld), await south.user(southsOld)], [ann.name, ann.name]);

  const norths = [await north.addDevice(ann), await north.addDevice(ann), await north.addDevice(ann)];
  const souths = await south.addDevice(ann, remembered);
  const devicesOf = async (app: App) => (await app.listOf(ann)).filter(({ id }) => id.startsWith('d'));
  const counts = [(await devicesOf(north)).length, (await devicesOf(south)).length];
  assert.deepEqual(counts, [DEVICES_MAX, 1], 'each tenant must have its own devices and limit');
  const [foreign] = await devicesOf(south);
  const own = norths.at(-1) ?? assert.fail();
  await north.send(own, `end/${foreign?.id}`);
  await north.call(own, 'others');
  await north.call(new Browser(), `end-all/${ann.id}`);
  assert.deepEqual(
    [await north.user(own), await north.user(northsOld)],
    [null, null],
    'a tenant could not end its own',
  );
  assert.deepEqual([await south.user(souths), await south.user(southsOld)], [ann.name, ann.name], "it ended another's");
  await site.deleteUser({ ...ann, id: `south:${ann.id}` });
  assert.deepEqual([await south.user(souths), await south.user(southsOld)], [null, null], 'a deletion missed the name');
}

export async function endedAccounts(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const bob = await first.register('bob');
  const bobs = await first.addDevice(bob);
  for (const route of ['reset', 'remove']) {
    const ann = await first.register();
    const browsers = [await first.addDevice(ann, remembered), await second.logIn(ann)];
    await second.call(new Browser(), `${route}/${ann.name}`);
    assert.deepEqual(await site.keys(ann), [], `/${route} left a device behind`);
    await site.assertOut(browsers, `a login outlived /${route}`);
  }
  await site.assertIn(bobs, bob, 'Bob was logged out');
}

export async function anotherUsersDevices(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const [ann, bob] = [await first.register(), await first.register('bob')];
  const laptop = await first.addDevice(ann);
  await first.addDevice(ann, remembered);
  await first.addDevice(bob);
  const own = await first.list(laptop);
  assert.equal(own.length, 2);
  assert.deepEqual(
    (await second.listOf(ann)).map(({ id, isCurrent }) => [id, isCurrent]),
    own.map(({ id }) => [id, false]),
  );
}

/** The cases that concern Rails alone. Those that need no server are in the gem's own tests. */
import assert from 'node:assert/strict';
import { WebSocket } from 'ws';
import { builtRelease } from '../../built-release.ts';
import { type Account, type App, PASSWORD } from '../app.ts';
import { Browser, type Reply } from '../browser.ts';
import { userOfOutdated } from '../cases/impersonations.ts';
import { DevicesPage } from '../devices-page.ts';
import { DEVICES_MAX, type Site } from '../site.ts';

/** Resolves to Action Cable's first message, which names the user, or to the status of a failed handshake. */
export function openCable({ cookies }: Browser, origin: string): Promise<Reply> {
  const cookie = [...cookies].map((pair) => pair.join('=')).join('; ');
  const socket = new WebSocket(`${origin}/cable`, 'actioncable-v1-json', { origin, headers: { cookie } });
  return new Promise<Reply>((resolve, reject) => {
    socket.on('error', reject);
    socket.on('unexpected-response', (_, { statusCode = 0 }) => resolve({ status: statusCode, body: '', cookies: [] }));
    socket.on('message', (data) => {
      const { type, user = null } = JSON.parse(`${data}`);
      if (type !== 'ping') resolve({ status: 200, body: JSON.stringify({ user }), cookies: [] });
    });
  }).finally(() => socket.terminate());
}

/** An administrator of the scope `admin`, who has the same ID as this user. */
async function adminLike(app: App, { id, name }: Account): Promise<Account> {
  await app.call(new Browser(), `admin-register/admin-${name}`, { id });
  return { id, name: `admin-${name}` };
}

async function logInAdmin(app: App, { name }: Account, browser = new Browser()): Promise<Browser> {
  await app.call(browser, `admin-login/${name}`, { password: PASSWORD });
  return browser;
}

async function usersOf(app: App, browser: Browser): Promise<(string | null)[]> {
  return [JSON.parse((await app.call(browser, 'admin-show')).body).admin, await app.user(browser)];
}

const adminPrefix = (app: App): string => `${app.instance.settings.PREFIX}admin-`;

/** It spares the logins of the user with the same ID. */
function deleteAdmin(site: Site, app: App, { id }: Account): Promise<unknown> {
  return site.redis.call('SESSION.DELUSER', id, 'PREFIX', adminPrefix(app));
}

export async function deletionByCommand(site: Site): Promise<void> {
  const app = await site.limited();
  const ann = await app.register();
  const admin = await adminLike(app, ann);
  const [laptop, desk] = [await app.addDevice(ann), await logInAdmin(app, admin)];
  const users = async () => [await app.user(laptop), (await usersOf(app, desk))[0]];
  const { PREFIX } = app.instance.settings;
  await assert.rejects(site.deleteByCommand(ann.id, PREFIX), /has logins in 2 applications/);
  assert.deepEqual(await users(), [ann.name, admin.name], 'a refused deletion ended a login');
  await site.deleteByCommand(ann.id, `${PREFIX}login:`);
  assert.deepEqual(await users(), [null, admin.name], "the user's deletion ended the administrator's login");
}

export async function impersonationAcrossScopes(site: Site): Promise<void> {
  const app = await site.limited();
  const ann = await app.register();
  const admin = await adminLike(app, ann);
  const devices = [await app.addDevice(ann), await app.addDevice(ann)];
  for (const route of ['start', 'masquerade']) {
    const desk = await logInAdmin(app, admin);
    await app.call(desk, `${route}/${ann.name}`);
    assert.equal(await app.user(desk), ann.name, `/${route} failed`);
    await deleteAdmin(site, app, admin);
    assert.equal((await app.send(desk.copy(), 'masquerade')).status, 401, `a deleted administrator left /${route}`);
    assert.deepEqual(await usersOf(app, desk), [null, null], `/${route} outlived its administrator`);
  }
  for (const device of devices) assert.equal(await app.user(device), ann.name, 'an impersonation evicted a device');

  // Only the second route logs the administrator out of her own scope.
  for (const [route, remaining] of Object.entries({ start: admin.name, masquerade: null })) {
    const desk = await logInAdmin(app, admin);
    await app.call(desk, `${route}/${ann.name}`);
    await site.redis.call('SESSION.DELUSER', ann.id, 'PREFIX', `${app.instance.settings.PREFIX}login:`);
    assert.deepEqual(await usersOf(app, desk), [remaining, null], `/${route} outlived its target`);
    assert.equal(await deleteAdmin(site, app, admin), remaining ? 1 : 0, `the administrator's records after /${route}`);
  }

  const desk = await logInAdmin(app, admin);
  const keys = await site.keys(admin, adminPrefix(app));
  await app.call(desk, `masquerade/${ann.name}`);
  const during = desk.copy();
  await app.call(desk, 'masquerade');
  assert.deepEqual(await usersOf(app, desk), [admin.name, null], 'the administrator could not return');
  assert.deepEqual(
    await site.keys(admin, adminPrefix(app)),
    keys,
    "the return did not keep the administrator's record",
  );
  assert.equal(await userOfOutdated(app, during), null, 'the impersonation outlived the return');

  await app.call(desk, `masquerade/${ann.name}`);
  await site.servers.gates.hold(
    (gate) => app.send(desk, 'masquerade', { gate }),
    () => deleteAdmin(site, app, admin),
  );
  assert.deepEqual(await usersOf(app, desk), [null, null], "a running return outlived the administrator's deletion");
  assert.deepEqual(await site.keys(admin, adminPrefix(app)), [], 'a return created a record');
}

export async function passwordsInTwoScopes(site: Site): Promise<void> {
  const [app] = await site.pair();
  const ann = await app.register();
  const admin = await adminLike(app, ann);
  const adminFirst = await app.logIn(ann, {}, await logInAdmin(app, admin));
  const userFirst = await logInAdmin(app, admin, await app.logIn(ann));
  const signedOn = await logInAdmin(app, admin);
  await app.call(signedOn, `sso/${ann.name}`);
  const letters = (await site.keys(ann)).map((key) => key.at(-32));
  assert.deepEqual(letters, ['d', 'd', 'd'], 'each authenticated login must be a device');

  await site.redis.del((await site.keys(ann))[1] ?? '');
  assert.deepEqual(await usersOf(app, userFirst), [admin.name, null], 'an administrator depends on a user');
  await deleteAdmin(site, app, admin);
  for (const browser of [adminFirst, signedOn])
    assert.deepEqual(await usersOf(app, browser), [null, ann.name], 'a user depends on an administrator');
}

export async function scopesBesidePreviousRelease(site: Site): Promise<void> {
  const [app] = await site.pair();
  await using old = await (await site.withPackageOf(await builtRelease()))(() => ({}));
  const ann = await (await old.listening()).register();
  const admin = await adminLike(app, ann);
  const desk = await logInAdmin(app, admin);
  await app.call(desk, `start/${ann.name}`);
  for (const one of [old, app, old, app]) {
    assert.deepEqual(await usersOf(one, desk), [admin.name, ann.name], 'an impersonation was logged out');
    await one.call(desk, 'keep/book');
  }
  await deleteAdmin(site, app, admin);
  for (const one of [old, app])
    assert.deepEqual(await usersOf(one, desk.copy()), [null, null], 'an impersonation outlived its administrator');
}

/** The page of devices asks for the password, or sends a user of single sign-on through her provider. */
export async function confirmationOnPage(site: Site): Promise<void> {
  const [app] = await site.pair();
  // devise_token_auth gives each user with a password the provider `email`.
  for (const provider of [undefined, 'email', 'company']) {
    const ann = await app.register();
    const [laptop, phone] = [await app.addDevice(ann), await app.addDevice(ann)];
    if (provider !== undefined) await app.call(laptop, `link/${provider}`);
    await app.call(laptop, 'age');
    await using devices = await DevicesPage.open(app, laptop);
    const { page, endOthers } = devices;
    const press = (button: typeof endOthers) => Promise.all([page.waitForEvent('load'), button.click()]);
    const password = page.getByLabel(/password/);
    await press(endOthers);
    assert.equal(await page.getByRole('alert').count(), 0, 'the page shows an error too early');
    if (provider === 'company') {
      assert.equal(await password.count(), 0, 'the page asks a user of single sign-on for a password');
      await site.assertIn(phone, ann, 'a device ended without a confirmation');
      await press(page.getByRole('button', { name: /provider/ }));
    } else {
      await password.fill('mistyped');
      await press(endOthers);
      assert.match(await page.getByRole('alert').innerText(), /wrong/);
      await site.assertIn(phone, ann, 'a wrong password ended a device');
      await password.fill(PASSWORD);
    }
    await press(endOthers);
    await site.assertOut(phone, 'a confirmed user could not end a device');
  }
}

/** devise_token_auth calls `bypass_sign_in` for each request of a client that keeps no cookies. */
export async function bypassForTokens(site: Site): Promise<void> {
  const app = await site.limited();
  const ann = await app.register();
  const devices: Browser[] = [];
  while (devices.length < DEVICES_MAX) devices.push(await app.addDevice(ann));
  for (let count = 0; count < 20; count += 1) await app.call(new Browser(), `start/${ann.name}`);
  for (const device of devices) assert.equal(await app.user(device), ann.name, 'a token evicted a browser');
}

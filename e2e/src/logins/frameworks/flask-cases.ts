/** The cases that concern Flask alone. Those of its add-ons are in the package's own tests. */
import assert from 'node:assert/strict';
import { PASSWORD } from '../app.ts';
import { Browser } from '../browser.ts';
import { DevicesPage } from '../devices-page.ts';
import type { Site } from '../site.ts';

/** Applications log guests in with `login_user()`, as for a dashboard that another site embeds. */
export async function anonymousLogin(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const ann = await first.register();
  const laptop = await first.addDevice(ann);
  const copy = laptop.copy();
  for (const browser of [new Browser(), laptop]) {
    await second.call(browser, 'anonymous');
    await site.assertOut(browser, 'an anonymous login has a user');
  }
  assert.deepEqual(await site.keys(ann), [], 'the login that an anonymous one replaced left its record');
  await site.assertOut(copy, 'a login outlived its replacement');
  await site.assertIn(await second.logIn(ann, {}, laptop), ann, 'a login after an anonymous one failed');
}

/** Ten minutes after the login, the manual's page asks for the password, and then does what the user chose. */
export async function passwordForm(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const ann = await first.register();
  const [laptop, phone] = [await first.addDevice(ann), await first.addDevice(ann)];
  await first.call(laptop, 'age');
  await using devices = await DevicesPage.open(second, laptop);
  const { page } = devices;
  const confirm = async (password: string): Promise<void> => {
    await page.getByLabel('password').fill(password);
    await Promise.all([page.waitForEvent('load'), page.getByLabel('password').press('Enter')]);
  };
  await Promise.all([page.waitForEvent('load'), devices.endOthers.click()]);
  await confirm('a wrong one');
  assert.match(await page.getByRole('alert').innerText(), /wrong/);
  await site.assertIn(phone, ann, 'a wrong password ended a device');
  await confirm(PASSWORD);
  await site.assertOut(phone, 'the right password did not end the other device');
  assert.equal(await devices.rows('this device').count(), 1, 'the page did not return to the list');
}

/** A user without a password confirms her login at her provider. */
export async function singleSignOnForm(site: Site): Promise<void> {
  const [first] = await site.pair();
  const name = `ann-${crypto.randomUUID()}`;
  const [laptop, phone] = [new Browser(), new Browser()];
  for (const browser of [laptop, phone]) await first.call(browser, `sso/${name}`);
  await first.call(laptop, 'age');
  const endOthers = async (): Promise<string | undefined> => {
    const token = /name="csrf_token"[^>]* value="([^"]+)"/.exec((await first.call(laptop, 'devices')).body)?.[1] ?? '';
    return (await laptop.fetch(`${first.origin}/devices`, { csrf_token: token, device: 'others' })).location;
  };
  const provider = (await endOthers()) ?? assert.fail('the page asked for a password');
  assert.equal(await first.user(phone), name, 'a device ended before the provider was asked');
  assert.equal((await laptop.fetch(first.origin + provider)).location, '/devices');
  await endOthers();
  assert.deepEqual([await first.user(laptop), await first.user(phone)], [name, null]);
}

/** A reverse proxy appends the real address to the header that the client has sent. */
export async function chosenAddress(site: Site): Promise<void> {
  const [first] = await site.pair();
  const browser = new Browser({ 'x-forwarded-for': '198.51.100.6, 192.0.2.7' });
  const [device] = await first.list(await first.logIn(await first.register(), {}, browser));
  assert.deepEqual(device?.addresses, ['192.0.2.7']);
}

/** The manual's page refuses forged forms, but must not demand its token from the application's other routes. */
export async function pageProtectsOnlyItself(site: Site): Promise<void> {
  const [first] = await site.pair();
  const ann = await first.register();
  const [laptop, phone] = [await first.addDevice(ann), await first.addDevice(ann)];
  assert.equal((await laptop.fetch(`${first.origin}/devices`, { device: 'others' })).status, 400);
  await site.assertIn(phone, ann, 'a form without a token ended a device');
  assert.equal((await new Browser().fetch(`${first.origin}/api`, {})).status, 200, 'the page broke an API');
}

/** Flask renews a cookie that is not permanent only when the session changes. */
export async function expiryFollowsCookie(site: Site): Promise<void> {
  const [first] = await site.pair();
  const ann = await first.register();
  const laptop = await first.addDevice(ann);
  const renewalsOf = async (route: string): Promise<number> => {
    using watch = site.watch(ann);
    await first.call(laptop, route);
    assert.ok(watch.commands.length > 0, `/${route} checked nothing`);
    return watch.commands.filter((words) => words.at(-1) !== 'KEEPTTL').length;
  };
  assert.equal(await renewalsOf(''), 0, 'a page that leaves the session alone renewed the record');
  assert.equal(await renewalsOf('lag'), 1, 'a change of the session after a day did not renew the record');
  assert.equal(await renewalsOf('keep/book'), 0, 'a second change renewed the record again at once');
}

/** `login_user()` refuses an inactive account, whose password must then not confirm the session's user. */
export async function inactiveLogin(site: Site): Promise<void> {
  const [first] = await site.pair();
  const ann = await first.register();
  const [laptop, phone] = [await first.addDevice(ann), await first.addDevice(ann)];
  await first.call(laptop, 'age');
  await first.call(laptop, 'sso/inactive');
  assert.equal((await first.send(laptop, 'others')).status, 403, "an inactive account confirmed another's login");
  await site.assertIn([laptop, phone], ann, 'a failed login ended a device');
  await first.call(new Browser(), 'sso/inactive');
}

/** In some applications, `get_id()` contains a token that a view replaces before it ends the user's devices. */
export async function changedId(site: Site): Promise<void> {
  const [first] = await site.pair();
  const ann = await first.register();
  const [laptop, phone] = [await first.addDevice(ann), await first.addDevice(ann)];
  await first.call(laptop, 'rename-and-end-all');
  await site.assertOut([laptop, phone], 'a device outlived the change of the ID');
}

/** With `HOLDFAST_USER`, the user is loaded late, and some views act on the session before that. */
export async function lateUser(site: Site): Promise<void> {
  const prefix = site.prefix.replace(':', 'u:');
  await using north = await (await site.spawn(() => ({ TENANT: 'north', PREFIX: prefix }))).listening();
  const ann = await north.register();
  const laptop = await north.addDevice(ann);
  const copy = laptop.copy();
  await north.call(laptop, 'clear-and-logout');
  assert.equal(await north.user(copy), null, 'a logout after session.clear() was not final');

  const old = await site.withoutPackage();
  const earlier = await old.logIn(ann);
  await old.call(earlier, `keep/${ann.name}`);
  await north.call(earlier, 'return-unchecked');
  assert.equal(await north.user(earlier), null, 'a view turned a session without a record into a login');
}

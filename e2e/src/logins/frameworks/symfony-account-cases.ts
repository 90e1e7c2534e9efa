/** The cases in which an account changes, with a user provider that is not Doctrine's. */
import assert from 'node:assert/strict';
import { PASSWORD, remembered } from '../app.ts';
import { Browser } from '../browser.ts';
import type { Site } from '../site.ts';
import { lettersOf } from './symfony-firewall-cases.ts';

/** A form writes into the request's user before it is validated. */
export async function unsavedChanges(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const [ann, bob] = [await first.register(), await first.register('bob')];
  const [laptop, phone] = [await first.addDevice(ann), await first.addDevice(ann)];
  const keys = await site.keys(ann);
  for (const field of ['password', 'name']) {
    await second.call(laptop, `unsaved/${bob.name}`, { field });
    assert.deepEqual([await site.keys(ann), await site.keys(bob)], [keys, []], `an unsaved ${field} changed a record`);
    await site.assertIn([laptop, phone], ann, `an unsaved ${field} logged a device out`);
  }

  const cy = await first.register('mapped');
  const desk = await first.addDevice(cy);
  await second.call(desk, `unsaved/${bob.name}`, { field: 'name' });
  assert.deepEqual(await site.keys(bob), [], "an unsaved name in the provider's own object made a device of Bob's");
  await site.assertIn(desk, cy, "an unsaved name in the provider's own object logged its device out");
}

/** Symfony keeps an `EquatableInterface` user logged in under her new identifier. */
export async function renamedAccount(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const [ann, renamed] = [await first.register('equatable'), await first.register('equatable')];
  const [laptop, idle] = [await first.addDevice(ann), await first.addDevice(ann)];
  await second.call(laptop, `rename/${renamed.name}`);
  await site.assertIn(laptop, renamed, 'a new identifier logged its own device out');
  assert.deepEqual([await lettersOf(site, ann), await lettersOf(site, renamed)], ['', 'd'], 'the records did not move');
  await site.deleteUser(renamed);
  await site.assertOut([laptop, idle], 'a deletion by the new identifier missed a device');

  // A request with a token has no login, so the bundle does not see its change.
  const [bob, bobs] = [await first.register('equatable'), await first.register('equatable')];
  const thief = await first.addDevice(bob);
  await second.call(new Browser({ authorization: `Bearer ${bob.name}` }), `rename/${bobs.name}`);
  await site.deleteUser(bobs);
  await site.assertOut(thief, 'an idle device returned under the new identifier');
  assert.deepEqual([await site.keys(bob), await site.keys(bobs)], [[], []], 'a refused device stayed listed');

  const [cy, cys] = [await first.register('equatable'), await first.register('equatable')];
  const running = await first.addDevice(cy);
  await site.hold(running, `rename/${cys.name}`, () => site.deleteUser(cy));
  await site.assertOut(running, 'a running request outlived its deletion under a new identifier');
  assert.deepEqual(await site.keys(cys), []);
}

/** The firewall drops an impersonation whose target has a new password. */
export async function changedTarget(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const [admin, ann] = [await first.register('admin'), await first.register()];
  const desk = await first.addDevice(admin, remembered);
  await first.call(desk, `impersonate/${ann.name}`);
  await first.call(desk, 'keep/way-back');
  await second.call(new Browser(), `passwordless/${ann.name}`);
  assert.equal(await first.user(desk), null);
  assert.deepEqual([(await first.page(desk)).cart, await site.keys(ann), await site.keys(admin)], [null, [], []]);
}

export async function logoutThatKeepsTheSession(site: Site): Promise<void> {
  const settings: Record<string, string> = { KEEPS_SESSION: '1' };
  await using app = await (await site.spawn(() => settings)).listening();
  const [admin, ann] = [await app.register('admin'), await app.register()];
  for (const isImpersonating of [false, true]) {
    const desk = await app.addDevice(admin);
    if (isImpersonating) await app.call(desk, `impersonate/${ann.name}`);
    await app.call(desk, 'keep/way-back');
    await app.call(desk, 'logout/goodbye');
    const { user, cart, message } = JSON.parse((await app.call(desk, '')).body);
    assert.deepEqual([user, cart, message], [null, isImpersonating ? null : 'way-back', 'goodbye']);
  }
}

/** The session's user names her own tenant, and the other tenant's provider finds an equal one. */
export async function sessionOfAnotherTenant(site: Site): Promise<void> {
  await using north = await site.spawn(() => ({ TENANT: 'north' }));
  await using south = await site.spawn(() => ({ TENANT: 'south' }));
  await Promise.all([north.listening(), south.listening()]);
  const ann = await north.register();
  const browser = await north.addDevice(ann, remembered);
  assert.equal(await south.user(browser), null, "a tenant admitted another's session");
  assert.deepEqual(await site.keys({ ...ann, id: `south:${ann.id}` }), []);
}

export async function confirmationOnThePage(site: Site): Promise<void> {
  const [app] = await site.pair();
  const endOthers = async (browser: Browser, password: string) => {
    const token = /name="token" value="(.+?)"/.exec((await app.call(browser, 'devices')).body)?.[1] ?? assert.fail();
    return browser.fetch(`${app.origin}/devices`, { token, password });
  };
  const hasField = async (browser: Browser) => (await app.call(browser, 'devices')).body.includes('type="password"');

  const ann = await app.register();
  const [laptop, phone] = [await app.addDevice(ann), await app.addDevice(ann)];
  await app.call(laptop, 'age');
  assert.ok(await hasField(laptop), 'the page does not ask for the password');
  assert.match((await endOthers(laptop, 'wrong')).body, /role="alert">[^<]*password/, 'the page shows no error');
  assert.equal(await app.user(phone), ann.name, 'a wrong password ended a device');
  await endOthers(laptop, PASSWORD);
  assert.equal(await app.user(phone), null, 'the right password ended no device');

  const bob = await app.register('bob');
  await app.call(new Browser(), `passwordless/${bob.name}`);
  const [desk, tablet] = [new Browser(), new Browser()];
  for (const browser of [desk, tablet]) await app.call(browser, `sso/${bob.name}`);
  await app.call(desk, 'age');
  assert.ok(!(await hasField(desk)), 'the page asks for a password that the user does not have');
  assert.equal((await endOthers(desk, '')).location, '/connect', 'the page does not lead to the provider');
  assert.equal(await app.user(tablet), bob.name, 'an unconfirmed login ended a device');
  await app.call(desk, `sso/${bob.name}`);
  await endOthers(desk, '');
  assert.equal(await app.user(tablet), null, 'the provider confirmed nothing');
}

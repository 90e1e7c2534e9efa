/** The ways in which users end their own logins. */
import assert from 'node:assert/strict';
import { type Account, type App, remembered, summaryOf } from '../app.ts';
import { Browser } from '../browser.ts';
import type { Site } from '../site.ts';
import { failing } from '../tap.ts';
import { userOfOutdated } from './impersonations.ts';
import { assertError } from './rules.ts';

export async function logout(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const ann = await first.register();
  const [phone, laptop] = [await first.logIn(ann, remembered), await second.logIn(ann)];
  await second.call(phone, 'renew');
  await site.assertIn(phone, ann, "a change of the session's ID logged the user out");
  const [stolen, slow] = [phone.copy(), phone.copy()];
  await site.hold(slow, 'keep/slow', () => second.call(phone, 'logout'));
  await site.assertOut([slow, stolen, phone], 'a logout was undone');
  await site.assertIn(laptop, ann, 'a logout ended another device');
  const keys = await site.keys(ann);
  assert.equal(keys.length, 1, 'a logout left its record');
  if (!site.framework.isCluster) {
    const isEnding = ([name, key]: readonly string[]) => name === 'SESSION.END' && key === keys[0];
    using _ = site.servers.tap.watch(isEnding, failing);
    assertError(await second.send(laptop, 'logout'), 'a logout that could not delete its record');
  }
  await second.logIn(ann, remembered, phone);
  await site.assertIn(phone, ann, 'a login after a logout failed');
  await second.call(new Browser(), `end-all/${ann.id}`);
  await site.assertOut([phone, laptop], "the package did not end all of the user's logins");
}

/** The route must leave this device logged in, and neither a copy of its cookies nor another device. */
async function endsOthers(site: Site, route: string): Promise<void> {
  const [first, second] = await site.pair();
  const [ann, bob] = [await first.register(), await first.register('bob')];
  const [laptop, phone] = [await first.logIn(ann, remembered), await second.logIn(ann, remembered)];
  const bobs = await first.logIn(bob);
  const [copy, slow] = [laptop.copy(), laptop.copy()];
  await site.hold(slow, 'keep/slow', () => second.call(laptop, route));
  assert.equal((await site.keys(ann)).length, 1, `/${route} must leave one record`);
  await site.assertOut([copy, slow], `a copy of this device's cookies outlived /${route}`);
  await site.assertOut(phone, `another device outlived /${route}`);
  await site.assertIn([laptop, site.restarted(laptop) ?? laptop], ann, `/${route} logged this device out`);
  await site.assertIn(bobs, bob, 'Bob was logged out');
}

export function passwordChange(site: Site): Promise<void> {
  return endsOthers(site, 'password/another-secret');
}

export async function endingDevices(site: Site): Promise<void> {
  await endsOthers(site, 'others');
  const [first, second] = await site.pair();
  const ann = await first.register();
  const thief = await first.logIn(ann, remembered);
  const owner = new Browser();
  await site.hold(thief, 'others', async () => {
    await site.deleteUser(ann);
    await second.logIn(ann, remembered, owner);
  });
  await site.assertOut(thief, 'ending the other devices revived a thief');
  await site.assertIn(owner, ann, 'a thief without a record ended the owner');

  const phone = await second.logIn(ann, remembered);
  const { id } =
    (await second.list(phone)).find(({ isCurrent }) => !isCurrent) ?? assert.fail('a device is not listed');
  const restarted = site.restarted(phone);
  if (restarted !== undefined) await assertNeedsPassword(second, restarted, id, 'a remembered login');
  await second.call(phone, 'age');
  await assertNeedsPassword(second, phone, id, 'an old login');
  await second.call(phone, 'again');
  await assertNeedsPassword(second, phone, id, 'a login without a password');
  await site.assertIn(owner, ann, 'a refused request ended a device');
  await second.call(phone, 'confirm');
  await second.call(phone, `end/${id}`);
  await site.assertOut(owner, 'a device outlived its end');
  await site.assertIn(phone, ann, 'ending a device ended this one');
}

async function assertNeedsPassword(app: App, browser: Browser, id: string, who: string): Promise<void> {
  for (const route of ['others', `end/${id}`]) {
    const reply = await app.send(browser, route);
    assert.ok([401, 403].includes(reply.status), `${who} must be refused /${route}: ${summaryOf(reply)}`);
  }
}

export async function impersonation(site: Site): Promise<void> {
  const [[first, second], limited] = await Promise.all([site.pair(), site.limited()]);
  const [admin, ann] = [await first.register('admin'), await first.register()];
  const impersonate = async (app: App): Promise<Browser> => {
    const browser = await app.logIn(admin);
    await app.call(browser, `impersonate/${ann.name}`);
    assert.equal(await app.user(browser), ann.name, 'the impersonation failed');
    return browser;
  };

  const desk = await impersonate(second);
  await site.assertIn(desk, ann, 'the impersonation did not last');
  const during = desk.copy();
  await second.call(desk, 'return');
  await site.assertIn(desk, admin, 'the administrator could not return');
  assert.notEqual(await userOfOutdated(second, during), ann.name, 'the impersonation outlived the return');
  assert.deepEqual([(await site.keys(ann)).length, (await site.keys(admin)).length], [0, 1], 'records after a return');

  for (const deleted of [admin, ann]) {
    const browser = await impersonate(second);
    await site.deleteUser(deleted);
    assert.notEqual(await first.user(browser), ann.name, `an impersonation outlived the deletion of ${deleted.name}`);
  }
  for (const route of [`impersonate/${ann.name}`, 'return']) {
    const thief = await (route === 'return' ? impersonate(second) : second.logIn(admin));
    await site.hold(thief, route, () => site.deleteUser(admin));
    await site.assertOut(thief, `a running /${route} outlived the administrator's deletion`);
  }

  const devices = [await limited.addDevice(ann), await limited.addDevice(ann)];
  await impersonate(limited);
  for (const device of devices) assert.equal(await limited.user(device), ann.name, 'an impersonation evicted a device');
}

/** A rolling deployment: instances with and without the package serve the same users. */
export async function transition(site: Site): Promise<void> {
  const [old, [first, second]] = await Promise.all([site.withoutPackage(), site.pair()]);
  const accounts = await Promise.all(['ann', 'bob', 'cy', 'dee'].map((name) => old.register(name)));
  const [ann, bob, cy, dee] = accounts as [Account, Account, Account, Account];
  const logIn = (account: Account) => old.logIn(account, remembered);
  const [phone, laptop, bobs, cys, dees] = await Promise.all([
    logIn(ann),
    logIn(ann),
    logIn(bob),
    logIn(cy),
    logIn(dee),
  ]);
  // The other cases' logins have closed the transition.
  await site.redis.del(...(await site.redis.keys(`${site.prefix}*transition`)), `${site.prefix}transition`);
  const { code, stdout, stderr } = await first.transition(accounts);
  assert.equal(code, 0, `the transition failed: ${stdout}${stderr}`);

  const [during, upgraded] = [await logIn(ann), await first.logIn(ann, remembered)];
  for (const browser of [phone, laptop, during, upgraded, site.restarted(laptop) ?? laptop]) {
    await site.assertIn(browser, ann, 'the deployment logged a user out');
    await old.call(browser, 'keep/old');
    assert.equal(await old.user(browser), ann.name, 'an old instance does not know the user');
    await site.assertIn(browser, ann, 'an old instance logged a user out');
  }
  const [key = ''] = await site.keys(bob);
  const leftMs = await site.redis.pttl(key);
  await site.redis.call('SESSION.CHECK', key, bob.id, 'PX', 2 * Math.abs(leftMs));
  assert.ok(leftMs > 0 && (await site.redis.pttl(key)) <= leftMs * 1.1, 'a transition record must have a lifetime');

  const stolen = phone.copy();
  await second.call(phone, 'logout');
  await site.assertOut([stolen, laptop], 'a login from before the package outlived a logout');
  await site.assertIn(upgraded, ann, 'an old logout ended a new login');

  const thief = bobs.copy();
  await site.hold(thief, 'again', () => site.deleteUser(bob));
  await site.assertOut([thief, bobs], 'a login from before the package outlived a deletion');

  const [kept, lost] = [await second.logIn(cy), await second.logIn(cy, remembered)];
  const { id } = (await second.list(lost)).find(({ isCurrent }) => isCurrent) ?? assert.fail('no current device');
  await second.call(kept, `end/${id}`);
  await site.assertOut([lost, cys], 'an ended device returned as a login from before the package');

  const again = await first.transition(accounts);
  assert.notEqual(again.code, 0, 'the transition ran twice');
  assert.deepEqual(await site.keys(bob), [], 'a second transition revived a login');
  await site.assertIn(dees, dee, 'an uninvolved user was logged out');
}

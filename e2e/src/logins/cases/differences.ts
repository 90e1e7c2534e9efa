/** Details of the rules in which separate implementations easily differ. */
import assert from 'node:assert/strict';
import { type Account, type App, remembered, summaryOf } from '../app.ts';
import { Browser } from '../browser.ts';
import type { Site } from '../site.ts';

async function currentId(app: App, browser: Browser): Promise<string> {
  return (await app.list(browser)).find(({ isCurrent }) => isCurrent)?.id ?? assert.fail('no current device');
}

async function impersonate(app: App, admin: Account, { name }: Account): Promise<Browser> {
  const browser = await app.logIn(admin);
  await app.call(browser, `impersonate/${name}`);
  assert.equal(await app.user(browser), name, 'the impersonation failed');
  return browser;
}

export async function logoutAndLogin(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const ann = await first.register();
  const laptop = await first.logIn(ann, remembered);
  await second.call(laptop, 'relogin');
  await site.assertIn(laptop, ann, 'a login that followed a logout in its request failed');
  assert.equal((await site.keys(ann)).length, 1, 'a logout and a login must leave one record');

  await site.hold(laptop, 'relogin', () => site.deleteUser(ann));
  assert.deepEqual(await site.keys(ann), [], 'a running request replaced its deleted record');
  await site.assertOut(laptop, 'logging out and in again outlived a deletion');
}

export async function endedRequestEndsNothing(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const ann = await first.register();
  const thief = await first.logIn(ann);
  const keys = await site.keys(ann);
  const owner = await second.logIn(ann);
  const id = await currentId(second, owner);
  await site.hold(thief, `end/${id}`, () => site.redis.del(keys));
  await site.assertIn(owner, ann, 'a request whose own record was gone ended a device');
  await site.assertOut(thief, 'a login outlived its record');

  for (const route of [`end/${id}`, 'others']) {
    const admin = await first.register('admin');
    const desk = await impersonate(second, admin, ann);
    await second.call(desk, 'confirm');
    await site.hold(desk, route, () => site.deleteUser(admin));
    await site.assertIn(owner, ann, `a deleted administrator's running /${route} ended a device`);
  }
}

export async function endingOwnDevice(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const ann = await first.register();
  const [laptop, phone] = [await first.logIn(ann), await first.logIn(ann)];
  const copy = laptop.copy();
  await second.call(laptop, `end/${await currentId(second, laptop)}`);
  {
    using watch = site.watch(ann);
    assert.equal(await first.user(laptop), null, 'a device outlived its end');
    assert.deepEqual(watch.commands, [], 'the request that ended its own device left the login in its session');
  }
  await site.assertOut(copy, 'a copy of a device outlived its end');
  await site.assertIn(phone, ann, 'ending this device ended another');
}

export async function returnIsUnconfirmed(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const [admin, ann] = [await first.register('admin'), await first.register()];
  const phone = await first.logIn(admin);
  const desk = await impersonate(second, admin, ann);
  await second.call(desk, 'return');
  const reply = await second.send(desk, 'others');
  assert.ok([401, 403].includes(reply.status), `a return must be followed by a password: ${summaryOf(reply)}`);
  await site.assertIn([desk, phone], admin, 'a refused request ended a device');
  await second.call(desk, 'confirm');
  await second.call(desk, 'others');
  await site.assertOut(phone, 'a confirmed administrator could not end a device');
}

export async function impersonationSparesEarlierLogins(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const [admin, ann] = [await first.register('admin'), await first.register()];
  const transition = await site.addTransitionRecord(ann);
  for (const route of ['return', 'logout']) {
    await first.call(await impersonate(second, admin, ann), route);
    assert.deepEqual(await site.keys(ann), [transition], `the records of an impersonation's target after /${route}`);
  }
}

export async function headersAreUtf8(site: Site): Promise<void> {
  const [first] = await site.pair();
  const bytesOf = (text: string): string => Buffer.from(text).toString('latin1');
  for (const [header, agent] of [
    [`${bytesOf('Café')}\xff ${bytesOf('€')}`, 'Café €'],
    [`a${'\t'.repeat(10)}${bytesOf('é😀'.repeat(150))}`, `a${'é😀'.repeat(127)}é`],
  ] as const) {
    const browser = new Browser({ 'user-agent': header });
    await first.logIn(await first.register(), {}, browser);
    assert.equal((await first.list(browser))[0]?.agent, agent);
  }
}

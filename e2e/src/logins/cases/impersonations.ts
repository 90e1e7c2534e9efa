/** What an impersonation leaves behind, in the lists of devices and in the session. */
import assert from 'node:assert/strict';
import { sleep, until } from '../../../../test-kit/src/waiting.ts';
import { type App, summaryOf } from '../app.ts';
import type { Browser } from '../browser.ts';
import type { Site } from '../site.ts';
import { at, CAFE, HOME } from './support.ts';

/** A package cannot tell an impersonation from Bob's unmarked login on Ann's browser, so Ann must not see where it goes. */
export async function onlyTheLastRecordGetsAddresses(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const [ann, bob] = [await first.register(), await first.register('bob')];
  const browser = await first.addDevice(ann, {}, at(HOME));
  await first.call(browser, `impersonate/${bob.name}`);
  using watch = site.watch(ann);
  assert.equal(await second.user(at(CAFE, browser)), bob.name);
  await until("Bob's address is listed", async () => (await first.listOf(bob))[0]?.addresses.includes(CAFE));
  assert.ok(!watch.commands.flat().includes(CAFE), "Bob's address was sent with Ann's record");
}

export async function refusalEndsLaterRecords(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const [admin, ann] = [await first.register('admin'), await first.register()];
  const [desk, laptop] = [await first.addDevice(admin), await first.addDevice(ann)];
  const keys = await site.keys(ann);
  await first.call(desk, `impersonate/${ann.name}`);
  await site.deleteUser(admin);
  assert.equal(await second.user(desk), null, 'an impersonation outlived its administrator');
  assert.deepEqual(await site.keys(ann), keys, "a refused impersonation stayed in its target's list");
  await site.assertIn(laptop, ann, "a refused impersonation ended its target's own device");
}

/** A record that no browser can present would stay in the administrator's list, and count toward her limit. */
export async function refusalLeavesNoDeadDevice(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const [admin, ann] = [await first.register('admin'), await first.register()];
  await first.addDevice(admin);
  const keys = await site.keys(admin);
  const refusedAfter = async (query: Record<string, string>): Promise<string | null> => {
    const desk = await first.addDevice(admin, query);
    await first.call(desk, `impersonate/${ann.name}`);
    await site.deleteUser(ann);
    assert.notEqual(await second.user(desk), ann.name, 'an impersonation outlived its target');
    return first.user(desk);
  };
  assert.equal(await refusedAfter({}), null);
  assert.deepEqual(await site.keys(admin), keys, "a refused impersonation left its administrator's record");
  if (site.framework.cookies.login === undefined) return;
  const user = await refusedAfter({ remember: '1' });
  assert.equal(user, site.framework.remembersAfterRefusal ? admin.name : null);
  const count = (await site.keys(admin)).length - keys.length;
  assert.equal(count, user === null ? 0 : 1, "a remembered administrator's record and login differ");
}

/** If a cookie holds the session, a copy from before the return gets errors for five seconds, like a request that overlapped it. */
export async function userOfOutdated(app: App, copy: Browser): Promise<string | null> {
  const answer = () => app.send(copy.copy(), '').then((reply) => reply.status < 500 && reply);
  const reply = await until('the copy no longer counts as overlapping', answer, 30_000);
  assert.equal(reply.status, 200, summaryOf(reply));
  return JSON.parse(reply.body).user ?? null;
}

/** The copy stands for an old cookie that holds the session. */
export async function outdatedCopyEndsNothing(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const [admin, ann] = [await first.register('admin'), await first.register()];
  for (const [route, user] of Object.entries({ return: admin, others: ann })) {
    const desk = await first.addDevice(admin);
    await first.call(desk, `impersonate/${ann.name}`);
    await first.call(desk, 'confirm');
    const copy = desk.copy();
    await first.call(desk, route);
    assert.notEqual(await userOfOutdated(second, copy), ann.name, `a copy of the impersonation outlived /${route}`);
    await site.assertIn(desk, user, `a copy from before /${route} logged the browser out`);
  }
}

/** The overlapping request, such as a poll, fails. Its response reaches the browser after that of the return. */
export async function overlappedReturn(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const [admin, ann] = [await first.register('admin'), await first.register()];
  const desk = await first.addDevice(admin);
  await first.call(desk, `impersonate/${ann.name}`);
  // A session that holds the second of its last use would now differ from the stored one, and be saved again.
  await sleep(1_000);
  const { status } = await site.holdCheck(desk, ann, () => second.call(desk, 'return'));
  assert.ok(status >= 500, `a request that overlapped the return got the status ${status}`);
  await site.assertIn(desk, admin, 'a request that overlapped the return logged the administrator out');
  assert.deepEqual([(await site.keys(admin)).length, await site.keys(ann)], [1, []]);
}

/** The cart stands for the administrator's ID, which a hand-written way back would log in again without any record. */
export async function abandonedSessionIsEmptied(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const [admin, ann, bob] = [await first.register('admin'), await first.register(), await first.register('bob')];
  const endings: Record<string, [end: (desk: Browser) => Promise<unknown>, user: string | null]> = {
    'a logout': [(desk) => second.call(desk, 'logout'), null],
    'a login with a password': [(desk) => second.logIn(bob, {}, desk), bob.name],
    'single sign-on': [(desk) => second.call(desk, `sso/${bob.name}`), bob.name],
  };
  for (const [how, [end, user]] of Object.entries(endings)) {
    const desk = await first.addDevice(admin);
    await first.call(desk, `impersonate/${ann.name}`);
    await first.call(desk, 'keep/way-back');
    await end(desk);
    const page = await first.page(desk);
    assert.equal(page.user ?? null, user, `${how} during an impersonation failed`);
    assert.equal(page.cart ?? null, null, `an impersonation's session outlived ${how}`);
  }
}

/** The cases that concern only Django. */
import assert from 'node:assert/strict';
import { until } from '../../../../test-kit/src/waiting.ts';
import { type App, PASSWORD } from '../app.ts';
import { Browser } from '../browser.ts';
import type { Case } from '../cases/index.ts';
import type { Site } from '../site.ts';

const DAY_S = 86_400;

/** Django renews a session only when it saves it. */
async function expiry(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const ann = await first.register();
  const laptop = await first.addDevice(ann);
  const [key = ''] = await site.keys(ann);
  const daysLeft = async (): Promise<number> => Math.round((await site.redis.ttl(key)) / DAY_S);
  {
    using watch = site.watch(ann);
    await second.user(laptop);
    await second.call(laptop, 'keep/book');
    const endings = watch.commands.map((words) => words.at(-1));
    assert.deepEqual(endings, ['KEEPTTL', 'KEEPTTL'], 'a page must cost one check, which leaves the expiry alone');
  }
  for (const days of [20, 1]) {
    await second.call(laptop, `expire/${days * DAY_S}`);
    assert.equal(await daysLeft(), days, "the record's expiry did not follow the session's");
  }
  await second.call(laptop, 'expire/1');
  const isGone = async () => (await first.user(laptop)) === null && (await site.keys(ann)).length === 0;
  await until('the session and its device have expired', isGone, 60_000);
}

async function destroyedSession(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const ann = await first.register();
  const [laptop, phone] = [await first.addDevice(ann), await first.addDevice(ann)];
  const [laptops] = await site.keys(ann);
  await second.call(new Browser(), `destroy/${phone.cookies.get('sessionid')}`);
  assert.deepEqual(await site.keys(ann), [laptops], 'a deleted session left its device behind');
  await site.assertIn(laptop, ann, 'a deleted session ended another device');
}

/** The request that resets the password has a login of that user, which Django refuses from then on. */
async function resetInOwnBrowser(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const ann = await first.register();
  const laptop = await first.addDevice(ann);
  await first.addDevice(ann);
  await second.call(laptop, `reset/${ann.name}`);
  await until('no device is left', async () => (await site.keys(ann)).length === 0, 20_000);
  await site.assertOut(laptop, 'a login outlived a reset');
}

/** A single-page application changes the password with its API token, and its browser also sends the session's cookie. */
async function passwordByToken(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const ann = await first.register();
  const [laptop, phone] = [await first.addDevice(ann), await first.addDevice(ann)];
  await second.call(laptop, `token-password/${ann.name}`);
  assert.equal((await site.keys(ann)).length, 1, 'a password change must leave this device, and no other');
  await site.assertIn(laptop, ann, 'a password change logged its own browser out');
  await site.assertOut(phone, 'a device outlived a password change');
}

/** A library for single sign-on calls `login()` itself, so the manual's receiver reports the proof. */
async function loginByLibrary(site: Site): Promise<void> {
  const [first] = await site.pair();
  const [ann, bob] = [await first.register(), await first.register('bob')];
  const browser = await first.addDevice(ann);
  await first.call(browser, `library/${bob.name}`);
  await site.assertIn(browser, bob, "a library's login failed");
  assert.deepEqual(await site.keys(ann), [], "a library's login did not end the other user's");
  assert.match((await site.keys(bob)).join(), /^[^,]*:login:d[^,]*$/, "a library's login must be one device");
}

/** Asks the manual's page to end the other devices, more than ten minutes after the login. */
async function formForConfirmation(app: App, browser: Browser) {
  await app.call(browser, 'age');
  const post = async (fields: Record<string, string>) => {
    const [, token = ''] = /csrfmiddlewaretoken" value="(\w+)/.exec((await app.call(browser, 'devices')).body) ?? [];
    return browser.fetch(`${app.origin}/devices`, { csrfmiddlewaretoken: token, ...fields });
  };
  return { post, form: (await post({ device: 'others' })).body };
}

async function wrongPassword(site: Site): Promise<void> {
  const [first] = await site.pair();
  const ann = await first.register();
  const [laptop, phone] = [await first.addDevice(ann), await first.addDevice(ann)];
  const { post, form } = await formForConfirmation(first, laptop);
  assert.match(form, /type="password"/);
  assert.doesNotMatch(form, /wrong/);
  assert.match((await post({ device: 'others', password: 'guess' })).body, /password is wrong/);
  await site.assertIn(phone, ann, 'a wrong password ended a device');
  await post({ device: 'others', password: PASSWORD });
  await site.assertOut(phone, 'the right password ended no device');
}

async function pageWithoutPassword(site: Site): Promise<void> {
  const [first] = await site.pair();
  const name = `sso-${crypto.randomUUID()}`;
  await first.call(new Browser(), `register/${name}`, { password: '' });
  const [laptop, phone] = [new Browser(), new Browser()];
  for (const browser of [laptop, phone]) await first.call(browser, `sso/${name}`);
  const { post, form } = await formForConfirmation(first, laptop);
  assert.doesNotMatch(form, /type="password"/, 'the page asks for a password that the user does not have');
  assert.match(form, /<button name="again"/);
  assert.equal((await post({ again: '' })).location, '/accounts/login/?next=/devices');
  // This route tells the package nothing, like a library for which the application has no receiver.
  await first.call(laptop, `streamed/${name}`);
  await post({ device: 'others' });
  assert.deepEqual([await first.user(laptop), await first.user(phone)], [name, null]);
}

export const djangoCases: Readonly<Record<string, Case>> = {
  expiry: { run: expiry, needs: 'tap' },
  'destroyed-session': { run: destroyedSession },
  'token-password': { run: passwordByToken },
  'library-login': { run: loginByLibrary },
  'own-reset': { run: resetInOwnBrowser },
  'wrong-password': { run: wrongPassword },
  'no-password': { run: pageWithoutPassword },
};

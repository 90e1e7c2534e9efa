/** The manual's page of devices, in Chromium. */
import assert from 'node:assert/strict';
import { setTimeout } from 'node:timers/promises';
import type { Locator } from 'playwright-core';
import { until } from '../../../../test-kit/src/waiting.ts';
import { remembered } from '../app.ts';
import { Browser } from '../browser.ts';
import { DevicesPage } from '../devices-page.ts';
import type { Site } from '../site.ts';

const DOUBLE_CLICK_MS = 150;
const MARKUP = `"'><script>document.title='ran'</script><img src=x onerror="document.title='ran'">`;

export async function pageOfDevices(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const [ann, bob] = [await first.register(), await first.register('bob')];
  const from = (address: string, agent = 'Phone') => new Browser({ 'user-agent': agent, 'x-forwarded-for': address });
  const laptop = await first.logIn(ann);
  const odd = await second.logIn(ann, remembered, from('192.0.2.1', MARKUP));
  const phone = await second.logIn(ann, remembered, from('192.0.2.2'));
  const bobs = await second.logIn(bob, {}, from('192.0.2.3'));
  const currentId = async (browser: Browser) =>
    (await second.list(browser)).find(({ isCurrent }) => isCurrent)?.id ?? assert.fail('no current device');
  const [phoneId, bobsId] = [await currentId(phone), await currentId(bobs)];

  await using devices = await DevicesPage.open(second, laptop);
  const { page } = devices;
  const row = (address: string): Locator => devices.rows(address).last();
  assert.notEqual(await page.title(), 'ran', "a browser's name ran as a script");
  assert.ok((await page.getByText(MARKUP).or(page.getByTitle(MARKUP)).count()) > 0, "a browser's name is not text");
  assert.equal(await row('192.0.2.3').count(), 0, "the page shows another user's device");

  await row('192.0.2.2').evaluate(
    (element, [own = '', foreign = '']) => {
      // A form may be outside its row, but then the button has the ID.
      element.innerHTML = element.innerHTML.replaceAll(own, foreign);
    },
    [phoneId, bobsId],
  );
  await devices.press(row('192.0.2.2').getByRole('button'));
  await site.assertIn(bobs, bob, "the page ended another user's device");
  await site.assertIn(phone, ann, 'the page ended the wrong device');

  await devices.press(row('192.0.2.2').getByRole('button'));
  await site.assertOut(phone, 'the button did not end its device');
  await site.assertIn(odd, ann, 'the button ended another device');
  assert.equal(await row('192.0.2.2').count(), 0, 'the page shows an ended device');
  await devices.press(devices.endOthers);
  await site.assertOut(odd, 'the button did not end the other devices');
  assert.equal(await row('127.0.0.1').count(), 1, 'the page does not show this device');
}

/** The rows that are no ordinary devices, and a double click. */
export async function detailsOfPage(site: Site): Promise<void> {
  const old = await site.withoutPackage();
  await using app = await (await site.spawn(() => ({ PREFIX: site.prefix.replace(':', 'p:') }))).listening();
  const [ann, admin] = [await old.register(), await old.register('admin')];
  const earlier = await old.logIn(ann);
  assert.equal((await app.transition([ann, admin])).code, 0, 'the transition failed');
  const laptop = await app.addDevice(ann);
  assert.equal((await app.list(laptop)).length, 1, 'the list shows a transition record that nobody has used');

  // Nodes record accesses in batches.
  const isListed = async () => (await app.user(earlier)) === ann.name && (await app.list(laptop)).length === 2;
  await until('the list shows the earlier login', isListed, 60_000, 250);
  await app.call(await app.addDevice(admin), `impersonate/${ann.name}`);
  await using devices = await DevicesPage.open(app, laptop);
  assert.equal(await devices.rows(/earlier|before|older/i).count(), 1, 'the page does not name earlier logins');
  assert.equal(await devices.rows(/impersonat|administrator|support/i).count(), 1, 'it does not name an impersonation');
  assert.equal(await devices.rows(/unknown|\bat ,/i).count(), 0, 'the page shows an unknown browser');

  // The request is slow, so the second click comes while the page is still shown.
  let submissions = 0;
  await devices.page.route('**/*', async (route) => {
    if (route.request().method() === 'POST') {
      submissions += 1;
      await setTimeout(10 * DOUBLE_CLICK_MS);
    }
    await route.continue().catch(() => {});
  });
  const doubleClick = devices.endOthers.evaluate((button, delayMs) => {
    button.click();
    globalThis.setTimeout(() => button.click(), delayMs);
  }, DOUBLE_CLICK_MS);
  await Promise.all([devices.page.waitForEvent('load'), doubleClick]);
  assert.equal(submissions, 1, 'a double click sent the form twice');
  await devices.reload();
  assert.equal(await devices.rows('127.0.0.1').count(), 1, 'a double click must leave this device, and no other');
}

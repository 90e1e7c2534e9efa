/** The manual's page of devices, in Chromium. */
import assert from 'node:assert/strict';
import type { Locator } from 'playwright-core';
import { executablePath, launch } from '../../browser.ts';
import { remembered } from '../app.ts';
import { Browser } from '../browser.ts';
import type { Site } from '../site.ts';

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

  await using chromium = await launch(executablePath ?? '');
  const context = await chromium.newContext();
  await context.addCookies([...laptop.cookies].map(([name, value]) => ({ name, value, url: second.origin })));
  const page = await context.newPage();
  page.setDefaultTimeout(60_000);
  const open = async (): Promise<void> => {
    const response = await page.goto(`${second.origin}/devices`);
    assert.equal(response?.status(), 200, `the page failed: ${(await page.content()).slice(0, 500)}`);
  };
  const row = (address: string): Locator => page.locator('li, tr').filter({ hasText: address }).last();
  const press = async (button: Locator): Promise<void> => {
    await Promise.all([page.waitForEvent('load'), button.click()]);
    await open();
  };

  await open();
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
  await press(row('192.0.2.2').getByRole('button'));
  await site.assertIn(bobs, bob, "the page ended another user's device");
  await site.assertIn(phone, ann, 'the page ended the wrong device');

  await press(row('192.0.2.2').getByRole('button'));
  await site.assertOut(phone, 'the button did not end its device');
  await site.assertIn(odd, ann, 'the button ended another device');
  assert.equal(await row('192.0.2.2').count(), 0, 'the page shows an ended device');
  await press(page.getByRole('button', { name: /other/i }));
  await site.assertOut(odd, 'the button did not end the other devices');
  assert.equal(await row('127.0.0.1').count(), 1, 'the page does not show this device');
}

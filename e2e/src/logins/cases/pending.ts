/** Logins that are not devices: those that never return their cookie, and those of machines. */
import assert from 'node:assert/strict';
import { inParallel } from '../../../../test-kit/src/waiting.ts';
import { type Account, type App, remembered } from '../app.ts';
import { Browser } from '../browser.ts';
import { DevicesPage } from '../devices-page.ts';
import { DEVICES_MAX, type Site } from '../site.ts';

const PENDING_MAX = 100;
const SCRIPT_ADDRESS = '192.0.2.9';
const SCRIPT_LOGINS = 300;

const script = (address = SCRIPT_ADDRESS): Browser =>
  new Browser({ 'user-agent': 'Script', 'x-forwarded-for': address });

async function logInOften(app: App, account: Account, times: number): Promise<Browser[]> {
  const browsers: Browser[] = [];
  await inParallel(times, 2, async () => void browsers.push(await app.logIn(account, {}, script())));
  return browsers;
}

/** How many of the browsers are logged in. Each of them comes back. */
async function countIn(app: App, browsers: readonly Browser[]): Promise<number> {
  let count = 0;
  for (const browser of browsers) if ((await app.user(browser)) !== null) count += 1;
  return count;
}

export async function pendingLogins(site: Site): Promise<void> {
  const app = await site.limited();
  const ann = await app.register();
  const [laptop, phone] = [await app.addDevice(ann), await app.addDevice(ann, remembered)];
  const scripts = await logInOften(app, ann, 5);
  const elsewhere = await app.logIn(ann, remembered, script('192.0.2.10'));
  assert.equal(await countIn(app, [laptop, phone]), 2, 'logins that never came back evicted a device');

  const rows = await app.list(laptop);
  assert.deepEqual(
    rows.map(({ address, isPending, count }) => [address, isPending, count]).sort(),
    [
      ['127.0.0.1', false, 1],
      ['127.0.0.1', false, 1],
      ['192.0.2.10', true, 1],
      [SCRIPT_ADDRESS, true, 5],
    ],
    'pending logins must be listed, folded by agent and address',
  );
  await app.call(laptop, `end/${rows.find(({ count }) => count === 5)?.id}`);
  assert.equal(
    (await site.keys(ann, app.instance.settings.PREFIX)).length,
    3,
    'a row must end its logins, and no other',
  );
  assert.equal(await countIn(app, scripts), 0, 'a login outlived the end of its row');

  assert.equal(await app.user(elsewhere), ann.name, 'a pending login could not come back');
  assert.equal(await countIn(app, [laptop, phone]), DEVICES_MAX - 1, 'a login that came back did not apply the limit');
  assert.ok(!(await app.list(elsewhere)).some(({ isPending }) => isPending), 'a login that came back is still pending');

  const deleted = await app.logIn(ann);
  await site.deleteUser(ann);
  assert.equal(await app.user(deleted), null, 'a pending login outlived its deletion');
}

export async function machines(site: Site): Promise<void> {
  const app = await site.limited();
  const ann = await app.register();
  const devices = [await app.addDevice(ann), await app.addDevice(ann)];
  const renderers = [script(), script(), script()];
  for (const renderer of renderers) {
    await app.call(renderer, `machine/${ann.name}`);
    assert.equal(await app.user(renderer), ann.name, "a machine's login failed");
  }
  assert.equal(await countIn(app, devices), 2, 'a machine evicted a device');
  const tablet = await app.addDevice(ann);
  assert.equal(await countIn(app, renderers), 3, 'a device evicted a machine');
  assert.equal(await countIn(app, [...devices, tablet]), DEVICES_MAX, 'machines changed the limit');

  const rows = (await app.list(tablet)).filter(({ isMachine }) => isMachine);
  assert.deepEqual(
    rows.map(({ count }) => count),
    [3],
  );
  await app.call(tablet, `end/${rows[0]?.id}`);
  assert.equal(await countIn(app, renderers), 0, 'a machine outlived the end of its row');
}

/** A script logs in far more often than a user may have pending logins, and its owner ends it on the page of devices. */
export async function busyScript(site: Site): Promise<string> {
  await using app = await (await site.spawn(() => ({ LIMIT: '3' }))).listening();
  const ann = await app.register();
  const [laptop, phone] = [await app.addDevice(ann), await app.addDevice(ann, remembered)];
  const tablet = await app.logIn(ann, remembered);
  const scripts = await logInOften(app, ann, SCRIPT_LOGINS - 1);
  // Logins that race can each take the last place, until the next one.
  scripts.push(await app.logIn(ann, {}, script()));
  assert.equal(await countIn(app, [laptop, phone]), 2, 'a script evicted a device');
  assert.equal((await site.keys(ann)).length, 2 + PENDING_MAX, 'the records of a script must be bounded');

  // The script can take so long that the laptop's login is no longer recent enough to end a device.
  await app.call(laptop, 'confirm');
  await using page = await DevicesPage.open(app, laptop);
  const rows = page.rows(SCRIPT_ADDRESS);
  assert.equal(await rows.count(), 1, 'the script must be one row');
  assert.match(await rows.innerText(), new RegExp(`\\b${PENDING_MAX - 1}\\b`), 'the row must count its logins');
  await page.press(rows.getByRole('button'));
  assert.equal(await rows.count(), 0, 'the page shows ended logins');
  assert.equal(await countIn(app, scripts), 0, 'a login outlived the end of its row');
  assert.equal(await countIn(app, [tablet, laptop, phone]), 3, 'the script or its end logged a browser out');
  return `${SCRIPT_LOGINS} logins evict no device, and one button ends them all`;
}

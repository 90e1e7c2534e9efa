/** Takes the manual's pictures of the Sessions page and of a user's page. */
import { randomBytes } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import type { Browser } from 'playwright-core';
import { sleep } from '../../test-kit/src/waiting.ts';
import { ClusterProcess } from './cluster-process.ts';
import { addNode, redisOf } from './redis-node.ts';

const DAY_MS = 86_400_000;
const devices = ['Firefox on Windows', 'Safari on iOS', 'Chrome on macOS', 'Chrome on Android'] as const;

export function picturePath(name: string): string {
  return fileURLToPath(new URL(`../../docs/operating/${name}.png`, import.meta.url));
}

export async function takeSessionPictures(browser: Browser): Promise<void> {
  await using cluster = await ClusterProcess.start(0);
  const node = await addNode(cluster);
  using redis = redisOf(node);
  await redis.select(5);
  let logins = 0;
  const logIn = async (user: string, device: string, ttlMs = 14 * DAY_MS, letter = 'd'): Promise<string> => {
    const key = `shop:login:${letter}${randomBytes(16).toString('hex').slice(1)}`;
    const value = JSON.stringify({ agent: '', address: `203.0.113.${(++logins * 37) % 250}` });
    const limit = letter === 'd' ? ['LIMIT', 3, 'PREFIX', 'shop:login:d'] : [];
    await redis.call('SESSION.CREATE', key, user, value, 'PX', ttlMs, 'DEVICE', device, ...limit);
    await sleep(400);
    return key;
  };
  const ann = 'ann@example.com';
  await logIn(ann, 'Edge on Windows', 1_000);
  await redis.del(await logIn(ann, 'Safari on macOS'));
  await logIn('bob@example.com', devices[0]);
  for (const [at, device] of devices.entries()) {
    await logIn(`${1_041 + 17 * at}`, device);
    await logIn(ann, device);
  }
  await logIn(ann, 'Firefox on Linux', 3_600_000, 'i');
  await sleep(2_500);

  await using page = await browser.newPage({ viewport: { width: 1_280, height: 600 } });
  const take = async (name: string, text: string): Promise<void> => {
    await page.getByText(text).first().waitFor();
    await page.screenshot({ path: picturePath(name), fullPage: true });
  };
  await page.goto(new URL('#/sessions', await node.httpOrigin()).href);
  await take('dashboard-sessions', 'logged in');
  await page.getByRole('link', { name: ann }).first().click();
  await take('dashboard-user', 'The history is complete');
  await page.emulateMedia({ colorScheme: 'dark' });
  await page.setViewportSize({ width: 390, height: 844 });
  await page.screenshot({ path: picturePath('dashboard-user-phone') });
}

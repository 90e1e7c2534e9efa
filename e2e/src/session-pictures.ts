/** Takes the manual's pictures of the Sessions page and of a user's page. */
import { randomBytes } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import type { Browser } from 'playwright-core';
import { sleep } from '../../test-kit/src/waiting.ts';
import { ClusterProcess } from './cluster-process.ts';
import { addNode, redisOf } from './redis-node.ts';

const DAY_MS = 86_400_000;
const WEBKIT = 'AppleWebKit/537.36 (KHTML, like Gecko)';
const agents = {
  firefox: 'Mozilla/5.0 (Windows NT 10.0; Win64; x64; rv:140.0) Gecko/20100101 Firefox/140.0',
  linux: 'Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0',
  edge: `Mozilla/5.0 (Windows NT 10.0; Win64; x64) ${WEBKIT} Chrome/140.0.0.0 Safari/537.36 Edg/140.0.0.0`,
  mac: `Mozilla/5.0 (Macintosh; Intel Mac OS X 10_15_7) ${WEBKIT} Chrome/140.0.0.0 Safari/537.36`,
  android: `Mozilla/5.0 (Linux; Android 10; K) ${WEBKIT} Chrome/140.0.0.0 Mobile Safari/537.36`,
  iphone:
    'Mozilla/5.0 (iPhone; CPU iPhone OS 18_6 like Mac OS X) AppleWebKit/605.1.15 Version/18.6 Mobile/15E148 Safari/604.1',
};

export function picturePath(name: string): string {
  return fileURLToPath(new URL(`../../docs/operating/${name}.png`, import.meta.url));
}

export async function takeSessionPictures(browser: Browser): Promise<void> {
  await using cluster = await ClusterProcess.start(0);
  const node = await addNode(cluster);
  const createToken = async (name: string, role: string): Promise<string> =>
    (await cluster.run('token', 'create', name, '--role', role, '--prefix', 'shop:')).trim();
  using redis = redisOf(node);
  await redis.auth(await createToken('shop', 'app'));
  const helpdesk = { authorization: `Bearer ${await createToken('alice', 'helpdesk')}` };
  let logins = 0;
  /** Sends what a login package sends, for a login and for its next request. */
  const logIn = async (user: string, agent: string, ttlMs = 14 * DAY_MS, letter = 'd'): Promise<string> => {
    const key = `shop:login:${letter}${randomBytes(16).toString('hex').slice(1)}`;
    const address = `203.0.113.${(++logins * 37) % 250}`;
    const limit = letter === 'd' ? ['LIMIT', 3, 'PREFIX', 'shop:login:d', 'PENDING'] : [];
    const options = ['PX', ttlMs, 'AGENT', agent, ...limit, 'ADDRESS', address];
    await redis.call('SESSION.CREATE', key, user, JSON.stringify({ agent, address }), ...options);
    await redis.call('SESSION.CHECK', key, user);
    await sleep(400);
    return key;
  };
  const ann = '4217';
  await logIn(ann, agents.edge, 1_000);
  await redis.call('SESSION.END', await logIn(ann, agents.mac), 'REASON', 'logout');
  await logIn(ann, agents.android);
  const ending = `v1/devices?${new URLSearchParams({ user: ann, device: 'all', reason: 'lost phone, ticket 4711' })}`;
  await sleep(1_000);
  await fetch(new URL(ending, await node.httpOrigin()), { method: 'DELETE', headers: helpdesk });
  await logIn('3980', agents.firefox);
  let last = '';
  for (const [at, agent] of [agents.edge, agents.iphone, agents.mac, agents.firefox].entries()) {
    await logIn(`${1_041 + 17 * at}`, agent);
    last = await logIn(ann, agent);
  }
  await logIn(ann, agents.linux, 3_600_000, 'i');
  await redis.call('SESSION.CHECK', last, ann, 'ADDRESS', '198.51.100.23');
  await sleep(2_500);

  await using page = await browser.newPage({ viewport: { width: 1_280, height: 600 } });
  const take = async (name: string, text: string): Promise<void> => {
    await page.getByText(text).first().waitFor();
    await page.screenshot({ path: picturePath(name), fullPage: true });
  };
  await page.goto(new URL('#/sessions', await node.httpOrigin()).href);
  await take('dashboard-sessions', 'logged in');
  await page.getByRole('link', { name: ann }).first().click();
  // The pointer would otherwise open a device's tooltip.
  await page.mouse.move(0, 0);
  await take('dashboard-user', 'The history is complete');
  await page.emulateMedia({ colorScheme: 'dark' });
  await page.setViewportSize({ width: 390, height: 844 });
  await page.screenshot({ path: picturePath('dashboard-user-phone') });
}

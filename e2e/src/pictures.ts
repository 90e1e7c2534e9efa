/**
 * `npm run pictures`: retakes the manual's pictures of the dashboard. It needs Chromium, and an idle machine. With the
 * argument `sessions`, it takes only those of the pages for sessions and users, which need no load.
 */
import assert from 'node:assert/strict';
import { randomBytes, randomInt } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { temporaryDirectory } from '../../test-kit/src/temporary-directory.ts';
import { inParallel, sleep } from '../../test-kit/src/waiting.ts';
import { executablePath, launch } from './browser.ts';
import { ClusterProcess } from './cluster-process.ts';
import { ProxyProcess } from './proxy-process.ts';
import { picturePath, takeSessionPictures } from './session-pictures.ts';

const SESSIONS = 50_000;
/** Every fifth page view also saves its session. */
const PAGE_VIEWS_PER_SECOND = 250;
/** The charts show a minute of latencies that each cover a minute. */
const SETTLE_MS = 130_000;

await using browser = await launch(executablePath ?? assert.fail('install Chromium'));
await takeSessionPictures(browser);
if (process.argv.includes('sessions')) {
  await browser.close();
  process.exit();
}

await using scratch = await temporaryDirectory();
const [rootSecret, tokenFile] = [randomBytes(32).toString('hex'), join(scratch.path, 'token')];
await writeFile(tokenFile, rootSecret, { mode: 0o600 });
const backups = ['--backup-dir', join(scratch.path, 'backups'), '--backup-every', '1h'];
await using cluster = await ClusterProcess.start(3, ['--token-file', tokenFile, ...backups]);
const password = (await cluster.run('token', 'create', 'shop', '--role', 'app', '--token-file', tokenFile)).trim();
const proxies = await Promise.all([0, 1].map(() => ProxyProcess.start(cluster.addresses)));
const clients = proxies.map(({ port }) => new Redis({ host: '127.0.0.1', port, password }).on('error', () => {}));
const anyClient = (): Redis => clients[randomInt(clients.length)] ?? assert.fail();
const save = (id: number) => anyClient().set(`sess:${id}`, randomBytes(256).toString('hex'), 'EX', 1_800);

try {
  await inParallel(SESSIONS, 128, save);
  let views = 0;
  const startMs = performance.now();
  const traffic = setInterval(() => {
    for (; views < ((performance.now() - startMs) * PAGE_VIEWS_PER_SECOND) / 1_000; views += 1) {
      const id = randomInt(SESSIONS);
      anyClient()
        .get(`sess:${id}`)
        .catch(() => {});
      if (views % 5 === 0) save(views % 50 === 0 ? SESSIONS + views : id).catch(() => {});
    }
  }, 5).unref();
  const httpCredentials = { username: 'root', password: rootSecret };
  const page = await browser.newPage({ viewport: { width: 1_280, height: 600 }, httpCredentials });
  const take = async (name: string, heading: string): Promise<void> => {
    await page.getByRole('heading', { name: heading }).first().waitFor();
    await page.screenshot({ path: picturePath(name), fullPage: true });
  };
  await sleep(SETTLE_MS);
  const [first, second, third] = cluster.nodes;
  await page.goto((await first?.httpOrigin()) ?? '');
  await page.getByRole('button', { name: '1 min', exact: true }).click();
  await take('dashboard', 'Healthy');
  await page.emulateMedia({ colorScheme: 'dark' });
  await take('dashboard-dark', 'Healthy');
  await page.emulateMedia({ colorScheme: 'light' });

  await anyClient().set('sess:large', randomBytes(1_000_000).toString('hex'), 'EX', 1_800);
  await anyClient().keys('sess:4242*');
  await anyClient().eval('local sum = 0 for i = 1, 3e6 do sum = sum + i end return 1', 0);
  await page.getByRole('link', { name: 'Slow log' }).click();
  await sleep(3_000);
  await take('dashboard-slow-log', '');
  await page.getByRole('link', { name: 'Overview' }).click();

  await third?.kill();
  await sleep(15_000);
  await take('dashboard-node-down', 'one more failure');
  await second?.kill();
  await sleep(8_000);
  await take('dashboard-no-majority', 'No quorum');
  clearInterval(traffic);
} finally {
  for (const client of clients) client.disconnect();
  await Promise.all(proxies.map((proxy) => proxy.kill()));
}

/** Under ASGI, Django runs any number of requests at once, each in its own thread. */
import assert from 'node:assert/strict';
import { setTimeout } from 'node:timers/promises';
import { until } from '../../../../test-kit/src/waiting.ts';
import { App, summaryOf } from '../app.ts';
import { Browser } from '../browser.ts';
import type { Case } from '../cases/index.ts';
import type { Site } from '../site.ts';

const PAGES = 160;
/** The size of redis-py's pool. */
const CONNECTIONS = 100;
const PAUSE_MS = 2_000;

async function pause(site: Site): Promise<void> {
  const { workspace, settings } = (await site.pair())[0].instance;
  // With the sessions in SQL, the package is the first to wait for the proxy.
  const replacements = () => ({ 'sessions.backends.cache"': 'sessions.backends.db"' });
  await using app = await App.spawn({ ...site.framework, replacements }, workspace, settings);
  await app.listening();
  const ann = await app.register();
  const laptop = await app.addDevice(ann);
  const proxy = site.servers.store.proxies[0] ?? assert.fail();
  using watch = site.servers.tap.watch(([name = '']) => ['HELLO', 'AUTH', 'SESSION.CHECK'].includes(name));
  proxy.freeze();
  const pages = Promise.all(Array.from({ length: PAGES }, () => app.send(laptop, '')));
  try {
    await until('all connections wait', async () => watch.commands.length >= CONNECTIONS, 60_000);
    await setTimeout(PAUSE_MS);
  } finally {
    proxy.thaw();
  }
  const failures = (await pages).filter(({ status, body }) => status !== 200 || !body.includes(ann.name));
  assert.deepEqual(failures.map(summaryOf), [], 'a pause must only delay the pages');
}

/** uvicorn trusts the reverse proxy by its address, as the manual says. That proxy appends the client's address. */
async function forwardedAddress(site: Site): Promise<void> {
  const [first] = await site.pair();
  const ann = await first.register();
  await first.addDevice(ann, {}, new Browser({ 'x-forwarded-for': '203.0.113.9, 192.0.2.1' }));
  assert.deepEqual((await first.listOf(ann))[0]?.addresses, ['192.0.2.1'], 'the client chose its address');
}

export const asgiCases: Readonly<Record<string, Case>> = {
  pause: { run: pause, needs: 'tap', isSlow: true, isAlone: true },
  'forwarded-address': { run: forwardedAddress },
};

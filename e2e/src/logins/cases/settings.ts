/** Wrong settings, and the stand-in. Each case starts an instance of its own. */
import assert from 'node:assert/strict';
import { freePort } from '../../../../test-kit/src/free-port.ts';
import { startRedisServer } from '../../../../test-kit/src/redis-server.ts';
import { until } from '../../../../test-kit/src/waiting.ts';
import { type App, PASSWORD, remembered, summaryOf } from '../app.ts';
import { Browser } from '../browser.ts';
import type { Settings } from '../framework.ts';
import type { Urls } from '../servers.ts';
import type { Site } from '../site.ts';

const LOG_TIMEOUT_MS = 20_000;

/** The application must refuse to start, or fail a login, with a message that matches. */
async function assertExplains(site: Site, change: (urls: Urls) => Partial<Settings>, pattern: RegExp): Promise<void> {
  const ann = await (await site.pair())[0].register();
  await using app = await site.spawn(change);
  let body = '';
  if (await app.listening().catch(() => undefined)) {
    const reply = await app.send(new Browser(), `login/${ann.name}`, { password: PASSWORD });
    assert.ok(reply.status >= 500, `the login must be an error: ${summaryOf(reply)}`);
    body = reply.body;
  }
  await until('a message', async () => pattern.test(body + app.log), app.hasEnded ? 0 : LOG_TIMEOUT_MS).catch(() =>
    assert.fail(`no message matches ${pattern}: ${body.slice(0, 500)}${app.log.slice(-1_000)}`),
  );
  const token = /:([^:@/]+)@/.exec(app.instance.settings.LOGINS_URL)?.[1];
  assert.ok(token === undefined || !(body + app.log).includes(token), 'a message contains the token');
}

export async function wrongUrl(site: Site): Promise<void> {
  const address = `@127.0.0.1:${await freePort()}`;
  await assertExplains(
    site,
    ({ logins }) => ({ LOGINS_URL: logins.replace(/@[^/]+/, address) }),
    /Holdfast.*(proxy|URL)/i,
  );
}

export function wrongToken(site: Site): Promise<void> {
  const mistyped = (url: string): string =>
    url.replace(/(.)(....@)/, (_, one, rest) => (one === 'a' ? 'b' : 'a') + rest);
  return assertExplains(site, ({ logins }) => ({ LOGINS_URL: mistyped(logins) }), /Holdfast.*token/i);
}

export function wrongScope(site: Site): Promise<void> {
  return assertExplains(
    site,
    ({ scopedLogins }) => ({ LOGINS_URL: scopedLogins, PREFIX: 'blog:' }),
    /Holdfast.*token/i,
  );
}

export async function oldServer(site: Site): Promise<void> {
  const token = crypto.randomUUID();
  await using server = await startRedisServer();
  await server.redis.config('SET', 'requirepass', token);
  await assertExplains(
    site,
    () => ({ LOGINS_URL: `redis://:${token}@127.0.0.1:${server.port}` }),
    /Holdfast.*upgrade/i,
  );
}

export function standInInProduction(site: Site): Promise<void> {
  return assertExplains(site, () => ({ LOGINS_URL: 'memory://', PRODUCTION: '1' }), /memory:\/\//);
}

export async function standIn(site: Site): Promise<void> {
  const start = async (): Promise<App> => (await site.spawn(() => ({ LOGINS_URL: 'memory://' }))).listening();
  const [old, [real]] = await Promise.all([site.withoutPackage(), site.pair()]);
  await using app = await start();
  const ann = await app.register();
  const [laptop, phone] = [await app.logIn(ann), await app.logIn(ann, remembered)];
  assert.deepEqual(await site.keys(ann), [], 'the stand-in used the server');
  // PHP forgets a process's memory after each request, so only this device is certain to be listed.
  assert.ok(
    (await app.list(laptop)).some(({ isCurrent }) => isCurrent),
    'the stand-in does not list this device',
  );
  for (const browser of [phone, await old.logIn(ann), await real.logIn(ann)])
    assert.equal(await app.user(browser), ann.name, 'the stand-in refused a login that it has not ended');
  await app.call(laptop, 'others');
  assert.equal(await app.user(laptop), ann.name, 'ending the other devices logged this one out');
  await app.call(laptop, 'logout');
  assert.equal(await app.user(laptop), null, 'a logout failed');
  await until('the stand-in logs a warning', async () => app.log.includes('memory://'), LOG_TIMEOUT_MS);
}

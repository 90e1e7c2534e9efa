/** Python's API without a framework, and the manual's recipe for FastAPI. They use only the servers and the package of a site. */
import assert from 'node:assert/strict';
import { createHash, randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { until } from '../../../../test-kit/src/waiting.ts';
import { PATH } from '../../applications/install.ts';
import { Program } from '../../program.ts';
import { App } from '../app.ts';
import { FIREFOX } from '../browser.ts';
import type { Case } from '../cases/index.ts';
import { Relay } from '../relay.ts';
import type { Site } from '../site.ts';
import { inClone } from '../workspace.ts';
import { installedIn } from './python.ts';

export const fastApiBlocks = ['fastapi-logins', 'fastapi-routes'];
const WATCHERS = 10_000;
/** On a busy machine, one command for all records would outlast the proxy's timeout. */
const BATCH_KEYS = 250;
const TIMEOUT_MS = 30_000;

async function setupOf(site: Site) {
  const { workspace, settings } = (await site.pair())[0].instance;
  const python = ['env', `PYTHONPATH=${installedIn(workspace)}`, 'python', '-B'];
  // Other cases count the keys of the site's own prefix.
  return { workspace, settings, python, prefix: `api${randomUUID().slice(0, 6)}:` };
}

/** The package's tests of the API, which otherwise run on the stand-in. */
async function api(site: Site): Promise<void> {
  const { workspace, settings, python } = await setupOf(site);
  const tests = join(workspace.source, 'tests/test_api.py');
  await workspace.run(['env', `LOGINS_URL=${settings.LOGINS_URL}`, ...python, tests]);
}

async function fastApi(site: Site): Promise<void> {
  const { workspace, settings, python, prefix } = await setupOf(site);
  using relay = await Relay.to(settings.LOGINS_URL);
  const variant = {
    ...site.framework,
    files: { 'recipe.py': fastApiBlocks },
    env: { JWT_KEY: randomUUID() },
    command: () => [...python, inClone('e2e/src/logins/programs/fastapi_shop.py')],
  };
  await using app = await App.spawn(variant, workspace, { ...settings, LOGINS_URL: relay.url, PREFIX: prefix });
  await app.listening();
  const send = (method: string, path: string, token = '') =>
    fetch(`${app.origin}/${path}`, { method, headers: { authorization: `Bearer ${token}`, 'user-agent': FIREFOX } });
  const logIn = async (path: string) =>
    ((await (await send('POST', path)).json()) as { access_token: string }).access_token;
  const statuses = (...tokens: string[]) =>
    Promise.all(tokens.map(async (token) => (await send('GET', 'me', token)).status));

  const [ann, bob] = [randomUUID(), randomUUID()];
  const [laptop, phone, tablet, desk, bystander] = [
    await logIn(`token/${ann}`),
    await logIn(`token/${ann}`),
    await logIn(`token/${ann}`),
    await logIn(`token/${ann}`),
    await logIn(`token/${bob}`),
  ];
  assert.deepEqual(await statuses(laptop, phone, tablet, desk), [200, 200, 200, 200]);
  assert.deepEqual(await statuses('forged', `${laptop}x`, await logIn(`earlier-token/${ann}`)), [401, 401, 401]);

  await relay.cut(async () => {
    const replies = await Promise.all([
      send('GET', 'me', laptop),
      send('POST', 'logout', laptop),
      send('POST', `token/${ann}`),
    ]);
    for (const { status, url } of replies) assert.equal(status, 503, `${url} in an outage`);
  });

  const devices = (await (await send('GET', 'devices', laptop)).json()) as Record<string, unknown>[];
  assert.deepEqual(
    devices.map(({ name, is_current }) => [name, is_current]),
    [true, false, false, false].map((isCurrent) => ['Firefox on Windows', isCurrent]),
  );
  assert.equal((await send('DELETE', `devices/${devices[1]?.id}`, bystander)).status, 404);
  assert.equal((await send('DELETE', `devices/${devices[1]?.id}`, laptop)).status, 200);
  assert.equal((await send('POST', 'logout', tablet)).status, 200);
  assert.deepEqual(await statuses(laptop, phone, tablet, desk), [200, 401, 401, 200]);

  await site.servers.store.cluster.run('delete', '--user', ann);
  assert.deepEqual(await statuses(laptop, desk, bystander), [401, 401, 200], 'the statuses after a deletion');
}

async function watchers(site: Site): Promise<string> {
  const { settings, python, prefix } = await setupOf(site);
  const keyOf = (at: number): string =>
    `${prefix}login:d${createHash('sha256').update(`${at}`.padStart(32, '0')).digest('hex').slice(0, 31)}`;
  const keys = Array.from({ length: WATCHERS }, (_, at) => keyOf(at));
  const batches = Array.from({ length: WATCHERS / BATCH_KEYS }, (_, at) =>
    keys.slice(at * BATCH_KEYS, (at + 1) * BATCH_KEYS),
  );
  for (const batch of batches) await site.redis.mset(batch.flatMap((key) => [key, '{}']));
  using relay = await Relay.to(settings.LOGINS_URL);
  const script = inClone('e2e/src/logins/programs/python_watchers.py');
  await using program = new Program([...python, script, relay.url, prefix, `${WATCHERS}`], { env: { PATH } });
  const ended: number[] = [];
  createInterface(program.child.stdout).on('line', (line) => ended.push(Number(line)));
  const timeUntilEnd = async (at: number): Promise<number> => {
    const startMs = performance.now();
    await program.until(() => ended.includes(at), TIMEOUT_MS);
    return Math.round(performance.now() - startMs);
  };

  // The last watch has no record.
  await timeUntilEnd(WATCHERS);
  await site.redis.del(keyOf(7));
  const deletionMs = await timeUntilEnd(7);
  assert.equal(relay.connections, 1, 'all watches must share one connection');
  await relay.cut(async () => {
    await site.redis.del(keyOf(WATCHERS - 1));
    await program.printed(/Cannot watch/, TIMEOUT_MS);
  });
  const returnMs = await timeUntilEnd(WATCHERS - 1);

  program.child.stdin.write('stop\n');
  await until('the connection closes', async () => relay.connections === 0, TIMEOUT_MS);
  program.child.stdin.end();
  await program.succeeded();
  assert.deepEqual(ended, [WATCHERS, 7, WATCHERS - 1], 'each ended login must call back once, and no other');
  for (const batch of batches) await site.redis.del(batch);
  return `of ${WATCHERS} watches on one connection, one fires ${deletionMs} ms after a deletion, and ${returnMs} ms after an outage`;
}

export const apiCases: Readonly<Record<string, Case>> = {
  api: { run: api },
  fastapi: { run: fastApi },
  watchers: { run: watchers, isAlone: true },
};

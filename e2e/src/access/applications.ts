import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { Client } from '@holdfast/client';
import { freePort } from '../../../bench/src/free-port.ts';
import { HoldfastStore } from '../../../packages/express-session/src/index.ts';
import { applications } from '../redis-applications/applications.ts';
import { serveExpress } from '../redis-applications/express.ts';
import { RunningApplication } from '../redis-applications/running.ts';
import type { SecuredCluster } from './secured-cluster.ts';

export async function checkApplications(cluster: SecuredCluster): Promise<string> {
  const { process, redisPort } = cluster.last;
  const unchanged = [
    { name: 'Express', db: 0, scope: ['--prefix', 'sess:'] },
    { name: 'Django', db: 2, scope: ['--db', '2'] },
  ];
  for (const { name, db, scope } of unchanged) {
    const application = applications.find((one) => one.name.startsWith(name)) ?? assert.fail(name);
    const url = `redis://${name}:${await cluster.createToken(name, ...scope)}@127.0.0.1:${redisPort}/${db}`;
    const command: typeof application.command = (...args) => [
      'env',
      `REDIS_URL=${url}`,
      ...application.command(...args),
    ];
    const running = await RunningApplication.start({ ...application, command }, redisPort, 600);
    await visit(running.origin).finally(() => running.stop());
  }
  const client = new Client({ nodes: process.address, token: await cluster.createToken('shop', '--prefix', 'shop:') });
  const port = await freePort();
  const server = createServer(serveExpress(new HoldfastStore({ client, prefix: 'shop:' }), 600_000)).listen(
    port,
    '127.0.0.1',
  );
  try {
    await visit(`http://127.0.0.1:${port}`);
    await assert.rejects(client.get('sess:other'), { code: 'FORBIDDEN' });
  } finally {
    server.close();
    await client.close();
  }
  return 'Express (native store, connect-redis) and Django run with scoped tokens';
}

/** Logs in, changes the session, and logs out. */
async function visit(origin: string): Promise<void> {
  const cookie = (await fetch(`${origin}/login/alice`)).headers.get('set-cookie')?.split(';')[0] ?? '';
  const get = async (path: string): Promise<string> => {
    const response = await fetch(origin + path, { headers: { cookie } });
    assert.equal(response.status, 200);
    return response.text();
  };
  await get('/keep/book');
  assert.match(await get('/'), /alice.*book/);
  await get('/logout');
  assert.doesNotMatch(await get('/'), /alice/);
}

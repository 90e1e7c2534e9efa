import assert from 'node:assert/strict';
import { rename, writeFile } from 'node:fs/promises';
import { Client } from '@holdfast/client';
import { Redis } from 'ioredis';
import { sleep, until } from '../../../test-kit/src/waiting.ts';
import type { SecuredCluster } from './secured-cluster.ts';

/** Follows the documented steps, one node at a time, under writes with the root secret and with a token. */
export async function checkRotation(cluster: SecuredCluster): Promise<string> {
  const [old, next] = [cluster.root, cluster.newSecret()];
  const nodes = cluster.last.process.address;
  const root = new Client({ nodes, token: [old, next] });
  const token = await cluster.createToken('rotation');
  const app = new Client({ nodes, token });
  const redis = new Redis(cluster.last.redisPort, '127.0.0.1', { password: token, retryStrategy: null });
  const failures: unknown[] = [];
  let writes = 0;
  let isDone = false;
  await root.store('counter', { n: 0 });
  const increments = [
    () => root.increment('counter', 'n'),
    () => app.increment('counter', 'n'),
    () => redis.hincrby('counter', 'n', 1),
  ];
  const load = increments.map(async (increment) => {
    for (; !isDone; writes++) {
      await increment().catch((error: unknown) => failures.push(error));
      await sleep(10);
    }
  });
  try {
    for (const { tokenFile, httpPort } of cluster.nodes) {
      await writeFile(`${tokenFile}.next`, next, { mode: 0o600 });
      await until('the next secret works', async () => (await cluster.http(httpPort, '/', next)) === 200);
      assert.equal(await cluster.http(httpPort, '/', old), 200);
    }
    await until(
      'doctor gives the last step',
      async () => /rename the/.test((await cluster.attempt('doctor')).stdout),
      60_000,
    );
    for (const { tokenFile, httpPort } of cluster.nodes) {
      await rename(`${tokenFile}.next`, tokenFile);
      await until('the old secret is refused', async () => (await cluster.http(httpPort, '/', old)) === 401);
    }
    cluster.root = next;
    await cluster.run('token', 'list');
    isDone = true;
    await Promise.all(load);
    assert.deepEqual([failures, await redis.hget('counter', 'n')], [[], String(writes)]);
    return `the root secret was rotated under ${writes} writes; none failed or was applied twice`;
  } finally {
    isDone = true;
    redis.disconnect();
    await Promise.all([root.close(), app.close()]);
  }
}

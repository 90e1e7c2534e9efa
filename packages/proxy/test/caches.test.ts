// Tier: short
import assert from 'node:assert/strict';
import { startRedisNode } from '../../../test-kit/src/redis-node.ts';
import { TestCluster, until } from './test-cluster.ts';

describe('a cache behind a proxy', () => {
  it('is kept within its size by a node without a Redis listener', async () => {
    await using cluster = new TestCluster();
    cluster.servers.push(await startRedisNode({ redisCaches: [{ database: 1, sizeBytesMax: 20_000 }] }, false));
    const redis = (await cluster.addProxy()).connect({ db: 1 });
    await Promise.all(Array.from({ length: 40 }, (_, at) => redis.set(`page:${at}`, 'x'.repeat(1_000))));
    await until('keys are evicted', async () => (await redis.dbsize()) <= 20);
    assert.ok((await redis.dbsize()) > 0);
  });
});

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { useRedisNode } from '../../../test-kit/src/redis-node.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import { prefixOf } from '../src/values/ids.ts';

describe('a database that is a cache', () => {
  const caches = [
    { database: 1, sizeBytesMax: 100_000 },
    { database: 2, sizeBytesMax: 100_000, unusedMsMax: 1_500 },
  ];
  const server = useRedisNode({ redis: { listen: '127.0.0.1:0', caches } });
  const cache = server.connect({ db: 1 });
  const sessions = server.connect();

  it('evicts the least recently used keys beyond its size, and no sessions', async () => {
    const value = 'x'.repeat(1_000);
    await cache.mset(...Array.from({ length: 50 }, (_, i) => [`old:${i}`, value]).flat());
    await sessions.mset(...Array.from({ length: 150 }, (_, i) => [`sess:${i}`, value]).flat());
    // Ages have a resolution of 10%, so this difference shows even if the eviction scan is ten seconds late.
    await sleep(1_500);
    await cache.get('old:7');
    // Reads are counted once a second.
    const client = server.node.client();
    const filter = { prefix: `${prefixOf(1)}old:7` };
    await until('eviction', async () => (await client.list(filter)).items[0]?.metadata.accessCount === 1);
    await cache.mset(...Array.from({ length: 60 }, (_, i) => [`new:${i}`, value]).flat());
    await until('eviction', async () => (await cache.dbsize()) <= 99);
    assert.equal((await cache.keys('new:*')).length, 60);
    assert.equal(await cache.exists('old:7'), 1);
    assert.ok((await cache.keys('old:*')).length >= 25, 'it lost more than it had to');
    assert.equal((await sessions.keys('sess:*')).length, 150);
  });

  it('counts a large collection with all its members', async () => {
    const other = new Redis(server.port, server.host, { db: 2 });
    const replies = await other
      .multi()
      .rpush('list', ...Array<string>(200).fill('x'.repeat(1_000)))
      .expire('list', 100)
      .exec();
    await until('eviction', async () => (await other.exists('list')) === 0).finally(() => other.disconnect());
    assert.deepEqual(replies?.[0], [null, 200]);
  });

  it('evicts idle keys after its TTL, unless they have their own expiry', async () => {
    const timed = new Redis(server.port, server.host, { db: 2 });
    await timed.set('unused', '1');
    await timed.set('own', '1', 'EX', 100);
    await until('eviction', async () => (await timed.exists('unused')) === 0);
    assert.equal(await timed.exists('own'), 1);
    assert.ok((await cache.dbsize()) > 0);
    timed.disconnect();
  });
});

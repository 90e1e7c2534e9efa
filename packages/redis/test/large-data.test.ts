import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { limits } from '@holdfast/protocol';
import { Redis } from 'ioredis';
import { startRedisNode } from '../../../test-kit/src/redis-node.ts';
import { Client } from '../../client/src/index.ts';
import { idOf, keyOf, prefixesOf } from '../src/values/ids.ts';

describe('long keys and large values', () => {
  it('have ids within the limit, which give the key back and match its prefixes', () => {
    for (const length of [511, 512, 513, 514, 515, 32_768]) {
      for (const key of [0xff, 0x11, 0x61].map((byte) => Buffer.alloc(length, byte))) {
        const id = idOf(15, key);
        assert.ok(Buffer.byteLength(id) <= limits.idBytesMax);
        assert.ok(keyOf(15, id)?.equals(key));
        assert.ok(prefixesOf(15, key.subarray(0, -1)).some((prefix) => id.startsWith(prefix)));
      }
    }
  });

  it('replicate through a follower', async () => {
    await using leader = await startRedisNode();
    await using follower = await startRedisNode({ name: 'follower', join: [leader.node.address] });
    await using client = new Client({ nodes: [follower.node.address], leaderWrites: false, timeoutMs: 50_000 });
    const value = randomBytes(limits.valueBytesMax);
    assert.equal((await client.store('large', value)).sizeBytes, value.length + 5);
  });

  it("are refused as the new name of a user's session, and the error names that limit", async () => {
    await using server = await startRedisNode();
    const redis = new Redis(server.port, server.host);
    using _ = { [Symbol.dispose]: () => redis.disconnect() };
    await server.node.client().store('owned', 'data', { user: 'ann' });
    await assert.rejects(redis.rename('owned', 'k'.repeat(513)), {
      message: 'ERR the id of a session with a user is 513 bytes; the limit is 512, and nothing was written',
    });
    assert.deepEqual(await redis.keys('*'), ['owned']);
  });

  it('are stored whole, and one byte more is refused with nothing written', async () => {
    await using server = await startRedisNode();
    const redis = new Redis(server.port, server.host, { db: 15 });
    using _ = { [Symbol.dispose]: () => redis.disconnect() };
    const [key, value] = [randomBytes(32_768), randomBytes(limits.valueBytesMax)];
    await redis.set(key, value);
    await assert.rejects(redis.append(key, 'x'), /exceeds maximum allowed size/);
    await assert.rejects(redis.mset('a', 1, 'k'.repeat(32_769), 1), /the limit is 32768 bytes/);
    await assert.rejects(redis.multi().set('a', 1).set('k'.repeat(32_769), 1).exec(), /key is too long/);
    assert.ok((await redis.getBuffer(key))?.equals(value));
    assert.deepEqual(await redis.keysBuffer('*'), [key]);
    const [one, two] = ['1'.padStart(32_768), '2'.padStart(32_768)];
    const counts = await redis.multi().incr(one).incr(two).incr(one).exec();
    assert.deepEqual(
      counts?.map(([, count]) => count),
      [1, 1, 2],
    );
    await redis.hset('hash', 'f'.repeat(70_000), 'v');
    assert.equal(await redis.hget('hash', 'f'.repeat(70_000)), 'v');
  });
});

import assert from 'node:assert/strict';
import { setTimeout } from 'node:timers/promises';
import { limits } from '@holdfast/protocol';
import { useRedisNode } from '../../../test-kit/src/redis-node.ts';

const names = (count: number): string[] => Array.from({ length: count }, (_, i) => `m${i}`);

describe('the storage of Redis collections', () => {
  const server = useRedisNode({ tickMs: 500 });
  const redis = server.connect();

  beforeEach(() => redis.flushall());

  it('keeps the order, labels and value types of a native session that becomes a tree', async () => {
    const client = server.node.client();
    const data = Object.fromEntries(names(2_000).map((name, i) => [name, { i }]));
    await client.store('h', data, { user: 'u', ttlMs: 600_000 });
    await redis.hset('h', 'a', '1');
    await client.patch('h', { set: { b: 2 } });
    await redis.multi().hincrby('h', 'b', 1).rename('h', 'g').exec();
    const session = await client.get('g');
    assert.equal(JSON.stringify(session?.data), JSON.stringify({ ...data, a: '1', b: 3 }));
    assert.equal(session?.metadata.user, 'u');
    assert.ok((await redis.ttl('g')) > 0);
  });

  it('holds members of the largest size, and refuses to return them as one value', async () => {
    const large = Buffer.alloc(limits.valueBytesMax, 0xfe);
    await redis.zadd('z', 1, large, 1, 'a');
    await redis.hset('h', 'large', large, 'small', 'a');
    assert.equal(await redis.zrank('z', large), 1);
    assert.ok((await redis.hgetBuffer('h', 'large'))?.equals(large));
    await assert.rejects(redis.get('h'), /WRONGTYPE/);
    await assert.rejects(server.node.client().get('h'), { code: 'TOO_LARGE' });
    assert.deepEqual((await redis.scanStream({ type: 'zset' }).toArray()).flat(), ['z']);
  });

  it('discards the changes of an aborted script', async () => {
    await redis.rpush('l', ...names(2_000));
    const script = "redis.call('ltrim', 'l', 0, 0) redis.call('rpush', 'l', ARGV[1] .. ARGV[1])";
    await assert.rejects(redis.eval(script, 0, Buffer.alloc(4_500_000)), /exceed/);
    assert.deepEqual(await redis.lrange('l', 0, -1), names(2_000));
  });

  it('fails a transaction only if a watched tree has changed', async () => {
    await redis.sadd('s', ...names(500));
    for (const [member, expected] of [
      ['m1', [[null, 500]]],
      ['new', null],
    ] as const) {
      await redis.watch('s');
      await redis.sadd('s', member);
      assert.deepEqual(await redis.multi().scard('s').exec(), expected);
    }
  });

  it('frees all pages of a deleted tree without further writes', async () => {
    await redis.sadd('s', ...names(2_000));
    await redis.del('s');
    const client = server.node.client();
    // The shard hashes cover pages, so they are zero only when none is left.
    for (let hashes = ''; !/^0+$/.test(hashes); await setTimeout(100)) {
      hashes = (await client.execute<'check'>({ type: 'check' })).nodes[0]?.shardHashes?.join('') ?? '';
    }
  });

  it('shows each key once, with its type, and passes a check', async () => {
    await redis.sadd('set', ...names(2_000));
    await redis.rpush('list', ...names(2_000));
    await redis.hset('hash', ...names(2_000));
    await redis.zadd('zset', 1, 'a');
    assert.equal(await redis.dbsize(), 4);
    for (const type of await redis.keys('*')) assert.deepEqual(await redis.scan(0, 'TYPE', type), ['0', [type]]);
    assert.equal((await server.node.client().execute<'check'>({ type: 'check' })).equal, true);
  });
});

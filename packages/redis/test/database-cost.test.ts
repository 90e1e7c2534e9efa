import assert from 'node:assert/strict';
import { DATABASE_SIGN, prefixOf } from '@holdfast/protocol';
import { useRedisNode } from '../../../test-kit/src/redis-node.ts';
import { sleep } from '../../../test-kit/src/waiting.ts';
import { MergeCursor } from '../../tables/src/blocks/merge-cursor.ts';

const keys = 5_000;

describe('the cost of commands on a whole database', () => {
  const server = useRedisNode();
  const redis = server.connect({ db: 1 });

  before(async () => {
    await redis.mset(Array.from({ length: keys }, (_, i) => [`key:${i}`, 'v']).flat());
  });

  /** The reply, and how many passes over the keys it took. */
  async function measured<T>(command: () => Promise<T>): Promise<[reply: T, passes: number]> {
    const { next } = MergeCursor.prototype;
    let rows = 0;
    MergeCursor.prototype.next = function (this: MergeCursor) {
      rows += 1;
      return next.call(this);
    };
    try {
      return [await command(), Math.round(rows / keys)];
    } finally {
      MergeCursor.prototype.next = next;
    }
  }

  it('is no pass for DBSIZE and INFO', async () => {
    assert.deepEqual(await measured(() => redis.dbsize()), [keys, 0]);
    assert.deepEqual(await measured(async () => (await redis.info('keyspace')).includes(`keys=${keys},`)), [true, 0]);
  });

  it("is no pass for the counts with which a proxy answers DBSIZE, and these omit other databases' and expired keys", async () => {
    await using client = server.node.client();
    await client.store('native', 1);
    await client.store(`${prefixOf(11)}other`, 1);
    await client.store(`${prefixOf(1)}brief`, 1, { ttlMs: 1 });
    await sleep(5);
    assert.deepEqual(await measured(() => client.count({ prefix: prefixOf(1) })), [keys, 0]);
    assert.deepEqual(await measured(() => client.count({ prefix: DATABASE_SIGN })), [keys + 1, 0]);
    assert.equal(await client.count({ prefix: `${DATABASE_SIGN}1` }), keys + 1);
    assert.equal(await client.count({ prefix: `${prefixOf(1)}key:499` }), 11);
    await client.store(`${prefixOf(Number.NaN)}native`, 1);
    assert.equal(await client.count({ prefix: prefixOf(Number.NaN) }), 1);
  });

  it('is a few keys for RANDOMKEY, whose picks still come from the whole database', async () => {
    assert.equal((await measured(() => Promise.all(Array.from({ length: 8 }, () => redis.randomkey()))))[1], 0);
    const order = await redis.keys('*');
    const tenths = new Set<number>();
    for (let call = 0; call < 200; call += 1)
      tenths.add(Math.floor((10 * order.indexOf(String(await redis.randomkey()))) / keys));
    assert.deepEqual([...tenths].sort(), [0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
  });

  it('is one pass for KEYS and FLUSHDB', async () => {
    assert.deepEqual(await measured(async () => new Set(await redis.keys('*')).size), [keys, 1]);
    assert.deepEqual(await measured(() => redis.flushdb()), ['OK', 1]);
    assert.deepEqual(await redis.keys('*'), []);
    assert.equal(await redis.randomkey(), null);
  });
});

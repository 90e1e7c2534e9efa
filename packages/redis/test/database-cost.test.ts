import assert from 'node:assert/strict';
import { useRedisNode } from '../../../test-kit/src/redis-node.ts';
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

  it('is one pass for KEYS and FLUSHDB', async () => {
    assert.deepEqual(await measured(async () => new Set(await redis.keys('*')).size), [keys, 1]);
    assert.deepEqual(await measured(() => redis.flushdb()), ['OK', 1]);
    assert.deepEqual(await redis.keys('*'), []);
  });
});

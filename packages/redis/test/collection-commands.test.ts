/** What the differential test cannot compare: random choices, cursors, limits and unsupported commands. */
import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { useRedisNode } from '../../../test-kit/src/redis-node.ts';
import type { Call } from '../src/commands/call.ts';
import { WorkLimit } from '../src/commands/collections/work-limit.ts';
import { WorkTimeExceeded } from '../src/execution/interruptions.ts';

describe('commands on collections', () => {
  const members = Array.from({ length: 600 }, (_, i) => String(1_000 + i));
  const pairs = members.flatMap((member) => [member, member]);
  const server = useRedisNode({ tickMs: 500 });
  const redis = server.connect();

  beforeEach(() =>
    redis
      .multi()
      .flushall()
      .sadd('s', members)
      .hset('h', pairs)
      .zadd('z', ...pairs)
      .exec(),
  );

  for (const [key, remove, draw] of [
    ['h', 'hdel', 'hrandfield'],
    ['s', 'srem', 'srandmember'],
    ['z', 'zrem', 'zrandmember'],
  ] as const) {
    it(`${key}scan returns every member in small pages while members are removed`, async () => {
      const seen = new Set<string>();
      let [cursor, pages] = ['0', 0];
      do {
        const [next, items] = await redis[`${key}scan`](key, cursor, 'COUNT', 50);
        for (const item of items) seen.add(item);
        await redis.call(remove, key, 'absent', ...items.slice(20));
        [cursor, pages] = [next, pages + 1];
      } while (cursor !== '0');
      assert.deepEqual([...seen].sort(), members);
      assert.ok(pages >= 10);
    });

    it(`${draw} reaches every member, and repeats only for a negative count`, async () => {
      const distinct = async (count: number) => [...new Set((await redis.call(draw, key, count)) as string[])].sort();
      assert.equal((await distinct(599)).length, 599);
      assert.deepEqual(await distinct(-20_000), members);
      await assert.rejects(distinct(-1e15), /at most 250000 members/);
    });
  }

  it('SPOP removes exactly the members that it returns', async () => {
    const popped = await redis.spop('s', 250);
    assert.equal(popped.length, 250);
    assert.deepEqual([...popped, ...(await redis.smembers('s'))].sort(), members);
  });

  it('take an infinite score with a weight of 0 as 0, in any input of an intersection', async () => {
    await redis.multi().zadd('infinite', 'inf', 'a', '-inf', 'b').zadd('finite', 5, 'a', -5, 'b').exec();
    const results = { SUM: 'b -5 a 5', MIN: 'b -5 a 0', MAX: 'b 0 a 5' };
    for (const inputs of ['infinite finite WEIGHTS 0 1', 'finite infinite WEIGHTS 1 0']) {
      for (const [aggregate, expected] of Object.entries(results)) {
        const args = `2 ${inputs} AGGREGATE ${aggregate}`.split(' ');
        assert.deepEqual(await redis.call('ZINTER', ...args, 'WITHSCORES'), expected.split(' '));
        await redis.call('ZINTERSTORE', 'stored', ...args);
        assert.deepEqual(await redis.call('ZRANGE', 'stored', 0, -1, 'WITHSCORES'), expected.split(' '));
      }
    }
  });

  it('write nothing if they would read too many members', async () => {
    const transaction = redis.multi().del('h').zunionstore('s', 500, new Array(500).fill('z'));
    await assert.rejects(transaction.exec(), /at most 250000 members, and nothing was written/);
    assert.deepEqual([await redis.hlen('h'), await redis.scard('s')], [600, 600]);
  });

  it('COPY obeys the time limit', async () => {
    const step = mock.method(WorkLimit.prototype, 'step', () => {
      throw new WorkTimeExceeded('ERR too slow');
    });
    try {
      for (const key of ['h', 's', 'z']) await assert.rejects(redis.copy(key, 'copy'), /too slow/);
    } finally {
      step.mock.restore();
    }
    assert.equal(await redis.exists('copy'), 0);
  });

  it('refuse a reply that repeats a large member too often', async () => {
    await redis.sadd('large', 'x'.repeat(100_000));
    await assert.rejects(redis.srandmember('large', -1_000), /at most 67108864 bytes/);
  });

  it('keep the TTL when the only element of a list is rotated or replaced', async () => {
    await redis.multi().rpush('l', 'a').expire('l', 1_000).exec();
    await redis.rpoplpush('l', 'l');
    await redis.lset('l', 0, 'b');
    assert.ok((await redis.ttl('l')) > 0);
  });

  it('report their keys', async () => {
    const keysOf = (line: string) => redis.call('command', 'getkeys', ...line.split(' '));
    assert.deepEqual(await keysOf('zunionstore d 2 a b weights 1 2'), ['d', 'a', 'b']);
    assert.deepEqual(await keysOf('lmpop 2 a b left'), ['a', 'b']);
    assert.deepEqual(await keysOf('sort a store x store d get store alpha'), ['a', 'd']);
  });

  it('OBJECT ENCODING tells small values from large ones', async () => {
    await redis.zadd('small', 1, 'a');
    const encodings = await Promise.all(['small', 'z', 'absent'].map((key) => redis.object('ENCODING', key)));
    assert.deepEqual(encodings, ['listpack', 'skiplist', null]);
  });

  it('explain what is not supported', async () => {
    await assert.rejects(
      redis.geopos('b', 1),
      /ERR unknown command 'geopos'.*does not support geospatial indexes: keep/,
    );
    await assert.rejects(redis.eval("redis.call('GEOPOS', 'x')", 0), /does not support geospatial/);
  });
});

describe('the time limit of work on collections', () => {
  /** Each step takes 0.1 ms. Returns the time at which the work was aborted. */
  function abortedAtMs(commands: number, steps: number, mayStall = false): number | undefined {
    let nowMs = 0;
    const work = new WorkLimit({ monotonicMs: () => nowMs }, 50, () => mayStall);
    try {
      for (let i = 0; i < commands * steps; i += 1, nowMs += 0.1)
        (i % steps === 0 ? work.enter({} as Call) : work).step();
      return undefined;
    } catch (error) {
      assert.match(String(error), /ran longer than/);
      return Math.floor(nowMs / 100) * 100;
    }
  }

  it('ends it before an election, or later if followers were warned', () => {
    assert.equal(abortedAtMs(1, 20_000), 300);
    assert.equal(abortedAtMs(1, 20_000, true), 1_500);
  });

  it('is shared by large commands, and does not apply to small ones', () => {
    assert.equal(abortedAtMs(10, 2_000), 300);
    assert.equal(abortedAtMs(1_000, 20), undefined);
  });
});

import assert from 'node:assert/strict';
import { useRedisNode } from '../../../test-kit/src/redis-node.ts';

describe('SESSION.END', () => {
  const server = useRedisNode();
  const redis = server.connect();
  const create = (key: string, user: string) => redis.call('SESSION.CREATE', key, user, '{}', 'PX', 60_000);

  it('deletes like DEL, in the order of its connection', async () => {
    const replies = await Promise.all([
      create('a', 'ann'),
      redis.set('b', 'text'),
      redis.call('SESSION.END', 'a', 'REASON', 'logout'),
      redis.call('SESSION.END', 'b'),
      redis.call('SESSION.END', 'a'),
      redis.call('SESSION.CHECK', 'a', 'ann'),
      redis.get('b'),
      create('a', 'ann'),
      redis.exists('a'),
    ]);
    assert.deepEqual(replies, ['OK', 'OK', 1, 1, 0, 0, null, 'OK', 1]);
  });

  it('fails for no reason, and nor does SESSION.DELUSER', async () => {
    for (const reason of ['', '\0\n', 'é'.repeat(5_000), Buffer.of(0xff, 0xfe)]) {
      await Promise.all([create('c', 'bob'), create('d', 'bob')]);
      assert.equal(await redis.call('SESSION.END', 'c', 'REASON', reason), 1);
      assert.equal(await redis.call('SESSION.DELUSER', 'bob', 'REASON', reason), 1);
    }
  });

  it('deletes nothing if it gets a second key', async () => {
    await create('e', 'eve');
    await assert.rejects(redis.call('SESSION.END', 'e', 'f'), /syntax error/);
    assert.equal(await redis.exists('e'), 1);
  });
});

// Tier: short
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

  it('gives the history its reason, cut and cleaned, as SESSION.DELUSER does', async () => {
    const reasons = [
      ['logout', 'logout'],
      ['', null],
      ['\0\n', null],
      ['é'.repeat(5_000), 'é'.repeat(50)],
      [Buffer.of(0x61, 0xff), 'a\ufffd'],
    ] as const;
    for (const [at, [reason, stored]] of reasons.entries()) {
      const user = `bob ${at}`;
      await Promise.all([create('c', user), create('d', user)]);
      assert.equal(await redis.call('SESSION.END', 'c', 'REASON', reason), 1);
      assert.equal(await redis.call('SESSION.DELUSER', user, 'REASON', reason), 1);
      const { items } = await server.node.client().endedSessions(user);
      assert.deepEqual(
        items.map((item) => item.reason),
        [stored, stored],
      );
    }
  });

  it('deletes nothing if it gets a second key', async () => {
    await create('e', 'eve');
    await assert.rejects(redis.call('SESSION.END', 'e', 'f'), /syntax error/);
    assert.equal(await redis.exists('e'), 1);
  });
});

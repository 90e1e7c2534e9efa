// Tier: short
import assert from 'node:assert/strict';
import { useRedisNode } from '../../../test-kit/src/redis-node.ts';

describe('a key that is deleted and written again at once', () => {
  const server = useRedisNode();
  const redis = server.connect();
  const other = server.connect();

  const cases: Record<string, () => Promise<unknown>> = {
    'a pipeline': () => redis.pipeline().del('s').hset('s', 'x', 1).exec(),
    'a transaction': () => redis.multi().set('s', 1).unlink('s').hset('s', 'x', 1).exec(),
    'a script': () => redis.eval("redis.call('del', 's') redis.call('hset', 's', 'x', 1)", 0),
    'two connections': () => Promise.all([redis.del('s'), other.hset('s', 'x', 1)]),
    'removing the last field': () => redis.multi().hdel('s', 'user').hset('s', 'x', 1).exec(),
    'an expiry in the past': () => redis.multi().expire('s', 0).hset('s', 'x', 1).exec(),
    'renaming it away': () => redis.multi().rename('s', 'away').hset('s', 'x', 1).exec(),
    RENAME: () => redis.rename('fresh', 's'),
    'COPY REPLACE': () => redis.copy('fresh', 's', 'REPLACE'),
  };
  for (const [name, act] of Object.entries(cases)) {
    it(`is a new session after ${name}`, async () => {
      const client = server.node.client();
      await redis.hset('fresh', 'x', 1);
      const { revision } = await client.store('s', { user: 'ann' }, { user: 'ann' });
      const watch = client.watch();
      await watch.begin();
      await act();
      assert.equal((await client.save('s', revision, { set: { user: 'ann' } })).metadata, null);
      await client.store('end', 1);
      const events: string[] = [];
      for await (const { id, type } of watch) {
        if (id === 'end') break;
        if (id === 's') events.push(type);
      }
      // Two connections may be served in either order.
      const exists = name !== 'two connections' || (await redis.exists('s')) === 1;
      assert.deepEqual(events.slice(exists ? 0 : -1), exists ? ['delete', 'create'] : ['delete']);
    });
  }

  it('does not lower the number of keys in a transaction', async () => {
    const keys = Array.from({ length: 100 }, (_, i) => `k${i}`);
    await redis.mset(keys.flatMap((key) => [key, 'old']));
    await redis.multi([['del', ...keys], ...keys.map((key) => ['set', key, 'new'])]).exec();
    assert.deepEqual(new Set(await redis.mget(keys)), new Set(['new']));
  });

  it('keeps the pages of a list that is renamed away and back', async () => {
    const items = Array.from({ length: 3_000 }, (_, i) => `item ${i}`);
    await redis
      .multi()
      .rpush('a', ...items)
      .rpush('b', ...items, 'b')
      .exec();
    await redis.multi().rename('a', 'b').rename('b', 'a').rpush('b', 'new').exec();
    await server.node.client().cleanup();
    assert.deepEqual([await redis.lrange('a', 0, -1), await redis.lrange('b', 0, -1)], [items, ['new']]);
  });
});

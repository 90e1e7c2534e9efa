// Tier: short
import assert from 'node:assert/strict';
import { until, useCluster } from './test-cluster.ts';

describe('CLIENT NO-TOUCH', () => {
  const cluster = useCluster(2);
  const accessesOf = async (prefix: string): Promise<Record<string, number>> => {
    const counts: Record<string, number> = {};
    for await (const { id, metadata } of cluster.root.listAll({ prefix }))
      counts[id.slice(prefix.length)] = metadata.accessCount;
    return counts;
  };

  for (const route of ['leader', 'follower', 'proxy']) {
    it(`keeps reads through a ${route} from counting as accesses`, async () => {
      const options = { keyPrefix: `${route}:`, password: cluster.rootSecret };
      const redis =
        route === 'proxy'
          ? (await cluster.addProxy()).connect(options)
          : cluster.direct(options, route === 'leader' ? 0 : 1);
      await redis.mset('idle', 'a', 'touched', 'b', 'off', 'c', 'reset', 'd');
      await redis.hset('hash', 'field', 'e');
      const before = await accessesOf(options.keyPrefix);
      await redis.call('CLIENT', 'NO-TOUCH', 'ON');
      assert.equal(await redis.get('idle'), 'a');
      assert.deepEqual(await redis.hgetall('hash'), { field: 'e' });
      await redis.pipeline().get('idle').get('idle').exec();
      await redis.multi().get('idle').del('missing').exec();
      assert.equal(await redis.eval("return redis.call('GET', KEYS[1])", 1, 'idle'), 'a');
      await redis.touch('touched');
      await redis.call('CLIENT', 'NO-TOUCH', 'OFF');
      await redis.get('off');
      await redis.call('CLIENT', 'NO-TOUCH', 'ON');
      await redis.reset();
      await redis.auth(cluster.rootSecret);
      // The leader executes this read, so once it is counted, so are the leader's earlier ones.
      await redis.multi().get('reset').del('missing').exec();
      const accessed = async (): Promise<string[]> =>
        Object.entries(await accessesOf(options.keyPrefix)).flatMap(([key, count]) =>
          count === before[key] ? [] : key,
        );
      await until('the accesses are replicated', async () => {
        const keys = await accessed();
        return ['off', 'reset', 'touched'].every((key) => keys.includes(key));
      });
      assert.deepEqual((await accessed()).sort(), ['off', 'reset', 'touched']);
      await assert.rejects(redis.call('CLIENT', 'NO-TOUCH', 'MAYBE'), /syntax error/);
      await redis.call('CLIENT', 'NO-TOUCH', 'ON');
      assert.match(String(await redis.call('CLIENT', 'INFO')), / flags=T /);
    });
  }
});

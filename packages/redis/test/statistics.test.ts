// Tier: short
import assert from 'node:assert/strict';
import { Redis } from 'ioredis';
import { useRedisNode } from '../../../test-kit/src/redis-node.ts';
import { numberIn, scrape } from '../../../test-kit/src/scraped-nodes.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import { Wire } from '../../../test-kit/src/wire.ts';

describe('statistics of the Redis listener', () => {
  const server = useRedisNode({ http: { listen: '127.0.0.1:0' } });
  const metric = async (series: string): Promise<number> => numberIn(await scrape(server.node.http), series);

  it('metrics count connections, commands and errors', async () => {
    const wires = Array.from({ length: 50 }, () => new Wire(server.port));
    await Promise.all(wires.map((wire) => wire.send('NONSENSE\r\nPING\r\n', '+PONG\r\n')));
    for (const name of [
      'client_connections',
      'redis_connections',
      'redis_commands_total{command="ping"}',
      'redis_errors_total',
    ]) {
      assert.equal(await metric(`holdfast_${name}`), 50, name);
    }
    assert.doesNotMatch(await scrape(server.node.http), /nonsense/i);
    for (const wire of wires) wire.close();
    await until('all are closed', async () => (await metric('holdfast_redis_connections')) === 0, 20_000);
    assert.equal(await metric('holdfast_redis_connections_accepted_total'), 50);
  });

  it('metrics count EXPIRE as a transaction, and a GET of an absent key as NOT_FOUND', async () => {
    const counts = async (): Promise<number[]> => {
      const text = await scrape(server.node.http);
      return ['txn",outcome="ok', 'touch",outcome="ok', 'get",outcome="ok', 'get",outcome="NOT_FOUND'].map((labels) => {
        const series = `holdfast_requests_total{operation="${labels}"}`;
        return text.includes(series) ? numberIn(text, series) : 0;
      });
    };
    const before = await counts();
    const wire = new Wire(server.port);
    await wire.send('EXPIRE absent 10\r\n', ':0\r\n');
    await wire.send('GET absent\r\n', '$-1\r\n');
    wire.close();
    assert.deepEqual(
      (await counts()).map((count, i) => count - (before[i] ?? 0)),
      [1, 0, 0, 1],
    );
  });

  it('INFO counts lookups, commands, bytes and channels, and CLIENT LIST shows buffers', async () => {
    const [redis, subscriber] = [new Redis(server.port, server.host), new Redis(server.port, server.host)];
    const info = async (...sections: string[]): Promise<Record<string, string>> =>
      Object.fromEntries((await redis.info(...sections)).split('\r\n').map((line) => line.split(':')));
    try {
      await subscriber.subscribe('news', 'sport');
      const before = await info();
      await redis.set('hit', 'x'.repeat(10_000));
      await redis.get('hit');
      await redis.get('miss');
      await redis.pipeline().get('hit').get('miss').exec();
      await redis.mget('hit', 'miss', 'miss');
      await assert.rejects(redis.incr('hit'));
      await assert.rejects(redis.call('incr'));
      await redis.del('hit');
      const after = await info('all');
      const growth = (name: string) => Number(after[name]) - Number(before[name]);
      assert.deepEqual(['keyspace_hits', 'keyspace_misses', 'evicted_keys'].map(growth), [3, 4, 0]);
      assert.ok(growth('total_net_input_bytes') > 10_000 && growth('total_net_output_bytes') > 30_000);
      assert.deepEqual([after.pubsub_channels, after.pubsub_clients, before.cmdstat_info], ['2', '1', undefined]);
      assert.match(
        after.cmdstat_incr ?? '',
        /^calls=1,usec=[1-9]\d*,usec_per_call=\d+\.00,rejected_calls=1,failed_calls=1$/,
      );
      const used = Number(after.used_memory);
      const human = used < 2 ** 30 ? `${(used / 2 ** 20).toFixed(2)}M` : `${(used / 2 ** 30).toFixed(2)}G`;
      assert.equal(after.used_memory_human, human);
      assert.ok(Number(after.used_memory) <= Number(after.used_memory_peak) && Number(after.used_cpu_sys) > 0);
      assert.ok(Number(after.used_memory_peak) < Number(after.total_system_memory));
      assert.match(
        `${await redis.client('LIST')}`,
        / idle=\d+ flags=P .* qbuf=\d+ omem=0 tot-mem=[1-9]\d* cmd=subscribe/,
      );
    } finally {
      redis.disconnect();
      subscriber.disconnect();
    }
  });

  it('INFO has the standard keyspace section by default', async () => {
    const redis = new Redis(server.port, server.host);
    try {
      await redis
        .pipeline()
        .select(12)
        .hset('h', 'f', 1)
        .select(0)
        .set('a', 1)
        .setex('b', 1_000, 1)
        .setex('c', 3_000, 1)
        .exec();
      await server.node.client().store('\u001012 in no database', 1);
      const expected =
        /# Keyspace\r\ndb0:keys=3,expires=2,avg_ttl=(19\d{5}|2000000)\r\ndb12:keys=1,expires=0,avg_ttl=0\r\n$/;
      for (const sections of [['keyspace'], ['all'], []]) assert.match(await redis.info(...sections), expected);
      assert.match(await redis.info('clients'), /blocked_clients:0\r\n$/);
      await redis.flushall();
      assert.equal(await redis.info('keyspace'), '# Keyspace\r\n');
    } finally {
      redis.disconnect();
    }
  });
});

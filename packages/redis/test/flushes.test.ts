// Tier: short
import assert from 'node:assert/strict';
import { useRedisNode } from '../../../test-kit/src/redis-node.ts';

const DIGITS = '0123456789abcdef0123456789abcde';

describe('a flush of a database with login records', () => {
  const server = useRedisNode();
  const redis = server.connect({ db: 1 });
  const records = ['t', 'd', 'i'].map((letter) => `shop:@acme:login:${letter}${DIGITS}`);
  const markers = {
    'shop:@acme:transition': new Date().toISOString(),
    'django:transition': '1',
    php_transition: '2026-01-02T03:04:05+00:00',
    'spring:transition': '2026-01-02T03:04:05.123456789Z',
  };
  const cached = { [`cache:login:d${DIGITS}`]: '{}', page_transition: '1', 'css:transition': 'ease', 'sess:a': '{}' };
  const ways = {
    alone: (connection: typeof redis, name: string) => connection.call(name),
    'in a transaction': (connection: typeof redis, name: string) => connection.multi().call(name).exec(),
    'in a script': (connection: typeof redis, name: string) => connection.eval(`redis.call('${name}')`, 0),
  };

  beforeEach(async () => {
    await redis.flushall();
    const native = server.node.client();
    for (const key of records) await native.store(`\u00101:${key}`, '{}', { user: 'ann' });
    await redis.mset({ ...markers, ...cached });
    await redis.pipeline().rpush('l:transition', 1).hset('h:transition', 1, 1).xadd('x:transition', 1, 1, 1).exec();
    await redis.call('SESSION.CREATE', 'sess:b', 'ann', '{}', 'PX', 60_000);
  });

  for (const [way, send] of Object.entries(ways)) {
    it(`keeps only the records and markers with FLUSHDB ${way}`, async () => {
      await send(redis, 'FLUSHDB');
      assert.deepEqual((await redis.keys('*')).sort(), [...records, ...Object.keys(markers)].sort());
    });

    it(`keeps nothing with FLUSHALL ${way}`, async () => {
      await send(redis, 'FLUSHALL');
      assert.equal(await redis.dbsize(), 0);
    });
  }
});

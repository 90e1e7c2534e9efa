// Tier: short
import assert from 'node:assert/strict';
import { RedisStore } from 'connect-redis';
import type { SessionData } from 'express-session';
import { Redis } from 'ioredis';
import { createClient } from 'redis';
import { useRedisNode } from '../../../test-kit/src/redis-node.ts';

/** Unmodified clients, which only have another address. */
describe('Redis clients', () => {
  const server = useRedisNode();

  describe('ioredis', () => {
    let redis: Redis;

    before(() => {
      redis = new Redis(server.port, server.host, { db: 1 });
    });
    after(() => redis.quit());

    it('increments a hot key exactly beside other clients', async () => {
      const others = Array.from({ length: 4 }, () => new Redis(server.port, server.host, { db: 1 }));
      await Promise.all([redis, ...others].flatMap((client) => Array.from({ length: 100 }, () => client.incr('hits'))));
      assert.equal(await redis.get('hits'), '500');
      for (const other of others) other.disconnect();
    });

    it('runs a transaction atomically, and not at all if a watched key has changed', async () => {
      const other = new Redis(server.port, server.host, { db: 1 });
      assert.deepEqual(await redis.multi().set('a', '1').incr('a').get('a').exec(), [
        [null, 'OK'],
        [null, 2],
        [null, '2'],
      ]);
      await redis.watch('a');
      await other.set('a', '10');
      assert.equal(await redis.multi().set('a', '3').exec(), null);
      await redis.watch('a');
      assert.deepEqual(await redis.multi().incr('a').exec(), [[null, 11]]);
      other.disconnect();
    });

    it('writes and deletes hundreds of keys in one transaction', async () => {
      const keys = Array.from({ length: 300 }, (_, i) => `many:${i}`);
      await redis.mset(...keys.flatMap((key) => [key, 'x']));
      const large = redis.multi();
      for (const key of keys) large.set(key, 'y');
      await large.exec();
      assert.equal(await redis.get('many:299'), 'y');
      const deleting = redis.multi();
      for (const key of [...keys, 'none']) deleting.del(key);
      const replies = await deleting.exec();
      assert.equal(replies?.filter(([, deleted]) => deleted === 1).length, 300);
      assert.deepEqual(await redis.keys('many:*'), []);
    });

    it('scans all keys of its database that match, and deletes them at once', async () => {
      const keys = Array.from({ length: 1_000 }, (_, i) => `scanned:${i}`);
      await redis.mset(...keys.flatMap((key) => [key, 'x']));
      const found = new Set<string>();
      for await (const page of redis.scanStream({ match: 'scanned:*', count: 100 })) {
        for (const key of page as string[]) found.add(key);
      }
      assert.deepEqual([...found].sort(), keys.sort());
      // An unknown cursor of a restarted scan returns all keys at once.
      const [next, rest] = await redis.scan(123_456_789, 'MATCH', 'scanned:*');
      assert.deepEqual([next, rest.sort()], ['0', keys]);
      assert.equal(await redis.del(...keys), 1_000);
      assert.deepEqual(await redis.keys('scanned:*'), []);
    });

    it('accepts binary keys and values', async () => {
      const bytes = Buffer.from([0xff, 0x00, 0x10, 0x80]);
      await redis.set(bytes, bytes);
      assert.deepEqual(await redis.getBuffer(bytes), bytes);
      assert.deepEqual(await redis.keysBuffer('\\\xff*'), []);
      assert.equal((await redis.keysBuffer('*')).filter((key) => key.equals(bytes)).length, 1);
      await redis.flushdb();
      assert.equal(await redis.dbsize(), 0);
    });

    it('runs scripts, as for locks and rate limits', async () => {
      const count = `
        local hits = redis.call('INCR', KEYS[1])
        if hits == 1 then redis.call('PEXPIRE', KEYS[1], ARGV[1]) end
        return { hits, redis.call('PTTL', KEYS[1]) }`;
      redis.defineCommand('hit', { numberOfKeys: 1, lua: count });
      const hit = (redis as unknown as { hit(key: string, ms: number): Promise<[number, number]> }).hit.bind(redis);
      assert.equal((await hit('limited', 60_000))[0], 1);
      const [hits, ttlMs] = await hit('limited', 1);
      assert.equal(hits, 2);
      assert.ok(ttlMs > 50_000 && ttlMs <= 60_000);
    });
  });

  describe('node-redis, with RESP3', () => {
    const open = () => createClient({ url: `redis://${server.host}:${server.port}` });

    it('gets what it stored, as it stored it', async () => {
      const client = await open().connect();
      await client.hSet('user:1', { name: 'Ada', visits: '3' });
      assert.deepEqual({ ...(await client.hGetAll('user:1')) }, { name: 'Ada', visits: '3' });
      assert.equal(await client.set('once', 'a', { condition: 'NX' }), 'OK');
      assert.equal(await client.set('once', 'b', { condition: 'NX' }), null);
      await client.sAdd('tags', ['a', 'b']);
      assert.deepEqual([...(await client.sMembers('tags'))].sort(), ['a', 'b']);
      await client.close();
    });

    it('keeps sessions of connect-redis, which are sessions to Holdfast too', async () => {
      const client = await open().connect();
      const store = new RedisStore({ client, ttl: 60 });
      const session = { cookie: { originalMaxAge: null }, user: 'ada' } as unknown as SessionData;
      await store.set('abc', session);
      assert.deepEqual(await store.get('abc'), session);
      const stored = await server.node.client().get('sess:abc');
      assert.deepEqual(JSON.parse(String(stored?.data)), session);
      assert.equal(stored?.metadata.ttlMs, 60_000);
      await store.touch('abc', session);
      assert.deepEqual(await store.ids(), ['abc']);
      await store.clear();
      assert.equal(await server.node.client().get('sess:abc'), undefined);
      await client.close();
    });
  });
});

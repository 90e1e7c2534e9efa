import assert from 'node:assert/strict';
import { Cluster, type Redis } from 'ioredis';
import { Random } from '../../../test-kit/src/random.ts';
import { useCluster } from './test-cluster.ts';

type Words = [name: string, ...args: (string | number)[]];

describe('the SESSION commands', () => {
  const cluster = useCluster(2, ({ rootSecret }) => ({
    token: Buffer.from(rootSecret),
    redisCaches: [{ database: 1, sizeBytesMax: 100_000 }],
  }));
  const created = (key: string, user: string, ...options: Words[1][]): Words => [
    'SESSION.CREATE',
    ...[key, user, '{}', 'PX', 60_000, ...options],
  ];

  /** Commands on a few keys and two users. Limits keep one key, so that replies do not depend on times. */
  function drawCommands(seed: number, prefix: string): Words[] {
    const random = new Random(seed);
    return Array.from({ length: 120 }, (_, at): Words => {
      const drawKey = (): string => `${prefix}${(at >> 3) + random.below(2)}:key`;
      const [key, other] = [drawKey(), drawKey()];
      const user = `${prefix}user${random.below(2)}`;
      // A creation does not wait for those of other users, which could evict its key.
      const record = `${user}:${random.below(2)}`;
      const limit = ['LIMIT', 1, 'PREFIX', prefix];
      return random.pick<Words>([
        ['SET', key, 1],
        ['SET', key, 2],
        ['SET', key, 3],
        ['GET', key],
        ['EXISTS', record],
        ['DEL', random.pick([key, record])],
        ['RENAME', key, other],
        ['EVAL', "return redis.call('DEL', ARGV[1])", 0, random.pick([key, record])],
        ['SESSION.SETUSER', key, user],
        ['SESSION.SETUSER', key, user, ...limit],
        ['SESSION.CHECK', key, user],
        ['SESSION.CHECK', record, user],
        ['SESSION.DELUSER', user],
        created(record, user),
        created(record, user, ...limit),
      ]);
    });
  }

  for (const route of ['leader', 'follower', 'proxy']) {
    it(`get the same replies in a pipeline as one by one, through a ${route}`, async () => {
      // SESSION.SETUSER needs a policy. Under one, a deleted key stays deleted, so the commands move on to new keys.
      await cluster.root.execute({ type: 'set-policy', pattern: 'order:*:key', db: 0, stayDeletedMs: 60_000 });
      const options = { password: cluster.rootSecret };
      const redis: Redis =
        route === 'proxy'
          ? (await cluster.addProxy()).connect(options)
          : cluster.direct(options, route === 'leader' ? 0 : 1);
      const send = (words: Words): Promise<unknown> => redis.call(...words).catch(({ message }: Error) => message);
      await redis.ping();
      for (const seed of [1, 2]) {
        const expected: unknown[] = [];
        for (const words of drawCommands(seed, `order:${route}${seed}a:`)) expected.push(await send(words));
        assert.deepEqual(await Promise.all(drawCommands(seed, `order:${route}${seed}b:`).map(send)), expected);
      }
    });
  }

  it('keep the order of a SET, a SESSION.SETUSER and a SESSION.DELUSER', async () => {
    await cluster.root.execute({ type: 'set-policy', pattern: 'sess:*', db: 0, stayDeletedMs: 60_000 });
    const redis = (await cluster.addProxy()).connect({ password: cluster.rootSecret });
    const logInAndOut = (key: string) =>
      Promise.all([
        redis.set(key, 'login'),
        redis.call('SESSION.SETUSER', key, key),
        redis.call('SESSION.DELUSER', key),
        redis.get(key),
      ]);
    const replies = await Promise.all(Array.from({ length: 50 }, (_, at) => logInAndOut(`sess:${at}`)));
    assert.deepEqual(replies, Array(50).fill(['OK', 1, 1, null]));
  });

  it('end a refused impersonation with a scoped token, unless its administrator has returned', async () => {
    const password = await cluster.createToken('desk', { role: 'app', prefix: 'desk:', db: 4 });
    const desk = await (await cluster.addProxy()).connect({ db: 4, password });
    const abandon = () => desk.call('SESSION.ABANDON', 'desk:d', 'admin', 'desk:i', 'ann');
    for (const words of [created('desk:d', 'admin'), created('desk:i', 'ann')]) await desk.call(...words);
    await desk.call('SESSION.END', 'desk:i', 'REASON', 'impersonation-end');
    await assert.rejects(abandon(), /has just returned/);
    await desk.call(...created('desk:i', 'ann'));
    await desk.call('SESSION.DELUSER', 'ann');
    assert.equal(await abandon(), 1);
    await assert.rejects(desk.call('SESSION.ABANDON', 'desk:d', 'admin', 'x', 'ann'), /NOPERM/);
  });

  it("keep login records within a token's scope and quota, and out of a cache", async () => {
    const proxy = await cluster.addProxy();
    const connect = async (name: string, db: number) =>
      proxy.connect({ db, password: await cluster.createToken(name, { role: 'app', prefix: 'shop:', db }) });
    const [shop, cache] = [await connect('shop', 5), await connect('cache', 1)];
    const limit = ['LIMIT', 2, 'PREFIX', 'shop:'];
    const quota = { prefix: 'shop:', db: 5, sessionsMax: 2, sizeBytesMax: null, evictAfterMs: null };
    await cluster.root.execute({ type: 'set-quota', ...quota });
    for (const key of ['shop:a', 'shop:b', 'shop:c']) await shop.call(...created(key, '1', ...limit));
    await assert.rejects(shop.call(...created('shop:d', '2')), /^ReplyError: OOM/);
    assert.equal(await shop.call('SESSION.RENAME', 'shop:c', 'shop:d', '1'), 1);
    assert.equal(await shop.dbsize(), 2);
    for (const words of [created('x', '1'), ['SESSION.CHECK', 'x', '1'], ['SESSION.RENAME', 'shop:d', 'x', '1']])
      await assert.rejects(shop.call(...(words as Words)), /NOPERM/);
    for (const options of [[], limit]) await assert.rejects(cache.call(...created('shop:a', '1', ...options)), /cache/);
  });

  it("keep a scoped token's records and marker in FLUSHDB, but not in FLUSHALL", async () => {
    const password = await cluster.createToken('blog', { role: 'app', prefix: 'blog:', db: 6 });
    const blog = (await cluster.addProxy()).connect({ db: 6, password });
    const keyOf = (letter: string): string => `blog:login:${letter}${'0'.repeat(31)}`;
    for (const key of [keyOf('d'), 'blog:sess:1']) await blog.call(...created(key, '1'));
    await blog.flushdb();
    assert.deepEqual((await blog.keys('*')).sort(), [keyOf('d'), 'blog:transition']);
    await assert.rejects(blog.call(...created(keyOf('t'), '1')), /the transition is closed/);
    await blog.flushall();
    assert.equal(await blog.dbsize(), 0);
  });

  it('serve a cluster client, with keys in different slots', async () => {
    const { port } = await cluster.addProxy({ clusterMode: {} });
    const options = { clusterRetryStrategy: () => null, redisOptions: { password: cluster.rootSecret } };
    const client = new Cluster([{ host: '127.0.0.1', port }], options);
    using _ = { [Symbol.dispose]: () => client.disconnect() };
    await client.call(...created('a', 'ann'));
    assert.equal(await client.call('SESSION.RENAME', 'a', 'b', 'ann'), 1);
    assert.equal(await client.call('SESSION.CHECK', 'b', 'ann'), 1);
  });
});

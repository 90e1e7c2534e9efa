import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { Redis } from 'ioredis';
import { type RedisNode, startRedisNode } from '../../redis/test/redis-node.ts';
import { isRedisInstalled, type RedisServer, startRedisServer } from '../../redis/test/redis-server.ts';
import { type ImportOptions, type ImportReport, parseSourceUrl, RedisImport } from '../src/index.ts';

describe('an import from Redis', () => {
  let theirs: RedisServer;
  let ours: RedisNode;
  let there: Redis;
  let here: Redis;
  let client: ReturnType<RedisNode['node']['client']>;

  before(async function () {
    if (!isRedisInstalled) this.skip();
    [theirs, ours] = await Promise.all([startRedisServer(), startRedisNode()]);
    there = theirs.redis;
    here = new Redis(ours.port, ours.host);
    client = ours.node.client();
  });
  after(async () => {
    here?.disconnect();
    await Promise.all([theirs, ours].map((each) => each?.[Symbol.asyncDispose]()));
  });
  /** Each test has a prefix of its own: an import minds what was done with the sessions of an earlier one. */
  const run = (prefix: string, options: Partial<ImportOptions> = {}): Promise<ImportReport> =>
    RedisImport.run(client, {
      source: parseSourceUrl(`redis://127.0.0.1:${theirs.port}`),
      prefix,
      isFollowing: false,
      isAsked: false,
      signal: new AbortController().signal,
      onProgress: () => {},
      onInterruption: () => {},
      ...options,
    });

  it('brings strings, hashes and sets of all databases with their expiry, and names what it cannot take', async () => {
    const bytes = Buffer.from([0xff, 0x00, 0x80]);
    await there.set('a:text', 'Ada', 'PX', 3_600_000);
    await there.set(Buffer.concat([Buffer.from('a:'), bytes]), bytes);
    await there.hset('a:hash', { name: 'Ada', visits: '3' });
    await there.sadd('a:set', 'x', 'y');
    await there.set('a:large', Buffer.alloc(1_048_577, 'x'));
    await there.rpush('a:list', '1');
    await there.zadd('a:[sorted]', 1, 'x');
    await there.set('b:other', '1');
    await there.multi().select(3).set('a:third', '3').select(0).exec();

    const { outcomes, refused, isExact } = await run('a:');
    assert.deepEqual(outcomes, { created: 5, updated: 0, deleted: 0, unchanged: 0, kept: 0 });
    assert.deepEqual(refused.map(({ reason, keys }) => [reason, ...keys]).sort(), [
      ['larger than 1 MiB', 'a:large'],
      ['list', 'a:list'],
      ['sorted set', 'a:[sorted]'],
    ]);
    assert.ok(isExact);
    assert.equal(await here.get('a:text'), 'Ada');
    assert.deepEqual(await here.getBuffer(Buffer.concat([Buffer.from('a:'), bytes])), bytes);
    assert.deepEqual(await here.hgetall('a:hash'), { name: 'Ada', visits: '3' });
    assert.deepEqual((await here.smembers('a:set')).sort(), ['x', 'y']);
    assert.equal(await here.exists('b:other'), 0);
    assert.equal(await here.pttl('a:hash'), -1);
    const [theirTtlMs, ourTtlMs] = await Promise.all([there.pttl('a:text'), here.pttl('a:text')]);
    assert.ok(Math.abs(theirTtlMs - ourTtlMs) < 2_000, `${ourTtlMs} ms instead of ${theirTtlMs}`);
    const third = new Redis(ours.port, ours.host, { db: 3 });
    assert.equal(await third.get('a:third'), '3');
    third.disconnect();
  });

  it('never asks for a list by prefix, for which a node may read all sessions before it answers', async () => {
    await there.multi().select(5).set('paged:gone', '1').select(0).exec();
    await run('paged:');
    await there.multi().select(5).del('paged:gone').select(0).exec();
    const execute = mock.method(client, 'execute');
    const { outcomes } = await run('paged:');
    const requests = execute.mock.calls.map(({ arguments: [request] }) => request);
    execute.mock.restore();
    assert.equal(outcomes.deleted, 1);
    const prefixes = requests.flatMap((request) => (request?.type === 'list' ? [request.filter.prefix] : []));
    assert.deepEqual(prefixes, [undefined, undefined]);
  });

  it('brings what has changed when it runs again, and removes what is gone', async () => {
    await there.mset('c:same', '1', 'c:changed', '1', 'c:gone', '1');
    await there.set('c:extended', '1', 'EX', 100);
    await run('c:');
    await there.set('c:changed', '2');
    await there.del('c:gone');
    await there.set('c:new', '1');
    await there.expire('c:extended', 5_000);
    assert.deepEqual((await run('c:')).outcomes, { created: 1, updated: 2, deleted: 1, unchanged: 1, kept: 0 });
    assert.deepEqual(await here.mget('c:same', 'c:changed', 'c:gone', 'c:new'), ['1', '2', null, '1']);
    assert.ok((await here.ttl('c:extended')) > 4_000);
  });

  it('follows changes, so that nothing is missing or older when it ends', async () => {
    await there.mset(...Array.from({ length: 200 }, (_, i) => [`d:${i}`, '0']).flat());
    const stop = new AbortController();
    let isInStep = () => {};
    const inStep = new Promise<void>((resolve) => {
      isInStep = resolve;
    });
    const following = run('d:', {
      isFollowing: true,
      signal: stop.signal,
      onProgress: ({ phase }) => phase === 'following' && isInStep(),
    });
    await inStep;
    for (let round = 1; round <= 20; round += 1) {
      const key = (i: number) => `d:${(round * 37 + i) % 250}`;
      await Promise.all([
        ...Array.from({ length: 40 }, (_, i) => there.set(key(i), `${round}.${i}`, 'EX', 1_000 + round)),
        there.del(key(41), key(42)),
      ]);
    }
    stop.abort();
    const { change } = await following;
    assert.equal(change, undefined);
    const keys = (await there.keys('d:*')).sort();
    assert.deepEqual((await here.keys('d:*')).sort(), keys);
    assert.deepEqual(await here.mget(...keys), await there.mget(...keys));
  });

  it('notices that a database was emptied', async () => {
    await there.multi().select(5).set('e:1', '1').select(0).exec();
    await there.set('e:2', '1');
    const stop = new AbortController();
    const following = run('e:', {
      isFollowing: true,
      signal: stop.signal,
      onProgress: async ({ phase }) => {
        if (phase !== 'following' || stop.signal.aborted) return;
        await there.multi().select(5).flushdb().select(0).exec();
        stop.abort();
      },
    });
    await following;
    const fifth = new Redis(ours.port, ours.host, { db: 5 });
    assert.equal(await fifth.exists('e:1'), 0);
    fifth.disconnect();
    assert.equal(await here.exists('e:2'), 1);
  });

  const lateChanges: Readonly<Record<string, () => Promise<unknown>>> = {
    written: () => here.set('f:written', 'here'),
    'written in part': () => here.append('f:written in part', '+'),
    extended: () => here.expire('f:extended', 9_000),
    deleted: () => here.del('f:deleted'),
  };
  for (const [name, change] of Object.entries(lateChanges)) {
    it(`refuses to run once a session was ${name} by an application`, async () => {
      const key = `f:${name}`;
      await there.set(key, 'there', 'EX', 1_000);
      await run(key);
      await change();
      const [value, ttlS] = [await here.get(key), await here.ttl(key)];
      await there.set(key, 'late', 'EX', 2_000);
      await assert.rejects(run(key), new RegExp(`work with these sessions in Holdfast already: ${key} was`));
      assert.equal(await here.get(key), value);
      assert.ok((await here.ttl(key)) - ttlS <= 0);
      if (name === 'deleted') return;
      // Even who asks for it cannot replace what an application has changed.
      assert.equal((await run(key, { isAsked: true })).outcomes.kept, 1);
      assert.equal(await here.get(key), value);
    });
  }

  it('does not bring back what an application deletes while it follows', async () => {
    await there.set('g:1', 'there');
    const stop = new AbortController();
    let steps = 0;
    const { change } = await run('g:1', {
      isFollowing: true,
      signal: stop.signal,
      onProgress: async ({ phase }) => {
        if (phase !== 'following' || ++steps !== 1) return;
        await here.del('g:1');
        await there.set('g:1', 'late');
        stop.abort();
      },
    });
    assert.equal(await here.exists('g:1'), 0);
    assert.match(change ?? '', /g:1 was deleted/);
  });
});

describe('the URL of a Redis', () => {
  it('tells where it is and how it lets one in', () => {
    assert.deepEqual(parseSourceUrl('rediss://ann:p%40ss@cache.example:7000/2'), {
      host: 'cache.example',
      port: 7_000,
      isEncrypted: true,
      user: 'ann',
      password: 'p@ss',
      database: 2,
    });
    const { host, port, database } = parseSourceUrl('redis://[::1]');
    assert.deepEqual([host, port, database], ['::1', 6_379, undefined]);
  });

  for (const url of ['cache:6379', 'http://cache', 'redis://', 'redis://:secret@cache/x', 'redis://:se%cret@cache']) {
    it(`is refused as ${url}, without telling a password`, () => {
      assert.throws(
        () => parseSourceUrl(url),
        (error: Error) => !error.message.includes('cret') && /redis:|%25/.test(JSON.stringify(error)),
      );
    });
  }
});

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { RequestError } from '@holdfast/protocol';
import type { Redis } from 'ioredis';
import { Fixture, fill, to, until } from './fixture.ts';

/** Every key of a database, read through the Redis protocol. */
async function dump(redis: Redis, database = 0): Promise<unknown> {
  await redis.select(database);
  const texts = (values: Buffer[]) => values.map((value) => value.toString('latin1'));
  const entries = (await redis.keysBuffer('*')).sort(Buffer.compare).map(async (key) => {
    const type = await redis.type(key);
    const [command = 'GET', ...rest] =
      { hash: ['HKEYS'], set: ['SMEMBERS'], list: ['LRANGE', '0', '-1'], zset: ['ZRANGE', '0', '-1'] }[type] ?? [];
    const items = [await redis.callBuffer(command, key, ...rest)].flat() as Buffer[];
    if (type === 'hash' || type === 'set') items.sort(Buffer.compare);
    const values = type === 'hash' ? texts((await redis.hmgetBuffer(key, ...items)) as Buffer[]) : [];
    const scores = type === 'zset' ? ((await redis.zmscore(key, ...items)) as string[]).map(Number) : [];
    return [key.toString('latin1'), type, texts(items), values, scores, Math.round((await redis.ttl(key)) / 100)];
  });
  return Promise.all(entries).finally(() => redis.select(0));
}

describe('export', () => {
  const t = new Fixture();
  // The fixture names its servers for an import.
  const holdfast = () => t.target;
  const redis = () => t.source;
  const assertEqual = async (database = 0) =>
    assert.deepEqual(await dump(redis(), database), await dump(holdfast(), database));
  const many = (count: number) => Array.from({ length: count }, (_, i) => `m${i}`);

  it('copies all types with their expiry and database, byte for byte', async () => {
    const binary = Buffer.from([0xff, 0, 0x10, 0x80]);
    const longKey = Buffer.alloc(2_000, 0xfe);
    await holdfast()
      .pipeline()
      .set('text', 'ü', 'EX', 6_000)
      .set('', '')
      .set(binary, binary)
      .set(longKey, Buffer.alloc(70_000, 0xff))
      .set('\u00101:x', 'not in database 1')
      .hset('hash', binary, binary, '__proto__', 'p', '', '')
      .hset('tree', many(400))
      .sadd('set', binary, 'a', '')
      .rpush('list', 'b', 'a', 'b', binary)
      .zadd('zset', '-inf', 'low', 0.1, binary, 'inf', 'high', 1e300, 'big')
      .expire('zset', 9_000)
      .select(15)
      .rpush('list', 'other')
      .select(0)
      .exec();
    const { copied, skipped, altered, obstacles } = await t.export();
    assert.deepEqual([copied, skipped, altered, obstacles], [11, [], [], []]);
    for (const database of [0, 1, 15]) await assertEqual(database);
  });

  it('counts no access, while it copies or follows', async () => {
    await holdfast().pipeline().set('text', '1').sadd('set', 'a').rpush('list', 'a').exec();
    const accesses = async () =>
      Promise.all(['text', 'set', 'list'].map(async (id) => (await t.client.meta(id))?.accessCount));
    const before = await accesses();
    await t.followExport(() => holdfast().set('later', '1'));
    assert.deepEqual(await redis().mget('text', 'later'), ['1', '1']);
    assert.deepEqual(await accesses(), before);
    assert.equal((await t.client.meta('later'))?.accessCount, before[0]);
  });

  it('reads from a node of 0.11.0, which counts every access', async () => {
    await holdfast().sadd('set', 'a');
    const old = t.intercept(async (request) => {
      if ('noTouch' in request) throw new RequestError({ code: 'VALIDATION', problem: 'malformed', hint: '' });
      return request;
    });
    await t.followExport(() => holdfast().set('later', '1'), old);
    await assertEqual();
  });

  it('keeps the remaining time when the clocks differ', async () => {
    await holdfast().set('k', '1', 'EX', 6_000);
    const clusterNowMs = () => (t.client.clusterNowMs() ?? 0) + 1_000_000;
    await t.export({ client: { execute: t.intercept(async (request) => request).client.execute, clusterNowMs } });
    assert.equal(Math.round((await redis().ttl('k')) / 100), 50);
  });

  it('shows a large collection only when it is complete, and repeats one that changed meanwhile', async () => {
    await holdfast().rpush('list', ...many(10_500));
    await holdfast().expire('list', 6_000);
    let pages = 0;
    const changing = t.intercept(async (request) => {
      if (request.type === 'read-members' && request.offset > 0 && pages++ === 0) {
        assert.equal(await redis().exists('list'), 0);
        await holdfast().lpop('list');
      }
      return request;
    });
    const { altered, obstacles } = await t.export(changing);
    assert.deepEqual([pages, altered, obstacles], [2, [], []]);
    await assertEqual();
  });

  it('names what Redis cannot represent', async () => {
    await t.client.store('empty', {});
    await t.client.store('\u0011alias', 'x');
    await t.client.store('object', { count: 1, cart: ['book'] });
    await t.client.store('array', ['a', 'a']);
    await t.client.store('labeled', 'text', { user: 'ann' });
    await redis().set('empty', 'stale');
    const { skipped, altered, obstacles } = await t.export({ replace: true });
    assert.deepEqual([...skipped, ...altered].map(({ reason, keys }) => [reason, keys.toSorted()]).sort(), [
      ['ID that is not a valid key', ['\u0011alias']],
      ['empty object or array', ['empty']],
      ['native values converted to strings or sets', ['array', 'object']],
      ['user, tags and lifetime dropped', ['labeled']],
    ]);
    assert.deepEqual(obstacles, ['some sessions were skipped']);
    assert.deepEqual((await redis().keys('*')).sort(), ['array', 'labeled', 'object']);
    assert.deepEqual(await redis().hgetall('object'), { count: '1', cart: '["book"]' });
  });

  it('returns to the Redis that it was imported from, without undoing logouts', async () => {
    await redis().multi().set('a', '1').rpush('b', '1').exec();
    await t.run();
    await redis().xadd('stream', '*', 'f', 'v');
    await holdfast().del('a');
    const { deleted, skipped, altered, warnings } = await t.export({ replace: true });
    assert.deepEqual([deleted, skipped, altered], [1, [], []]);
    assert.deepEqual((await redis().keys('*')).sort(), ['b', 'stream']);
    assert.match(warnings.join(), /streams/);
  });

  it('deletes keys that were deleted between two runs', async () => {
    await fill(holdfast(), 'k', 3);
    await t.export();
    await holdfast().multi().del('k0', 'k1').sadd('k1', 'x').exec();
    assert.equal((await t.export()).deleted, 1);
    await assertEqual();
  });

  it('leaves no old key behind when its session expires during the comparison', async () => {
    await redis().set('k', 'old');
    await holdfast().set('k', 'new', 'PX', 400);
    const late = t.intercept(async (request) => {
      if (request.type === 'count') await until(async () => (await holdfast().exists('k')) === 0);
      return request;
    });
    await t.export({ ...late, replace: true });
    await until(async () => (await redis().exists('k')) === 0);
  });

  it('follows writes, touches, deletions and FLUSHALL', async () => {
    await fill(holdfast(), 'flushed', 20);
    const { obstacles } = await t.followExport(async () => {
      await holdfast().flushall();
      await holdfast().pipeline().set('a', '1', 'EX', 600).set('b', '1', 'EX', 600).zadd('c', 1, 'x').exec();
      await t.client.store('d', 'x', { ttlMs: 600_000 });
      await until(async () => (await redis().exists('a', 'b', 'c', 'd')) === 4);
      const before = await redis().pexpiretime('d');
      await sleep(300);
      await t.client.touch('d');
      await until(async () => (await redis().pexpiretime('d')) >= before + 150);
      await holdfast().pipeline().expire('a', 6_000).persist('b').rename('c', 'e').exec();
    });
    assert.deepEqual(obstacles, []);
    await assertEqual();
  });

  it('copies a touched session again if its key has expired', async () => {
    await t.client.store('k', 'x', { ttlMs: 600_000 });
    await t.followExport(
      async () => {
        await redis().pexpire('k', 0);
        await t.client.touch('k');
      },
      { replace: true },
    );
    await assertEqual();
  });

  it('compares all keys after a gap in the event history', async () => {
    await fill(holdfast(), 'k', 2);
    let gap: 'ahead' | 'open' | 'passed' = 'ahead';
    const losing = t.intercept(async (request) => {
      if (request.type !== 'watch' || request.from === null || gap !== 'open') return request;
      gap = 'passed';
      await holdfast().multi().del('k0').set('k1', 'new').exec();
      throw new RequestError({ code: 'COMPACTED', revision: 1 });
    });
    const { warnings } = await t.followExport(async () => {
      gap = 'open';
      await holdfast().set('k2', '1');
    }, losing);
    assert.match(warnings.join(), /comparing all keys again/);
    await assertEqual();
  });

  it('follows a restore, which has no events', async () => {
    await fill(holdfast(), 'k', 2);
    await t.followExport(async () => {
      const restoreId = 'a'.repeat(32);
      await t.client.execute({ type: 'restore-begin', restoreId, mode: 'replace', deletedAfter: null });
      await t.client.execute({ type: 'restore-commit', restoreId, chunks: 0 });
      await holdfast().set('later', '1');
    });
    assert.deepEqual(await redis().keys('*'), ['later']);
  });

  it('says that the cutover is not safe while the cluster is written', async () => {
    let count = 0;
    const busy = t.intercept(async (request) => {
      if (request.type === 'watch' && request.from === null) await holdfast().set('k', count++);
      return request;
    });
    assert.deepEqual((await t.export(busy)).obstacles, ['the cluster is still receiving writes']);
  });

  it('touches only the selected database and prefix', async () => {
    const binary = Buffer.from('app:\xff', 'latin1');
    await holdfast().pipeline().set('app:0', '1').select(2).mset('app:2', '1', binary, '1', 'x', '1').select(0).exec();
    await redis().pipeline().set('app:own', '1').select(2).set('own', '1').select(0).exec();
    const options = { ...to(t.server, '/2'), prefix: 'app:' };
    await t.followExport(() => holdfast().multi().select(2).append(binary, '2').del('app:2').select(0).exec(), options);
    const replies = await redis().pipeline().keys('*').select(2).dbsize().mget('own', binary).select(0).exec();
    assert.deepEqual(
      replies?.map(([, reply]) => reply),
      [['app:own'], 'OK', 2, ['1', '12'], 'OK'],
    );
  });
});

import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { startRedisServer } from '../../../test-kit/src/redis-server.ts';
import { Fixture, fill, from, saying } from './fixture.ts';

describe('import: copying', () => {
  const t = new Fixture();

  it('counts its copies as read, so that no quota evicts them', async () => {
    await t.source.multi().set('text', '1', 'EX', 600).hset('hash', 'f', '1').expire('hash', 600).exec();
    for (const value of ['created', 'updated']) {
      await t.source.set('text', value, 'EX', 600);
      await t.run();
      for (const id of ['text', 'hash']) assert.equal((await t.client.meta(id))?.accessCount, 1, `${id} ${value}`);
    }
  });

  it('copies strings, hashes and sets of all databases with their expiry, and reports skipped keys', async () => {
    const bytes = Buffer.from([0xff, 0x00, 0x80]);
    await t.source.set('a:text', 'Ada', 'PX', 3_600_000);
    await t.source.set(Buffer.concat([Buffer.from('a:'), bytes]), bytes);
    await t.source.hset('a:hash', { name: 'Ada', visits: '3' });
    await t.source.sadd('a:set', 'x', 'y');
    await t.source.set('a:large', Buffer.alloc(8 * 1_048_576 + 1, 'x'));
    await t.source.xadd('a:[stream]', '*', 'x', '1');
    await t.source.set('b:other', '1');
    await t.source.multi().select(3).set('a:third', '3').select(0).exec();

    const { outcomes, skipped, isExact } = await t.run({ prefix: 'a:' });
    assert.deepEqual(outcomes, { created: 6, updated: 0, deleted: 0, unchanged: 0, kept: 0 });
    assert.deepEqual(skipped.map(({ reason, keys }) => [reason, ...keys]).sort(), [['larger than 8 MiB', 'a:large']]);
    assert.ok(isExact);
    assert.equal(await t.target.get('a:text'), 'Ada');
    assert.deepEqual(await t.target.getBuffer(Buffer.concat([Buffer.from('a:'), bytes])), bytes);
    assert.deepEqual(await t.target.hgetall('a:hash'), { name: 'Ada', visits: '3' });
    assert.deepEqual((await t.target.smembers('a:set')).sort(), ['x', 'y']);
    assert.equal(await t.target.exists('b:other'), 0);
    assert.equal(await t.target.pttl('a:hash'), -1);
    const [sourceTtlMs, targetTtlMs] = await Promise.all([t.source.pttl('a:text'), t.target.pttl('a:text')]);
    assert.ok(Math.abs(sourceTtlMs - targetTtlMs) < 2_000, `${targetTtlMs} ms instead of ${sourceTtlMs}`);
    await t.target.select(3);
    assert.equal(await t.target.get('a:third'), '3');
  });

  it('never lists by prefix, which can make a node scan all sessions in one request', async () => {
    await t.source.multi().select(5).set('paged:gone', '1').select(0).exec();
    await t.run({ prefix: 'paged:' });
    await t.source.multi().select(5).del('paged:gone').select(0).exec();
    const execute = mock.method(t.client, 'execute');
    const { outcomes } = await t.run({ prefix: 'paged:' });
    const requests = execute.mock.calls.map(({ arguments: [request] }) => request);
    execute.mock.restore();
    assert.equal(outcomes.deleted, 1);
    const prefixes = requests.flatMap((request) => (request?.type === 'list' ? [request.filter.prefix] : []));
    assert.deepEqual(new Set(prefixes), new Set([undefined]));
  });

  it('copies changes and deletions on a second run', async () => {
    await t.source.mset('c:same', '1', 'c:changed', '1', 'c:gone', '1');
    await t.source.set('c:extended', '1', 'EX', 100);
    await t.run({ prefix: 'c:' });
    await t.source.set('c:changed', '2');
    await t.source.del('c:gone');
    await t.source.set('c:new', '1');
    await t.source.expire('c:extended', 5_000);
    assert.deepEqual((await t.run({ prefix: 'c:' })).outcomes, {
      created: 1,
      updated: 2,
      deleted: 1,
      unchanged: 1,
      kept: 0,
    });
    assert.deepEqual(await t.target.mget('c:same', 'c:changed', 'c:gone', 'c:new'), ['1', '2', null, '1']);
    assert.ok((await t.target.ttl('c:extended')) > 4_000);
  });

  it('follows changes, so that nothing is missing or older when it ends', async () => {
    await t.source.mset(...Array.from({ length: 200 }, (_, i) => [`d:${i}`, '0']).flat());
    const { change } = await t.follow(async () => {
      for (let round = 1; round <= 20; round += 1) {
        const key = (i: number) => `d:${(round * 37 + i) % 250}`;
        await Promise.all([
          ...Array.from({ length: 40 }, (_, i) => t.source.set(key(i), `${round}.${i}`, 'EX', 1_000 + round)),
          t.source.del(key(41), key(42)),
        ]);
      }
    });
    assert.equal(change, undefined);
    const keys = (await t.source.keys('d:*')).sort();
    assert.deepEqual((await t.target.keys('d:*')).sort(), keys);
    assert.deepEqual(await t.target.mget(...keys), await t.source.mget(...keys));
  });

  it('copies empty strings, maximum-size values, distant expiries and collections that need a scan', async () => {
    const members = Array.from({ length: 8_000 }, (_, i) => `member-${i}`);
    const hash = Object.fromEntries(members.map((name) => [name, name]));
    await t.source
      .multi()
      .set('empty', '')
      .set('full', Buffer.alloc(1_048_576))
      .set('far', '1', 'PXAT', '9000000000000000000')
      .sadd('set', members)
      .hset('hash', hash)
      .exec();
    assert.equal((await t.run()).outcomes.created, 5);
    assert.deepEqual(await t.target.hgetall('hash'), hash);
    assert.deepEqual(
      [await t.target.get('empty'), await t.target.strlen('full'), await t.target.scard('set')],
      ['', 1_048_576, 8_000],
    );
    assert.equal((await t.run()).outcomes.unchanged, 5);
  });

  for (const mode of ['while following', 'on a second run']) {
    const importAround = async (action: () => Promise<unknown>) => {
      if (mode === 'while following') return t.follow(action);
      await t.run();
      await action();
      return t.run();
    };

    it(`deletes and reports the copy of a key that outgrows the limit or changes type, ${mode}`, async () => {
      const large = Buffer.alloc(8_400_000);
      await t.source
        .multi()
        .mset('grows', '1', 'stream', '1', 'set', '1')
        .hset('hash', 'a', '1')
        .xadd('fixed', '*', 'x', large)
        .exec();
      const { skipped } = await importAround(() =>
        t.source
          .multi()
          .append('grows', large)
          .hset('hash', 'b', large)
          .del('stream', 'set')
          .xadd('stream', '*', 'x', large)
          .sadd('set', 'x')
          .set('fixed', '1')
          .exec(),
      );
      assert.deepEqual(skipped.flatMap(({ keys }) => keys).sort(), ['grows', 'hash', 'stream']);
      assert.deepEqual((await t.target.keys('*')).sort(), ['fixed', 'set']);
      assert.deepEqual(await t.target.smembers('set'), ['x']);
    });

    it(`mirrors SWAPDB ${mode}`, async () => {
      await fill(t.source, 'k', 20);
      await importAround(() => t.source.swapdb(0, 1));
      assert.equal(await t.count(), 0);
      await t.target.select(1);
      assert.equal(await t.count(), 20);
    });

    it(`mirrors the flush of a few keys ${mode}`, async () => {
      await t.source.multi().select(5).set('flushed', '1').select(0).set('stays', '1').exec();
      const { outcomes } = await importAround(() => t.source.multi().select(5).flushdb().select(0).exec());
      assert.deepEqual([outcomes.deleted, await t.target.get('stays')], [1, '1']);
    });

    it(`keeps the copies when the source is emptied ${mode}, unless deletion is allowed`, async () => {
      await fill(t.source, 'k', 20);
      await assert.rejects(
        importAround(() => t.source.multi().set('k0', 'new').flushall().exec()),
        saying(/delete 20 of the 20.*--allow-mass-delete/),
      );
      assert.equal(await t.count(), 20);
      assert.equal((await t.run({ allowMassDelete: true })).outcomes.deleted, 20);
    });
  }

  it('deletes and reports the copy of a hash that gains an expiring field', async () => {
    // Before Redis 7.4, HMGET stands in for HPTTL: the value of a field is then its TTL.
    const isNative = await t.source.call('HPTTL', 'h', 'FIELDS', 1, 'f').then(
      () => true,
      () => false,
    );
    await using server = await startRedisServer(...(isNative ? [] : ['--rename-command', 'HMGET', 'HPTTL']));
    await server.redis.hset('h', 'f', -1);
    const expire = () =>
      isNative ? server.redis.call('HEXPIRE', 'h', 600, 'FIELDS', 1, 'f') : server.redis.hset('h', 'f', 600);
    const { outcomes, skipped } = await t.follow(expire, from(server));
    assert.deepEqual([outcomes.created, await t.count()], [1, 0]);
    assert.deepEqual(skipped, [{ reason: 'hash with field expiry', count: 1, keys: ['h'] }]);
  });

  it('explains a wrong database, prefix or pattern, and deletes nothing', async () => {
    await fill(t.source, 'sess:', 3);
    await t.run();
    assert.match((await t.run(from(t.server, '/2'))).warnings.join(), /no keys matched.*databases with keys: 0/);
    assert.match((await t.run({ prefix: 'session:' })).warnings.join(), /no keys matched/);
    await assert.rejects(t.run({ prefix: 'sess:*' }), saying(/not a pattern/));
    await using small = await startRedisServer('--databases', '1');
    await assert.rejects(t.run(from(small, '/1')), /has no database 1/);
    assert.equal(await t.count(), 3);
  });
});

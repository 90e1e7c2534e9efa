import assert from 'node:assert/strict';
import type { QuotaLimits } from '../../../packages/protocol/src/index.ts';
import { EmbeddedCluster, type TokenHolder } from './embedded-cluster.ts';

describe('quotas, through a follower', () => {
  const cluster = new EmbeddedCluster();
  before(() => cluster.start(2));
  after(() => cluster.stop());

  async function tenant(name: string, limits: Partial<QuotaLimits>): Promise<TokenHolder> {
    const quota = { prefix: `${name}:`, db: 0, sessionsMax: null, sizeBytesMax: null, evictAfterMs: null, ...limits };
    await cluster.root.native.execute({ type: 'set-quota', ...quota });
    return cluster.createToken(name, { role: 'app', prefix: quota.prefix });
  }

  it('refuse new keys on every protocol, and serve the existing ones', async () => {
    const { native, redis, http } = await tenant('a', { sessionsMax: 2 });
    await native.store('a:native', { n: 1 });
    await redis.rpush('a:list', 'x');
    await assert.rejects(native.store('a:new', {}), { code: 'QUOTA_EXCEEDED', message: /2 sessions for prefix "a:"/ });
    assert.equal((await http('PUT /v1/sessions/a:new', {})).status, 507);
    for (const [name, ...args] of [
      ['set', 'a:new', 'x'],
      ['incr', 'a:new'],
      ['hset', 'a:new', 'f', 'x'],
      ['zadd', 'a:new', '1', 'x'],
      ['xadd', 'a:new', '*', 'f', 'x'],
      ['xgroup', 'create', 'a:new', 'g', '$', 'mkstream'],
      ['pfadd', 'a:new', 'x'],
      ['copy', 'a:list', 'a:new'],
      ['mset', 'a:native', 'x', 'a:new', 'x'],
      ['eval', "redis.call('del', 'a:list') redis.call('mset', 'a:1', 1, 'a:2', 2)", '0'],
    ] as const) {
      await assert.rejects(redis.call(name, ...args), /^ReplyError: OOM the write exceeds the quota/, name);
    }
    await assert.rejects(redis.multi().del('a:list').set('a:1', 1).set('a:2', 2).exec(), /OOM/);
    await cluster.root.redis.set('other', 'x');
    await assert.rejects(cluster.root.redis.rename('other', 'a:new'), /OOM/);

    await native.regenerate('a:native', 'a:regenerated');
    await redis.rename('a:list', 'a:renamed');
    await redis.rpush('a:renamed', 'y');
    assert.deepEqual((await redis.keys('*')).sort(), ['a:regenerated', 'a:renamed']);
  });

  it('stop a stream from growing, and let it be acknowledged and trimmed', async () => {
    const { redis } = await tenant('stream', { sizeBytesMax: 10_000 });
    const add = (id: string) => redis.xadd('stream:s', id, 'f', 'x'.repeat(6_000));
    await add('1');
    await redis.xgroup('CREATE', 'stream:s', 'g', 0);
    await redis.xreadgroup('GROUP', 'g', 'ann', 'STREAMS', 'stream:s', '>');
    await assert.rejects(add('2'), /OOM the write exceeds the quota/);
    assert.deepEqual([await redis.xack('stream:s', 'g', '1'), await redis.xtrim('stream:s', 'MAXLEN', 0)], [1, 1]);
    assert.equal(await add('2'), '2-0');
  });

  it('refuse only the commands of a pipeline that do not fit', async () => {
    const { redis } = await tenant('b', { sessionsMax: 2 });
    const outcomes = async (commands: string[]) =>
      (await redis.pipeline(commands.map((each) => each.split(' '))).exec())?.map(
        ([error, reply]) => error?.message.slice(0, 3) ?? reply,
      );
    assert.deepEqual(await outcomes(['set b:1 x', 'set b:2 x', 'set b:3 x', 'set b:1 y']), ['OK', 'OK', 'OOM', 'OK']);
    assert.deepEqual(await outcomes(['incr b:4', 'get b:1', 'expire b:2 99']), ['OOM', 'y', 1]);
  });

  it('never evict a session whose read was answered', async () => {
    const { native, redis, http } = await tenant('c', { sessionsMax: 1_000, evictAfterMs: 1 });
    const readers = [
      (id: string) => native.get(id),
      (id: string) => redis.get(id),
      (id: string) => redis.mget(id, 'c:missing'),
      (id: string) => redis.type(id),
      (id: string) => http(`GET /v1/sessions/${id}`),
      (id: string) => http(`GET /v1/sessions/${id}/members`),
      (id: string) => redis.hset(id, 'other', 'x'),
      (id: string) => redis.hscan(id, 0),
    ];
    const ids = Array.from({ length: 30 }, (_, i) => `c:${i}`);
    await Promise.all(ids.map((id, i) => native.store(id, i < 3 ? 'x' : { field: 'x' }, { ttlMs: 600_000 })));
    const read = ids.slice(0, readers.length);
    for (const [i, reader] of readers.entries()) await reader(`c:${i}`);
    const limits = { prefix: 'c:', db: 0, sessionsMax: 1, sizeBytesMax: null, evictAfterMs: 1 };
    await cluster.root.native.execute({ type: 'set-quota', ...limits });
    while ((await redis.dbsize()) > readers.length);
    assert.deepEqual((await redis.keys('*')).sort(), read);
    for (const id of read) assert.equal((await native.meta(id))?.accessCount, 1);
  });

  it('count a read that follows EXISTS or TTL in the same pipeline', async () => {
    const { native, redis } = await tenant('d', { sessionsMax: 1_000, evictAfterMs: 600_000 });
    const fields = Array.from({ length: 2_000 }, (_, i) => [`field ${i}`, 'x']).flat();
    for (const first of ['exists', 'ttl']) {
      const id = `d:${first}`;
      await redis.multi().hset(id, fields).expire(id, 600).exec();
      await redis
        .pipeline([
          [first, id],
          ['type', id],
        ])
        .exec();
      assert.equal((await native.meta(id))?.accessCount, 1);
    }
  });
});

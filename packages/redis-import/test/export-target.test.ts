import assert from 'node:assert/strict';
import { type RedisServer, startRedisServer, startRedisServerAt } from '../../../test-kit/src/redis-server.ts';
import { Fixture, fill, saying, startReplicaOf, to, until } from './fixture.ts';

describe('export: the target server', () => {
  const t = new Fixture();
  // The fixture names its servers for an import.
  const holdfast = () => t.target;
  const redis = () => t.source;

  it('refuses a target that holds data, also after the cutover', async () => {
    await holdfast().set('k', 'old');
    await t.export();
    await redis().set('k', 'written after the cutover');
    await assert.rejects(t.export(), saying(/already holds data, such as k in database 0.*--replace/));
    assert.equal(await redis().get('k'), 'written after the cutover');
  });

  it('asks or warns before it deletes most keys, unless that is allowed', async () => {
    await fill(redis(), 'k', 30);
    const confirm = async (loss: string | undefined) => assert.equal(loss, undefined);
    await assert.rejects(t.export({ replace: true, confirm }), /30 of the 30 keys/);
    assert.equal(await redis().dbsize(), 30);
    await assert.rejects(t.export(), /already holds data/);
    await fill(holdfast(), 'k', 12);
    assert.match((await t.export({ replace: true })).warnings.join(), /18 of the 30 keys/);
    await fill(redis(), 'k', 23);
    assert.equal((await t.export({ replace: true, confirm })).deleted, 11);
    await fill(redis(), 'k', 30);
    assert.equal((await t.export({ replace: true, confirm, allowMassDelete: true })).deleted, 18);
  });

  it('stops when the application switches while it follows', async () => {
    await holdfast().set('k', 'old');
    const switching = t.followExport(() => redis().set('login', '1'));
    await assert.rejects(switching, /another client has written/);
    await assert.rejects(t.export(), /already holds data/);
    assert.equal(await redis().get('login'), '1');
    const { obstacles } = await t.followExport(() => redis().set('login', '2'), { replace: true });
    assert.deepEqual(obstacles, ['another client has written to Redis']);
  });

  it('can be repeated after it was interrupted', async () => {
    await fill(holdfast(), 'k', 1_500);
    const stop = new AbortController();
    const onProgress = ({ phase }: { phase: string }) => phase === 'copying' && stop.abort(new Error('interrupted'));
    await assert.rejects(t.export({ signal: stop.signal, onProgress }), /interrupted/);
    assert.equal(await redis().dbsize(), 1_000);
    await t.export();
    assert.equal(await redis().dbsize(), 1_500);
  });

  it('fills a target again that was flushed or restarted', async () => {
    await holdfast().set('k', '1');
    await using first = await startRedisServer();
    let second: RedisServer | undefined;
    try {
      const { obstacles } = await t.followExport(async () => {
        await first.redis.flushall();
        await until(async () => (await first.redis.get('k')) === '1');
        await first[Symbol.asyncDispose]();
        await holdfast().set('missed', '2');
        second = await startRedisServerAt(first.port);
      }, to(first));
      assert.deepEqual([await second?.redis.mget('k', 'missed'), obstacles], [['1', '2'], []]);
    } finally {
      await second?.[Symbol.asyncDispose]();
    }
  });

  for (const [policy, problem] of [
    ['noeviction', /OOM/],
    ['allkeys-lru', /evicted keys|OOM/],
  ] as const) {
    it(`fails when Redis is full with ${policy}, and continues once it has free memory`, async () => {
      await using server = await startRedisServer('--maxmemory', '4mb', '--maxmemory-policy', policy);
      for (let i = 0; i < 30; i += 1) await holdfast().set(`k${i}`, Buffer.alloc(200_000));
      await assert.rejects(t.export(to(server)), { code: 'NO_SPACE', message: problem });
      await server.redis.config('SET', 'maxmemory', 0);
      await t.export(to(server));
      assert.equal(await server.redis.dbsize(), 30);
    });
  }

  it('refuses a target with too few databases before it writes', async () => {
    await using server = await startRedisServer('--databases', '2');
    await holdfast().set('k', '1');
    await t.export(to(server));
    await holdfast().pipeline().set('k', '2').select(5).set('k', '1').select(0).exec();
    await assert.rejects(t.export(to(server)), saying(/has no database 5.*at least 6/));
    assert.equal(await server.redis.get('k'), '1');
  });

  it('refuses a replica and Holdfast itself', async () => {
    await using server = await startRedisServer();
    await using replica = await startReplicaOf(server);
    await assert.rejects(t.export(to(replica)), /it is a replica/);
    await assert.rejects(t.export({ ...to(t.node), replace: true }), /is a Holdfast node/);
  });

  it('works with the documented ACL, and names a missing permission', async () => {
    await holdfast().multi().set('k:text', '1', 'EX', 600).rpush('k:list', 'a').exec();
    const documented = '~k:* +@read +@write +@connection +@transaction +select +info +time +script';
    const run = async (rules: string, password = 'secret') => {
      await redis().call('ACL', 'SETUSER', 'exporter', 'reset', 'on', '>secret', ...rules.split(' '));
      return t.export({ ...to(t.server, '', `exporter:${password}@127.0.0.1`), prefix: 'k:' });
    };
    await assert.rejects(run(documented, 'wrong'), /authentication.*failed/);
    for (const command of ['info', 'time', 'rpush'])
      await assert.rejects(run(`${documented} -${command}`), saying(new RegExp(`user \\+${command}`)));
    await run(documented);
    assert.equal((await run(documented)).copied, 2);
  });
});

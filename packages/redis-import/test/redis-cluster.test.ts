import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { mock } from 'node:test';
import { slotOf } from '@holdfast/redis/values';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { TestCa } from '../../../test-kit/src/own-certificate.ts';
import { RedisCluster } from '../../../test-kit/src/redis-cluster.ts';
import { startRedisServer } from '../../../test-kit/src/redis-server.ts';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { checkSource, parseRedisUrl } from '../src/index.ts';
import { KeyCopier } from '../src/key-copier.ts';
import { Fixture, fill, from, saying, to, until } from './fixture.ts';

/** A hash tag of each of the three shards. Their slots never move. */
const tags = ['{b}', '{c}', '{a}'];

describe('import: a Redis Cluster', () => {
  const t = new Fixture();
  const directory = useTemporaryDirectory('suite');
  const cluster = new RedisCluster();
  const shard = (index: number) => cluster.node(index).redis;
  const entry = () => from(cluster.node(0));
  const slot = (tag: string): number => slotOf(Buffer.from(tag));
  async function asUser(rules: string): Promise<ReturnType<typeof from>> {
    for (const { redis } of cluster.nodes)
      await redis.call('ACL', 'SETUSER', 'importer', 'reset', 'on', '>pw', '~*', ...rules.split(' '));
    return from(cluster.node(0), '', 'importer:pw@127.0.0.1');
  }

  before(() => cluster.start(3, 1));
  after(() => cluster[Symbol.asyncDispose]());
  beforeEach(async () => {
    for (const { redis } of cluster.nodes) await redis.pipeline().flushall().config('RESETSTAT').exec();
    for (const [index, tag] of tags.entries()) await fill(shard(index), tag, 20);
  });

  it('follows every primary with the recommended ACL, and recognizes the cluster by any node', async () => {
    const change = async () => {
      for (const [index, tag] of tags.entries())
        await shard(index).multi().del(`${tag}0`).expire(`${tag}1`, 600).xadd(`${tag}s`, '1-1', 'f', 'v').exec();
    };
    const user = await asUser('+@read +@connection +select +info +time +cluster|nodes +cluster|slots');
    const first = await t.follow(change, user);
    assert.deepEqual([first.isExact, first.skipped, await t.count()], [true, [], 60]);
    for (const tag of tags) {
      assert.deepEqual([await t.target.exists(`${tag}0`), await t.target.xlen(`${tag}s`)], [0, 1]);
      assert.ok((await t.target.ttl(`${tag}1`)) > 0);
    }
    await shard(1).del('{c}2');
    const second = await t.run(from(cluster.node(3)));
    assert.deepEqual([second.sourceName, second.outcomes.deleted], [first.sourceName, 1]);
  });

  it('checks the keys, statistics and settings of every primary', async () => {
    for (const index of [1, 2]) await shard(index).geoadd(`${tags[index]}geo`, 1, 1, 'here');
    await shard(2).config('SET', 'maxmemory-policy', 'allkeys-lru');
    const { size, findings } = await checkSource(entry());
    await shard(2).config('SET', 'maxmemory-policy', 'noeviction');
    assert.equal(size?.keys, 62);
    assert.equal(
      findings.map(({ level, code }) => `${level} ${code}`).join(),
      'problem unsupported,warning cluster,warning eviction',
    );
    assert.match(findings[0]?.text ?? '', /GEOADD \(2\)/);
    assert.match(findings[2]?.advice ?? '', /Cluster clients use only database 0.* standalone client/);
  });

  it('samples the same share of every slot, or says that it cannot', async () => {
    // Both tags belong to the first shard. A server that scans slot by slot returns {b} before {bull10}.
    await Promise.all([fill(shard(0), '{b}:', 30_000), fill(shard(0), '{bull10}:q:', 6_000)]);
    await shard(0).config('RESETSTAT');
    const { size, sampledKeys } = await checkSource(entry());
    assert.ok(sampledKeys < 10_000 && Math.abs((size?.keys ?? 0) - 36_060) < 2, `${sampledKeys} of ${size?.keys}`);
    assert.doesNotMatch(await shard(0).info('commandstats'), /cmdstat_scan/);
    const jobs = (await checkSource({ ...entry(), prefix: '{bull10}' })).size?.keys ?? 0;
    assert.ok(Math.abs(jobs - 6_000) < 60, String(jobs));
    const { findings } = await checkSource(await asUser('+@all -cluster|getkeysinslot'));
    assert.equal(findings.map(({ code }) => code).join(), 'cluster,slots');
  });

  it('ignores a stray key on a primary that does not own its slot', async () => {
    const stray = shard(1);
    await stray.cluster('SETSLOT', slot('{b}'), 'IMPORTING', cluster.node(0).id);
    await stray.pipeline().asking().set('{b}stray', 1).cluster('SETSLOT', slot('{b}'), 'STABLE').exec();
    assert.equal(await stray.dbsize(), 21);
    const { size, findings } = await checkSource(entry());
    assert.deepEqual([size?.keys, findings.map(({ level, code }) => `${level} ${code}`)], [60, ['warning cluster']]);
  });

  it('names a missing permission, refuses slots without a primary, and refuses an export', async () => {
    await assert.rejects(t.run(await asUser('+@all -cluster')), saying(/\+cluster\|nodes/));
    const flags = ['--cluster-enabled', 'yes', '--cluster-port', String(await freePort()), '--dir', directory];
    await using empty = await startRedisServer(...flags);
    await assert.rejects(t.run(from(empty)), /slot 0 has no primary/);
    assert.match(String((await checkSource(from(empty))).findings[0]?.text), /slot 0 has no primary/);
    await assert.rejects(t.export(to(cluster.node(0))), saying(/export to a standalone Redis/));
  });

  it('accepts a certificate for the host in the URL from a primary that announces an IP address', async () => {
    const ca = new TestCa('ca');
    const files = { 'ca-cert': ca.cert, ...ca.issue('localhost') };
    for (const [name, pem] of Object.entries(files)) await writeFile(join(directory, name), pem);
    const port = await freePort();
    const tls = [
      ...`--tls-port ${port} --tls-cluster yes --tls-auth-clients no --cluster-announce-ip 127.0.0.1`.split(' '),
      ...Object.keys(files).flatMap((name) => [`--tls-${name}-file`, join(directory, name)]),
    ];
    await using encrypted = new RedisCluster((...flags) => startRedisServer(...flags, ...tls));
    await encrypted.start(1);
    await encrypted.node(0).redis.set('key', 1);
    const run = (host: string) =>
      t.run({ source: parseRedisUrl(`rediss://${host}:${port}`), caFile: join(directory, 'ca-cert') });
    await assert.rejects(run('127.0.0.1'), /certificate/);
    assert.equal((await run('localhost')).outcomes.created, 1);
  });

  it('takes one emptied shard for a mass deletion', async () => {
    await t.run(entry());
    await shard(1).flushall();
    await assert.rejects(t.run(entry()), saying(/refusing to delete 20 of the 20 keys .* on the shard at/));
    assert.equal((await t.run({ ...entry(), allowMassDelete: true })).outcomes.deleted, 20);
  });

  it('finds a slot that moves to a shard that was already scanned, even without change tracking', async () => {
    await fill(shard(2), '{d}', 5);
    const { copyDatabase } = KeyCopier.prototype;
    const hook = mock.method(KeyCopier.prototype, 'copyDatabase', async function (this: KeyCopier, database: number) {
      hook.mock.restore();
      await copyDatabase.call(this, database, true);
      await cluster.moveSlot(slot('{d}'), cluster.node(2), cluster.node(0));
    });
    const { warnings } = await t.run(await asUser('+@all -client|tracking'));
    assert.equal(await t.count(), 65);
    assert.match(warnings.join(), /slot migration has changed/);
  });

  it('fails rather than finish while a slot is split between two primaries', async () => {
    await fill(shard(1), '{g}', 5);
    let moving: Promise<void> | undefined;
    const beginMove = () =>
      new Promise<void>((resolve) => {
        moving = cluster.moveSlot(slot('{g}'), cluster.node(1), cluster.node(2), () => {
          resolve();
          return failing;
        });
      });
    const failing: Promise<void> = assert.rejects(t.follow(beginMove, entry()), saying(/being migrated.*not all keys/));
    await failing;
    await moving;
    assert.equal(await t.count(), 65);
  });

  it('follows a slot to a new primary, and a failover of the node in the URL', async () => {
    await using small = new RedisCluster();
    await small.start(1, 2);
    const [primary, added, replica] = [small.node(0), small.node(1), small.node(2)];
    await fill(primary.redis, '{a}', 20);
    await fill(primary.redis, '{b}', 20);
    await replica.redis.cluster('REPLICATE', primary.id);
    await until(async () => (await replica.redis.dbsize()) === 40);
    const change = async () => {
      await small.moveSlot(slot('{a}'), primary, added, () => primary.redis.del('{b}0'));
      await added.redis.del('{a}0');
      await until(async () => (await t.count()) === 38 && (await replica.redis.dbsize()) === 19);
      await primary[Symbol.asyncDispose]();
      await replica.redis.call('CLUSTER', 'FAILOVER', 'TAKEOVER');
      await small.settle([added, replica]);
      await replica.redis.multi().del('{b}1').set('{b}2', 'new').exec();
    };
    const { isExact } = await t.follow(change, from(primary));
    assert.deepEqual([isExact, await t.count(), await t.target.get('{b}2')], [true, 37, 'new']);
  });
});

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { startRedisServer } from '../../../test-kit/src/redis-server.ts';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { checkSource, parseRedisUrl, type SourceCheck } from '../src/index.ts';
import { Fixture, fill, from, startReplicaOf } from './fixture.ts';

const codesOf = ({ findings }: SourceCheck): string => findings.map(({ level, code }) => `${level} ${code}`).join(', ');
const textOf = ({ findings }: SourceCheck): string => findings.map(({ text }) => text).join('\n');

describe('import: the check of a source', () => {
  const t = new Fixture();
  const directory = useTemporaryDirectory('suite');
  beforeEach(() => t.source.pipeline().config('RESETSTAT').slowlog('RESET').set('sess:1', 'x').exec());

  it('finds nothing after sessions, a replica, a Sentinel, an operator and an import, and writes nothing', async () => {
    await using replica = await startReplicaOf(t.server);
    const sentinel = t.source.duplicate();
    using _ = { [Symbol.dispose]: () => sentinel.disconnect() };
    await sentinel.subscribe('__sentinel__:hello');
    await t.source.pipeline().publish('__sentinel__:hello', '').latency('LATEST').lastsave().pfcount('none').exec();
    await t.source.setbit('bits', 1, 1);
    const changes = async () => /rdb_changes_since_last_save:\d+/.exec(await t.source.info())?.[0];
    assert.deepEqual((await t.run()).warnings, []);
    const before = await changes();
    const { findings, size } = await checkSource(from(t.server));
    assert.deepEqual([findings, await changes()], [[], before]);
    assert.deepEqual(size, { keys: 2, dataBytes: 12, memoryBytes: 1.5 * 2 ** 30, diskBytes: 4 * 2 ** 30 });
    assert.match(codesOf(await checkSource(from(replica))), /unknown replica/);
    await sentinel.subscribe('chat');
    assert.equal(codesOf(await checkSource(from(t.server))), 'warning pub-sub');
  });

  it('names commands that left no key, also from scripts, and a real import says the same', async () => {
    await t.source.eval("redis.call('GEOADD', 's', 1, 1, 'a') redis.call('DEL', 's')", 0);
    await t.source.swapdb(4, 5);
    const check = await checkSource(from(t.server));
    assert.match(textOf(check), /indexes\. Calls: GEOADD \(1\)\.\n.*Calls: SWAPDB \(1\)/);
    assert.deepEqual(
      (await t.run()).warnings,
      check.findings.map(({ text, advice }) => `${text} ${advice}`),
    );
  });

  it('names every command and subcommand that Holdfast would refuse, and ignores only those of tools', async () => {
    const lines = ['DUMP sess:1', 'FUNCTION LOAD x', 'COMMAND GETKEYSANDFLAGS GET a', 'OBJECT IDLETIME a', 'ACL USERS'];
    for (const line of lines) await t.source.call(...(line.split(' ') as [string])).catch(() => {});
    const check = await checkSource(from(t.server));
    assert.match(
      textOf(check),
      /^.*functions\. Calls: FUNCTION LOAD \(1\)\.\n.*Calls: COMMAND GETKEYSANDFLAGS \(1\)\.$/,
    );
    assert.deepEqual(check.ignoredCommands, ['ACL USERS', 'OBJECT IDLETIME']);
  });

  it('finds sizes that the statistics do not show, within the selected keys', async () => {
    const large = Buffer.alloc(8 * 1_048_576 + 1);
    await t.source.multi().select(2).xadd('s', '*', 'a', 1).pfadd('p', 1).set('l', large).hset('h', 1, large).exec();
    await t.source.pipeline().select(0).config('RESETSTAT').exec();
    assert.match(
      textOf(await checkSource(from(t.server))),
      /^Some keys exceed.*\(l \(database 2.*\n.*may exceed.*\(h /,
    );
    assert.equal(codesOf(await checkSource(from(t.server, '/0'))), '');
    assert.equal(codesOf(await checkSource({ ...from(t.server), prefix: 'sess:' })), '');
    assert.equal(codesOf(await checkSource({ ...from(t.server), prefix: 'sess:*' })), 'unknown no-keys');
  });

  it('only warns of queues, and of many finished jobs', async () => {
    await t.source.multi().xadd('bull:q:events', '*', 'a', 1).hset('bull:q:1', 'a', 1).pfadd('p', 1).exec();
    await t.source.zadd('bull:q:completed', ...Array.from({ length: 5_000 }, (_, i) => [i, i]).flat());
    assert.equal(codesOf(await checkSource(from(t.server))), 'warning queues');
    await t.source.zadd('bull:q:completed', 0, 'another');
    assert.match(textOf(await checkSource(from(t.server))), /removeOnComplete.*Keys found: 1 \(bull:q:completed\)/);
  });

  it('warns of an idle timeout', async () => {
    await t.source.config('SET', 'timeout', '300');
    const check = await checkSource(from(t.server)).finally(() => t.source.config('SET', 'timeout', '0'));
    assert.equal(codesOf(check), 'warning idle-timeout');
    assert.match(check.findings[0]?.advice ?? '', /--redis-idle-timeout 300s/);
  });

  it('extrapolates from a bounded sample', async () => {
    await Promise.all([fill(t.source, 'a:', 30_000), fill(t.source, 'b:', 10_000)]);
    const { sampledKeys, size } = await checkSource({ ...from(t.server), prefix: 'a:' });
    assert.ok(sampledKeys < 22_000 && Math.abs((size?.keys ?? 0) - 30_000) < 4_000, `${sampledKeys} of ${size?.keys}`);
  });

  it('names the subscribed keyspace events that are never sent', async () => {
    await using server = await startRedisServer('--notify-keyspace-events', 'AE');
    await server.redis.subscribe('__keyevent@0__:hset', '__keyevent@1__:expire', '__keyevent@0__:expired');
    const { findings } = await checkSource(from(server));
    assert.match(findings.find(({ code }) => code === 'unsent-events')?.text ?? '', /never sends: expire, hset\.$/);
  });

  it('reads settings and the slow log, and takes eviction for a problem once it has happened', async () => {
    const flags = '--maxmemory-policy allkeys-lru --notify-keyspace-events Ex --databases 20';
    await using server = await startRedisServer(...flags.split(' '));
    await server.redis.multi().select(17).set('k', 1).exec();
    const now = "(function(t) return t[1] + t[2] / 1e6 end)(redis.call('TIME'))";
    await server.redis.eval(`local stop = ${now} + 0.03 while ${now} < stop do end`, 0);
    assert.match(
      codesOf(await checkSource(from(server))),
      /^problem databases, warning eviction, warning notifications, warning scripts/,
    );
    await server.redis.pipeline().config('SET', 'maxmemory', 1).ping().config('SET', 'maxmemory', 0).exec();
    assert.match(codesOf(await checkSource(from(server))), /^problem eviction/);
  });

  for (const [rules, codes] of [
    ['-config -slowlog -memory', 'unknown sizes, unknown notifications, unknown scripts'],
    ['-@dangerous', 'unknown commands, unknown eviction, unknown notifications'],
    ['-scan', 'unknown keys'],
  ] as const) {
    it(`says what it cannot see with ${rules}`, async () => {
      await t.source.pipeline().eval("redis.call('HSET', 'h', 1, 1)", 0).slowlog('RESET').exec();
      await t.source.call('ACL', 'SETUSER', 'check', 'reset', 'on', '>pw', '~*', '+@all', ...rules.split(' '));
      assert.equal(codesOf(await checkSource(from(t.server, '', 'check:pw@127.0.0.1'))), codes);
    });
  }

  it('reports a Redis Cluster whose slots have no primary', async () => {
    const flags = ['--cluster-enabled', 'yes', '--cluster-port', String(await freePort()), '--dir', directory];
    await using server = await startRedisServer(...flags);
    assert.match(codesOf(await checkSource(from(server))), /^problem cluster/);
  });

  it('takes the URLs of Valkey and of Unix sockets', async () => {
    const path = join(directory, 'r.sock');
    await using server = await startRedisServer('--unixsocket', path);
    await server.redis.multi().set('a', 1).select(3).set('b', 1).config('SET', 'requirepass', 'p@').exec();
    const urls = [`unix://:p%40@${path}?db=3`, `redis+unix://${path}?db=3&password=p%40`];
    for (const url of [...urls, `valkey://:p%40@127.0.0.1:${server.port}/3`]) {
      const { outcomes } = await t.run({ source: parseRedisUrl(url), sourceName: path });
      assert.equal(outcomes.created + outcomes.unchanged, 1, url);
    }
  });
});

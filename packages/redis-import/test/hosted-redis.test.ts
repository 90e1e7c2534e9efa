/** Hosted services, emulated by a real redis-server behind a proxy that rewrites commands. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { startRedisServer } from '../../../test-kit/src/redis-server.ts';
import { RequestReader } from '../../redis/src/protocol/request-reader.ts';
import { checkSource } from '../src/index.ts';
import { Fixture, from, saying, to, until } from './fixture.ts';

const hourMs = 3_600_000;

describe('import and export: hosted services', () => {
  const t = new Fixture();
  // The fixture names its servers for an import.
  const holdfast = () => t.target;
  const redis = () => t.source;

  /** @param rewrite returns the command to send instead, if any */
  async function proxy(rewrite: (line: string) => string[] | false): Promise<{ port: number } & Disposable> {
    const server = createServer((client) => {
      const [upstream, reader] = [connect(t.server.port, '127.0.0.1'), new RequestReader()];
      reader.isTrusted = true;
      upstream.on('error', () => client.end()).pipe(client);
      client.on('error', () => {}).on('close', () => upstream.destroy());
      client.on('data', (chunk: Buffer) => {
        reader.push(chunk);
        for (let command = reader.next(); Array.isArray(command); command = reader.next()) {
          const words = rewrite(command.join(' ')) || command.map(String);
          upstream.write(`*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`);
        }
      });
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return { port: (server.address() as AddressInfo).port, [Symbol.dispose]: () => server.close() };
  }
  const reply = (lua: string): string[] => ['EVAL', `return ${lua}`, '0'];

  for (const [what, section, text, blindness] of [
    ['empty command statistics', 'commandstats', '', /another client/],
    ['statistics that stand still', 'commandstats', 'cmdstat_get:calls=1', /another client/],
    ['no count of evictions', 'stats', '', /evicted/],
  ] as const) {
    it(`an export to a target with ${what} says that it cannot see, and leaves no receipt`, async () => {
      using service = await proxy((line) => line === `INFO ${section}` && reply(`'${text}'`));
      await holdfast().set('logged-out', '1');
      assert.match((await t.export(to(service))).obstacles.join(), blindness);
      await redis().multi().set('login', '1').del('logged-out').exec();
      await assert.rejects(t.export(to(service)), /already holds data/);
      assert.deepEqual(await redis().keys('*'), ['login']);
    });
  }

  it('an export notices that the statistics were reset', async () => {
    await holdfast().mset('a', '1', 'b', '1');
    const { obstacles } = await t.followExport(() => redis().multi().config('RESETSTAT').set('login', '1').exec());
    assert.match(obstacles.join(), /another client/);
  });

  it('keys are found although INFO lists no database', async () => {
    using service = await proxy((line) => line === 'INFO keyspace' && reply("'# Keyspace'"));
    await redis().set('login', '1');
    await assert.rejects(t.export(to(service)), /already holds data/);
    assert.equal((await t.run(from(service))).outcomes.created, 1);
  });

  it('an import without command statistics says that it cannot see SWAPDB', async () => {
    using service = await proxy((line) => line === 'INFO commandstats' && reply("''"));
    assert.match((await t.follow(async () => {}, from(service))).warnings.join(), /SWAPDB/);
  });

  it('the check sees the commands of modules, and subcommands', async () => {
    const names = [
      'FT.SEARCH',
      'FT._LIST',
      'cl.throttle',
      'xgroup|create',
      'client|reply',
      'client|import-source',
      'config|get',
      'xinfo|stream',
    ];
    const statistics = names.map((name) => `cmdstat_${name}:calls=1`).join('\\n');
    using service = await proxy((line) => line === 'INFO commandstats' && reply(`'${statistics}'`));
    const { findings } = await checkSource(from(service));
    assert.deepEqual(
      findings.flatMap(({ text }) => /Calls: (.*)\./.exec(text)?.[1] ?? []),
      ['FT.SEARCH (1), CL.THROTTLE (1)', 'CLIENT IMPORT-SOURCE (1)'],
    );
  });

  it('the check keeps its findings if the service disconnects at CONFIG', async () => {
    using service = await proxy((line) => line.startsWith('CONFIG') && ['QUIT']);
    await redis().xadd('stream', '*', 'a', 'b');
    const { findings } = await checkSource(from(service));
    assert.match(findings.map(({ text }) => text).join(), /Streams.*denies CONFIG/);
  });

  it('an export works without COMMAND, beside the key of ElastiCache, with its safeguards', async () => {
    await using server = await startRedisServer('--rename-command', 'COMMAND', '');
    await server.redis.set('ElastiCacheMasterReplicationTimestamp', '1');
    await holdfast().multi().set('text', '1', 'EX', 600).rpush('list', 'a').exec();
    assert.deepEqual((await t.export(to(server))).obstacles, []);
    assert.equal(await server.redis.get('text'), '1');
    assert.deepEqual((await t.export(to(server))).obstacles, []);
    assert.equal(await server.redis.dbsize(), 3);
    await server.redis.xadd('stream', '*', 'a', 'b');
    await assert.rejects(t.export(to(server)), /already holds data/);
  });

  for (const [error, hint] of [
    ['ERR Only 0th database is supported!', /no database 5.*--db/],
    ["NOPERM this user has no permissions to run the 'select' command", /\+select.*\/0/],
  ] as const) {
    it(`an export needs SELECT only for keys in other databases: ${error}`, async () => {
      using service = await proxy((line) => line.startsWith('SELECT') && reply(`redis.error_reply("${error}")`));
      await holdfast().set('k', '1');
      assert.deepEqual([(await t.export(to(service))).obstacles, await redis().get('k')], [[], '1']);
      await holdfast().pipeline().select(5).set('k', '1').select(0).exec();
      await assert.rejects(t.export(to(service)), saying(hint));
    });
  }

  it('an import fails if it cannot select a database that has keys', async () => {
    await using server = await startRedisServer('--rename-command', 'SELECT', '');
    await server.redis.multi().set('login', '1').move('login', 1).exec();
    await assert.rejects(t.run(from(server)), saying(/keys in database 1.*\/0/));
  });

  it('an export names the key at which Redis closes the connection', async () => {
    await using server = await startRedisServer('--proto-max-bulk-len', '1mb');
    await holdfast().set('large', Buffer.alloc(1_048_577));
    await assert.rejects(t.export(to(server)), saying(/key large.*1\.0 MiB.*proto-max-bulk-len/));
  });

  describe('after this machine was suspended for an hour', () => {
    let asleepMs = 0;
    const advanced = () =>
      proxy((line) => line === 'TIME' && reply(`{tostring(redis.call('TIME')[1] + ${asleepMs / 1_000}), '0'}`));
    const client = {
      execute: ((...args) => t.client.execute(...args)) as typeof t.client.execute,
      clusterNowMs: () => (t.client.clusterNowMs() ?? 0) + asleepMs,
    };
    beforeEach(() => {
      asleepMs = 0;
    });

    it('an export keeps the expiry', async () => {
      using service = await advanced();
      const wake = async () => {
        asleepMs = hourMs;
        await holdfast().set('k', '1', 'PX', 2 * hourMs);
      };
      await t.followExport(wake, { ...to(service), client });
      assert.equal(Math.round((await redis().pttl('k')) / hourMs), 2);
    });

    it('an import does not extend the TTL', async () => {
      using service = await advanced();
      const wake = async () => {
        asleepMs = hourMs;
        await redis().set('k', '1', 'PX', 2 * hourMs);
        await until(async () => (await t.count()) === 1);
      };
      await t.follow(wake, from(service));
      assert.equal(Math.round((await holdfast().pttl('k')) / hourMs), 1);
    });
  });
});

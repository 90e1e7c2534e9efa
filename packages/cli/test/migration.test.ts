import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Client } from '@holdfast/client';
import { formatToken, verifierOf } from '@holdfast/protocol';
import { startRedisNode } from '../../../test-kit/src/redis-node.ts';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { Fixture, fill, until } from '../../redis-import/test/fixture.ts';
import { FakeIo } from './fake-io.ts';

describe('the arguments of import and export', () => {
  for (const [line, message] of [
    ['import http://:secret@cache', /invalid Redis URL\n {2}hint: write it as redis:\/\//],
    ['import backups/dump.rdb', /not from a file\n {2}hint: load the file into a Redis/],
    ['import sessions.jsonl', /backup create and holdfast restore/],
    ['import old.aof', /--appendonly yes/],
    ['import redis://127.0.0.1:1 --check --follow', /cannot follow/],
    ['export', /needs a Redis URL or --json/],
    ['export sessions.jsonl', /--json > FILE/],
    ['export --json --follow', /holdfast watch/],
    ['export redis://:secret@127.0.0.1/1 --db 2', /different databases/],
  ] as const) {
    it(`refuses ${line} before connecting`, async () => {
      const io = new FakeIo();
      const { exitCode, stderr } = await io.run(line);
      assert.match(stderr, message);
      assert.deepEqual([exitCode, stderr.includes('secret'), io.connections], [2, false, []]);
    });
  }

  const directory = useTemporaryDirectory('suite');
  it('gives the advice that fits the contents of a file', async () => {
    const path = join(directory, 'dump');
    for (const [head, advice] of Object.entries({
      VALKEY080: /valkey-server/,
      REDIS0012: /not a Valkey/,
      '{"id"': /restore/,
    })) {
      await writeFile(path, `${head}more`);
      assert.match((await new FakeIo().run(`import ${path}`)).stderr, advice);
    }
  });
});

describe('import and export against a node', () => {
  const t = new Fixture();
  const connected = () => Object.assign(new FakeIo(), { connect: async () => t.node.node.client() });
  const url = () => `redis://127.0.0.1:${t.server.port}`;

  it('asks on a terminal before it empties Redis, and refuses a script', async () => {
    for (const [terminal, flag, expected] of [
      [{ tty: true, typedLine: 'no' }, '', { exitCode: 2, keys: 1, warns: true }],
      [{ tty: true, typedLine: 'delete' }, '', { exitCode: 0, keys: 0, warns: true }],
      [{ tty: true }, ' --allow-mass-delete', { exitCode: 0, keys: 0, warns: false }],
      [{ tty: false }, '', { exitCode: 2, keys: 1, warns: true }],
      [{ tty: true }, ' --json', { exitCode: 2, keys: 1, warns: true }],
      [{ tty: false }, ' --allow-mass-delete', { exitCode: 0, keys: 0, warns: false }],
    ] as const) {
      await t.source.set('k', 'v');
      const { exitCode, stderr } = await Object.assign(connected(), terminal).run(`export ${url()} --replace${flag}`);
      assert.deepEqual({ exitCode, keys: await t.source.dbsize(), warns: stderr.includes('cluster lacks') }, expected);
    }
  });

  it('checks a source without a cluster, and exits with 10 if something will not work', async () => {
    const io = new FakeIo();
    await t.source.multi().set('k', '1').publish('chat', '').exec();
    assert.deepEqual([(await io.run(`import ${url()} --check`)).exitCode, io.connections], [0, []]);
    const strict = await new FakeIo().run(`import ${url()} --check --strict --json`);
    assert.deepEqual([strict.exitCode, JSON.parse(strict.stdout).verdict], [10, 'warning']);
    await t.source.multi().geoadd('places', 1, 1, 'a').setrange('\x1b[2J', 9_000_000, 'x').exec();
    const { exitCode, stdout } = await new FakeIo().run(`import ${url()} --check`);
    assert.match(`${exitCode} ${stdout}`, /^10 .*\nPROBLEM .*geospatial.*GEOADD.*Keep them in Redis.*\\u001b\[2J/s);
    const imported = await connected().run(`import ${url()} --strict --prefix k`);
    assert.match(`${imported.exitCode} ${imported.stderr}`, /^0 .*warning: Holdfast does not support geospatial/s);
  });

  it('suggests a policy for the sessions that it recognizes, without changing its verdict', async () => {
    await t.source.set('k', '1');
    const check = (flag: string) => new FakeIo().run(`import ${url()} --check --strict${flag}`);
    const before = await check(' --json');
    await t.source.set(`sess:${'Zk3v'.repeat(8)}`, '{}');
    const after = await check(' --json');
    const { findings, suggestions } = JSON.parse(after.stdout);
    assert.deepEqual([after.exitCode, findings], [before.exitCode, JSON.parse(before.stdout).findings]);
    assert.equal(suggestions[0].command, "holdfast policy set 'sess:*'");
    assert.match((await check('')).stdout, /^TIP .* Express .*express\.md.*\n +holdfast policy set 'sess:\*'$/m);
  });

  it("warns of Django's cached_db engine, without naming a session or failing --strict", async () => {
    const id = 'zk3v'.repeat(8);
    await t.source.multi().config('RESETSTAT').set(`:1:django.contrib.sessions.cache${id}`, 'x').exec();
    const check = () => new FakeIo().run(`import ${url()} --check --strict`);
    assert.doesNotMatch((await check()).stdout, /cached_db/);
    await t.source.set(`shop:2:django.contrib.sessions.cached_db${id}`, 'x');
    const { exitCode, stdout } = await check();
    assert.match(
      `${exitCode} ${stdout}`,
      /^0 .*\nWARNING .*cached_db.*logs everybody out.*django\.md.*read the warnings/s,
    );
    assert.ok(!stdout.includes(id));
    assert.match((await connected().run(`import ${url()}`)).stderr, /warning: .*cached_db/);
  });

  it('ends with the database numbers that the URLs must keep', async () => {
    const lastLine = async (line: string) => (await connected().run(line)).stderr.trimEnd().split('\n').at(-1) ?? '';
    await t.source.set('sess:0', 'x');
    assert.doesNotMatch(await lastLine(`import ${url()}`), /database/);
    await t.source.multi().select(10).set('page', 'x').select(2).set('sess:2', 'x').select(0).exec();
    // The second run finds its keys unchanged.
    for (const line of [`import ${url()}/2`, `import ${url()} --prefix sess:2`])
      assert.match(await lastLine(line), /^the keys are in database 2, .* redis:\/\/:TOKEN@127\.0\.0\.1:6379\/2$/);
    assert.match(await lastLine(`import ${url()}`), /^the keys are in databases 0, 2, 10, .*6379\/2$/);
    assert.deepEqual(JSON.parse((await connected().run(`import ${url()} --json`)).stdout).databases, [0, 2, 10]);
  });

  it('says what the disk space for deleted keys is for', async () => {
    await t.source.del('k');
    const { stdout } = await new FakeIo().run(`import ${url()} --check`);
    assert.match(stdout, /^deletes .*; add .* of disk, because each node remembers a deleted key for 7 days$/m);
  });

  it('exits with 10 if a key is skipped', async () => {
    await t.source.multi().set('k', '1').setrange('large', 9_000_000, 'x').exec();
    assert.equal((await connected().run(`import ${url()} --prefix k`)).exitCode, 0);
    const imported = await connected().run(`import ${url()}`);
    assert.equal(imported.exitCode, 10);
    assert.match(imported.stderr, /not taken, larger than 8 MiB: 1 \(large\)/);

    await t.client.store('empty', []);
    const exported = await connected().run(`export ${url()} --replace`);
    assert.equal(exported.exitCode, 10);
    assert.match(exported.stdout, /^copied\t1\n.*\ncutover\tnot safe: some sessions were skipped\n$/s);
    assert.match(exported.stderr, /skipped, empty object or array: 1 \(empty\)/);
  });

  it('exits with 10 if its database or prefix selects no key', async () => {
    await t.source.set('sess:1', 'x');
    for (const command of [`import ${url()}`, `export --replace ${url()}`]) {
      const exitCodes = [];
      for (const selection of ['/2', ' --prefix session:', '/0 --prefix sess:', '/0 --prefix sess:'])
        exitCodes.push((await connected().run(command + selection)).exitCode);
      assert.deepEqual(exitCodes, [10, 10, 0, 0], command);
    }
  });

  it('prints a line for each key that it could not delete', async () => {
    await fill(t.source, 'k', 120);
    const io = connected();
    const running = io.run(`import ${url()} --follow`);
    await until(async () => io.errors.includes('following:'));
    await fill(t.target, 'k', 120);
    await t.source.del(await t.source.keys('*'));
    io.stop('SIGTERM');
    assert.equal((await running).stdout.match(/^undeleted\tk\d+$/gm)?.length, 120);
  });

  it('exports the scope of a read token, and never less than it was asked for', async () => {
    const password = randomBytes(32).toString('hex');
    await using server = await startRedisNode({ token: Buffer.from(password) });
    const admin = t.target.duplicate({ port: server.port, db: 2, password });
    await admin
      .mset('app:a', '1', Buffer.from('app:\xff', 'latin1'), '2', 'other', '3')
      .finally(() => admin.disconnect());
    const token = formatToken('app', randomBytes(32));
    const scope = { role: 'read', prefix: 'app:', db: 2, validMs: null } as const;
    await server.node
      .client()
      .execute({ type: 'create-token', name: 'app', ...scope, ...verifierOf(Buffer.from(token)) });
    const run = (line: string) =>
      Object.assign(new FakeIo(), { connect: async () => new Client({ nodes: server.node.address, token }) }).run(line);

    const refused = await run(`export ${url()} --db 2`);
    assert.equal(refused.exitCode, 7);
    assert.match(refused.stderr, /prefix "app:" in database 2.*--prefix and --db/s);
    const { copied, safe } = JSON.parse((await run(`export ${url()}/2 --prefix app: --json`)).stdout);
    assert.deepEqual([copied, safe], [2, true]);
    assert.equal((await run('export --json --db 2 --prefix app:')).stdout.match(/\n/g)?.length, 2);
  });

  it('prints the entries of small and large streams as JSON', async () => {
    const entries = [1, 2, 3].map((ms) => [`${ms}-0`, ['f', 'x'.repeat(3_000_000)]] as const);
    await t.target.xgroup('CREATE', 'stream', 'workers', 0, 'MKSTREAM');
    for (const added of [[], entries]) {
      for (const [id, fields] of added) await t.target.xadd('stream', id, ...fields);
      const { type, data } = JSON.parse((await connected().run('export --json')).stdout);
      assert.deepEqual([type, data], ['stream', added]);
    }
    assert.match((await connected().run(`export ${url()} --replace-streams`)).stderr, /needs --replace/);
  });

  it('prints every session as one line of JSON, and streams large collections', async () => {
    await t.client.store('web', { cart: ['book'] }, { user: 'ann', tags: ['t'], ttlMs: 600_000 });
    const large = ['a', 'b', 'c'].map((letter) => letter.repeat(3_000_000));
    for (const [i, text] of large.entries()) await t.target.hset('large', `f${i}`, text);
    await t.target.multi().select(3).zadd(Buffer.of(0xff), 'inf', 'm').rpush('list', 'x', 'x').select(0).exec();
    const { exitCode, stdout, stderr } = await connected().run('export --json');
    assert.deepEqual([exitCode, stderr], [0, '']);
    const lines = stdout
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line));
    lines.sort((left, right) => (left.id < right.id ? -1 : 1));
    assert.deepEqual(
      lines.map(({ database, key, type, data }) => [database, key, type, data]),
      [
        [3, { base64: '/w==' }, 'zset', [['m', 'inf']]],
        [3, 'list', 'list', ['x', 'x']],
        [0, 'large', 'hash', { f0: large[0], f1: large[1], f2: large[2] }],
        [0, 'web', 'hash', { cart: ['book'] }],
      ],
    );
    const { user, tags, ttlMs, accessCount } = lines[3].metadata;
    assert.deepEqual([user, tags, ttlMs, accessCount], ['ann', ['t'], 600_000, 0]);

    const closed = await Object.assign(connected(), { gone: true }).run('export --json');
    assert.equal(closed.exitCode, 0);
    assert.ok(closed.stdout.length < 3_000_000);
  });
});

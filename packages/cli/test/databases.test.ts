import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Client } from '@holdfast/client';
import { useRedisNode } from '../../../test-kit/src/redis-node.ts';
import { temporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { sleep, until } from '../../../test-kit/src/waiting.ts';
import { connectedIo } from './properties/commands.ts';

describe('session commands in Redis databases', () => {
  const refusals: string[] = [];
  const server = useRedisNode({
    token: randomBytes(32),
    auth: 'remote',
    log: (_level, message, fields) => void (fields?.audit === 'refusal' && refusals.push(message)),
  });
  const connections = { 0: server.connect(), 5: server.connect({ db: 5 }) };
  const run = (line: string, ...words: string[]) =>
    connectedIo().run([...line.split(' '), ...words, '--node', server.node.address]);
  const out = async (line: string, ...words: string[]) => {
    const { exitCode, stdout, stderr } = await run(line, ...words);
    assert.equal(exitCode, 0, stderr);
    return stdout.trimEnd();
  };
  const json = async (line: string) => JSON.parse(await out(`${line} --json`));
  let client: Client;
  before(() => {
    client = server.node.client();
  });
  const logIn = (db: 0 | 5, key: string, user: string) =>
    client.store(`${db === 0 ? '' : '\u00105:'}${key}`, {}, { user });

  beforeEach(() => connections[0].flushall());

  it('name pending and machine logins in a list', async () => {
    const create = (digit: string, ...options: string[]) =>
      connections[5].call('SESSION.CREATE', `login:d${digit.repeat(31)}`, 'ann', '{}', 'PX', 60_000, ...options);
    await create('0');
    await client.store('native', {}, { user: 'ann', tags: ['machine'] });
    await Promise.all([create('1', 'PENDING'), create('2', 'MACHINE')]);
    const table = await out('list --user ann');
    for (const line of [/d1{31}\s.*\spending:\s/, /d2{31}\s.*\smachine\s/]) assert.match(table, line);
    const items: { loginState?: string }[] = (await json('list --user ann')).items;
    assert.deepEqual(items.map(({ loginState }) => loginState).sort(), ['machine', 'pending', undefined, undefined]);
  });

  it("show a login's addresses in a list", async () => {
    const key = `login:d${'0'.repeat(31)}`;
    await connections[0].call(
      'SESSION.CREATE',
      key,
      'ann',
      '{}',
      'PX',
      60_000,
      'DEVICE',
      'Phone',
      'ADDRESS',
      '192.0.2.1',
    );
    await connections[0].call('SESSION.CHECK', key, 'ann', 'ADDRESS', '2001:db8::2');
    await until('both are listed', async () => (await json('list --user ann')).items[0].addresses.length === 2);
    assert.match(await out('list --user ann'), /\sdevice:Phone\s.*\s2001:db8::2,192\.0\.2\.1$/);
  });

  for (const [db, other] of [
    [0, 5],
    [5, 0],
  ] as const) {
    const redis = connections[db];

    it(`work on one key in database ${db}, and leave its namesake alone`, async () => {
      await connections[other].set('k', 'other');
      await out(`store k {"n":1} --db ${db} --ttl 1h --user ann --user-limit 1 --user-limit-prefix k`);
      for (const line of ['touch k', 'persist k', 'increment k n', 'patch k {"m":1}', 'meta k'])
        await out(`${line} --db ${db}`);
      await out(`save k {"o":1} --base-revision ${(await json(`meta k --db ${db}`)).metadata.revision} --db ${db}`);
      assert.equal(await out(`get k --db ${db}`), '{"n":2,"m":1,"o":1}');
      await out(`regenerate k moved --db ${db}`);
      assert.deepEqual(await redis.keys('*'), ['moved']);
      await out(`take moved --db ${db}`);
      await redis.rpush('k', 'first');
      assert.equal(await out(`collection k --db ${db}`), '0\tfirst');
      assert.equal(await out(`delete k --db ${db}`), '1');
      assert.equal(await connections[other].get('k'), 'other');
    });

    it(`accept the IDs that list prints for database ${db}, also of binary keys`, async () => {
      for (const key of [
        ...['sess:\\n1', '="a"', '\\u003d', '@a b'].map((key) => Buffer.from(key)),
        Buffer.from([0xac, 0xed, 0, 9, 0x5c, 0x6e, 0x22, 0x85]),
      ]) {
        for (const flags of ['', ` --db ${db}`]) {
          await redis.set(key, 'value');
          const [id = ''] = (await out(`list${flags}`)).split('\t');
          assert.equal(await out(`get${flags}`, id), '"value"');
          assert.equal(await out(`count${flags} --prefix`, id), '1');
          assert.equal(await out(`delete${flags}`, id), '1');
        }
      }
    });

    it(`page through database ${db} without a gap or a repetition`, async () => {
      for (const [each, count] of [
        [redis, 23],
        [connections[other], 2_500],
      ] as const)
        await each.mset(Array.from({ length: count }, (_, at) => [`k${at}`, 1]).flat());
      const pages: { db: number; key: string }[][] = [];
      for (let cursor = ''; pages.length === 0 || cursor !== '';) {
        const page = await json(`list --db ${db} --limit 5${cursor}`);
        pages.push(page.items);
        cursor = page.cursor === null ? '' : ` --cursor ${page.cursor}`;
      }
      assert.deepEqual(
        pages.map(({ length }) => length),
        [5, 5, 5, 5, 3],
      );
      assert.deepEqual(
        pages
          .flat()
          .map((item) => `${item.db} ${item.key}`)
          .sort(),
        (await redis.keys('*')).map((key) => `${db} ${key}`).sort(),
      );
      assert.equal(await out(`count --db ${db}`), '23');
    });

    it(`count and delete a user's sessions of one application in database ${db}`, async () => {
      for (const key of ['shop:a', 'shop:b', 'blog:a']) await logIn(db, key, '42');
      await logIn(db, 'shop:c', '43');
      await logIn(other, 'wiki:a', '42');
      assert.deepEqual(await json(`count --db ${db} --distinct-users`), { count: 4, users: 2, withoutUser: 0 });
      assert.equal(await out(`count --user 42 --prefix shop: --db ${db}`), '2');
      const { stdout, stderr } = await run(`delete --user 42 --prefix shop: --db ${db}`);
      assert.deepEqual([stdout, stderr], ['2\n', '']);
      assert.deepEqual((await redis.keys('*')).sort(), ['blog:a', 'shop:c']);
      assert.equal(await out(`delete --user 42 --db ${db}`), '1');
      assert.deepEqual(await connections[other].keys('*'), ['wiki:a']);
    });

    it(`delete by age in database ${db}, although a session is saved all the time`, async () => {
      for (const each of [redis, connections[other]]) await each.mset('busy', 1, 'idle', 1);
      await sleep(5);
      await redis.set('new', 1);
      const { createdAt } = (await json(`meta new --db ${db}`)).metadata;
      let isSaving = true;
      const savers = Array.from({ length: 8 }, async () => {
        while (isSaving) await redis.set('busy', 2, 'XX');
      });
      const { stdout, stderr } = await run(`delete --db ${db} --created-before ${createdAt}`);
      isSaving = false;
      await Promise.all(savers);
      assert.equal(stdout, '2\n', stderr);
      assert.deepEqual([await redis.keys('*'), await connections[other].dbsize()], [['new'], 2]);
    });

    it(`watch only database ${db}`, async () => {
      const io = connectedIo();
      const running = io.run(`watch --db ${db} --node ${server.node.address}`);
      await until('the watch has begun', async () => io.errors.includes('watching') || undefined);
      await connections[other].set('other', 1);
      await redis.set('own', 1);
      await until('an event is printed', async () => io.output.includes('own') || undefined);
      io.stop('SIGINT');
      assert.doesNotMatch((await running).stdout, /other/);
    });
  }

  it("delete more of a user's sessions in database 0 than the index holds", async () => {
    await Promise.all(Array.from({ length: 1_100 }, (_, at) => logIn(0, `s${at}`, 'bot')));
    await logIn(5, 's', 'bot');
    assert.deepEqual([await out('delete --user bot --db 0'), await out('count')], ['1100', '1']);
  });

  it('name the database in which a prefix has matches', async () => {
    await connections[5].set('sess:1', 1);
    for (const command of ['list', 'count', 'delete']) {
      const { exitCode, stderr } = await run(`${command} --prefix sess:`);
      assert.match(stderr, /database 5 has keys with this prefix: add --db 5/);
      assert.equal(exitCode, command === 'delete' ? 10 : 0);
    }
    assert.equal((await run('count --prefix other:')).stderr, '');
    assert.equal((await run('get --db 4', '\\u00105:sess:1')).exitCode, 2);
  });

  it("cause no refusal while they look around within a token's scope", async () => {
    await using directory = await temporaryDirectory();
    for (const db of [0, 5] as const) {
      const file = join(directory.path, `token${db}`);
      writeFileSync(file, await out(`token create shop${db} --role app --prefix shop: --db ${db}`), { mode: 0o600 });
      for (const each of [0, 5] as const) await logIn(each, 'shop:a', '42');
      assert.equal(await out(`count --db ${db} --prefix shop:x --token-file ${file}`), '0');
      const { stdout, stderr } = await run(`delete --user 42 --db ${db} --prefix shop: --token-file ${file}`);
      assert.deepEqual([stdout, stderr], ['1\n', '']);
      if (db === 0) assert.equal((await run(`count --prefix shop: --token-file ${file}`)).stderr, '');
    }
    assert.deepEqual(refusals, []);
  });

  it("look for a user's prefix in every database, and in binary keys", async () => {
    const binary = Buffer.from('shop:\xff', 'latin1');
    for (const flags of ['', ' --tag web', ' --db 5']) {
      await connections[0].flushall();
      for (const id of ['shop:a', '\u00105:shop:a', '\u00105:\u0011shop:\xff', '\u00105:blog:a'])
        await client.store(id, {}, { user: '42', tags: ['web'] });
      assert.equal(await connections[5].exists(binary), 1);
      const [conditions, count] = [`--user 42 --prefix shop:${flags}`, flags.includes('--db') ? 2 : 3];
      assert.equal((await json(`list ${conditions}`)).items.length, count);
      assert.deepEqual(
        [await out(`count ${conditions}`), await out(`delete ${conditions} --all`)],
        [`${count}`, `${count}`],
      );
      assert.deepEqual(await connections[5].keys('*'), ['blog:a']);
    }
  });

  it("refuse a user's prefix outside the token's scope", async () => {
    await using directory = await temporaryDirectory();
    const file = join(directory.path, 'token');
    writeFileSync(file, await out('token create blog --role app --prefix blog:'), { mode: 0o600 });
    for (const command of ['list', 'count', 'delete']) {
      const { stderr } = await run(`${command} --user 42 --prefix shop: --json --token-file ${file}`);
      assert.equal(JSON.parse(stderr).error?.code, 'FORBIDDEN');
    }
  });

  it('refuse a date that would count as milliseconds', async () => {
    await connections[0].set('sess:a', 1);
    for (const start of ['history --since', 'count --created-before', 'list --accessed-after', 'restore . --at']) {
      for (const time of ['1', '7', '1798955341', '20990101']) {
        const { exitCode, stderr } = await run(start, time);
        assert.deepEqual([exitCode, /counts as milliseconds/.test(stderr)], [2, true], `${start} ${time}`);
      }
    }
    for (const condition of ['--created-after 20991123', '--created-before 20991123', '--expires-after 2099']) {
      const { exitCode, stderr } = await run(`delete --prefix sess: ${condition}`);
      assert.deepEqual([exitCode, /counts as milliseconds/.test(stderr)], [2, true]);
    }
    assert.equal(await out('delete --prefix sess: --created-before 2099-11-23'), '1');
  });

  it('name the user whom a search with white space or decomposed accents has missed', async () => {
    for (const key of ['s1', 's2']) await logIn(5, key, 'zoé');
    await connections[5].del('s2');
    for (const command of ['list', 'count', 'history', 'delete']) {
      for (const user of ['zoé ', 'zoe\u0301'])
        assert.match((await run(`${command} --user`, user)).stderr, /user "zoé" \("zo\\u00e9"\) differs only/, command);
    }
  });

  describe('a deletion by user', () => {
    it('warns of sessions without a user, whatever its count', async () => {
      await logIn(5, 'sess:phone', 'ann');
      await connections[5].set('sess:imported', 1);
      const { exitCode, stdout, stderr } = await run('delete --user ann');
      assert.deepEqual([exitCode, stdout], [10, '1\n']);
      assert.match(stderr, /^warning: some sessions have no user.*may still be logged in/);
    });

    it('does not warn of the other keys of an application with login records', async () => {
      for (const user of ['1', '2']) await logIn(5, `shop:login:d${user.repeat(31)}`, user);
      await connections[5].set('shop:session:1', 1);
      assert.equal((await run('delete --user 1 --db 5 --prefix shop:')).stderr, '');
      assert.match((await run('delete --user 1 --db 5 --prefix shop:')).stderr, /^warning: .*already logged out.*\n$/);
      assert.equal((await run('delete --user 2')).stderr, '');
    });

    it('names other spellings of the user as text, whatever its count', async () => {
      for (const [at, user] of ['ann', 'ann', 'aNN', 'ann\r', 'anna'].entries()) await logIn(5, `s${at}`, user);
      for (const user of ['Ann', 'ann ', 'ann\u2028']) {
        const { stdout, stderr } = await run('delete --user', user);
        assert.equal(stdout, '0\n');
        assert.match(stderr, /must match exactly.*\n.*"ann" differs only in .* 2 sessions\n/);
        assert.doesNotMatch(stderr, /\u2028|\r|anna/);
      }
      const { exitCode, stdout, stderr } = await run('delete --user ann --json');
      assert.deepEqual([exitCode, stdout], [10, '{"deleted":2}\n']);
      assert.match(JSON.parse(stderr).warnings.join(), /^the user "ann\\r" .* 1 session,the user "aNN"/);
    });
  });
});

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createBackup, restoreBackup } from '@holdfast/backup';
import type { Client } from '@holdfast/client';
import { prefixOf } from '@holdfast/protocol';
import { useRedisNode } from '../../../test-kit/src/redis-node.ts';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { connectedIo } from './properties/commands.ts';

const hex = (length: number): string => randomBytes(length).toString('hex').slice(0, length);

describe('delete --user', () => {
  const server = useRedisNode({ token: randomBytes(32), auth: 'remote', http: { listen: '127.0.0.1:0' } });
  const directory = useTemporaryDirectory();
  const redis = server.connect();
  const run = (line: string, io = connectedIo()) => io.run(`${line} --timeout 30s --node ${server.node.address}`);
  const outcomeOf = async (line: string, io = connectedIo()) => {
    const { exitCode, stdout } = await run(line, io);
    return [exitCode, stdout.trim()];
  };
  let client: Client;
  before(() => {
    client = server.node.client();
  });
  beforeEach(() => redis.flushall());

  /** @param guards the prefixes of all guards with the same users */
  const logIn = (start: string, db = 0, kind = 'd', guards?: readonly string[]) =>
    client.store(`${prefixOf(db)}${start}login:${kind}${hex(31)}`, JSON.stringify({ guards }), { user: '42' });
  const saveSession = (prefix: string, db = 0, data: object = {}) =>
    client.store(`${prefixOf(db)}${prefix}${randomBytes(24).toString('base64url')}`, data, { user: '42' });
  const left = () => client.count({ user: '42' });
  const commandsIn = (stderr: string): string[] => stderr.match(/(?<=^ {4})holdfast .*/gm) ?? [];

  /** Runs each choice of a refusal, and returns how many sessions each has ended. */
  async function endedByChoices(line = 'delete --user 42'): Promise<number[]> {
    const { exitCode, stderr } = await run(line);
    assert.equal(exitCode, 2);
    const commands = commandsIn(stderr);
    assert.match(commands.pop() ?? '', / --all$/);
    const counts: number[] = [];
    for (const choice of commands) {
      const before = await left();
      for (const command of choice.split('; ')) {
        const { exitCode, stderr } = await connectedIo().run(command.replace('holdfast ', ''));
        assert.deepEqual([exitCode, stderr], [0, ''], command);
      }
      counts.push(before - (await left()));
    }
    assert.equal(await left(), 0);
    return counts;
  }

  /** Runs `action` once, just before the command's first deletion. */
  function beforeDeletion(action: () => Promise<unknown>) {
    const io = connectedIo();
    const { connect } = io;
    let done: Promise<unknown> | undefined;
    io.connect = async (options) => {
      const connected = await connect(options);
      const execute = connected.execute.bind(connected);
      connected.execute = (async (request, each) => {
        if (/^(revoke|delete)-/.test(request.type)) {
          done ??= action();
          await done;
        }
        return execute(request, each);
      }) as typeof execute;
      return connected;
    };
    return io;
  }

  it('deletes nothing if several applications, tenants or databases match, and each choice ends only one', async () => {
    for (const start of ['shop:', 'shop:@acme:'])
      for (const guard of ['', 'api:']) await logIn(start + guard, 0, 'd', [start, `${start}api:`]);
    await Promise.all([logIn('blog:'), logIn('shop:@beta:'), logIn('shop:', 2, 't')]);
    for (const flags of ['', ' --prefix shop:', ' --db 0 --prefix shop:', ' --created-after 1h'])
      assert.deepEqual(await outcomeOf(`delete --user 42${flags}`), [2, ''], flags);
    const commands = commandsIn((await run('delete --user 42 --reason stolen')).stderr);
    assert.deepEqual(JSON.parse((await run('delete --user 42 --json')).stderr).error.commands.length, commands.length);
    assert.match(commands.pop() ?? '', /^holdfast delete --user 42 --reason stolen .* --all$/);
    assert.deepEqual(await endedByChoices(), [1, 2, 2, 1, 1]);
  });

  it('tells user 42 from admin 42, also within a given prefix', async () => {
    for (const admins of ['shop:admin:', 'shop:admin-', 'shop:com.example.Admin:'])
      for (const flags of ['', ' --prefix shop:']) {
        await Promise.all([logIn('shop:'), logIn('shop:'), logIn(admins)]);
        assert.deepEqual(await endedByChoices(`delete --user 42${flags}`), [2, 1], admins);
      }
  });

  it('tells applications without a package apart, by their prefixes and databases', async () => {
    for (const prefix of ['', '', 'auth:', 'blog_', 'sess:', 'sess:', 'sess:', 'sess:blog:']) await saveSession(prefix);
    await Promise.all([saveSession('sess:', 2), logIn('shop:'), logIn('shop:')]);
    assert.deepEqual(await endedByChoices(), [2, 1, 1, 3, 1, 2, 1]);
  });

  it("ends one application's sessions, with or without a prefix, and with its own login records", async () => {
    for (const prefix of ['', 'sess:', 'shop_']) {
      await Promise.all(Array.from({ length: 200 }, () => saveSession(prefix)));
      assert.deepEqual(await outcomeOf('delete --user 42'), [0, '200'], prefix);
    }
    await Promise.all([logIn('shop:'), saveSession('shop:sess:')]);
    assert.deepEqual(await outcomeOf('delete --user 42'), [0, '2']);
    await Promise.all([logIn('shop:'), saveSession('sess:', 1), saveSession('sess:', 1, { 'holdfast:shop:': {} })]);
    assert.deepEqual(await outcomeOf('delete --user 42'), [0, '3']);
  });

  it("ends a session from before the package, if other users' sessions show that its store has that package", async () => {
    const saveOthers = (prefix: string, field: string, user: string | null = '7') =>
      client.store(`${prefixOf(1)}${prefix}${hex(32)}`, { [field]: {} }, user === null ? {} : { user });
    await Promise.all([logIn('shop:', 0, 't'), saveSession('sess:', 1)]);
    await saveOthers('sess:', 'holdfast:blog:');
    await saveOthers('sess:shop:', 'holdfast:shop:');
    await saveOthers('sess:', 'holdfast:shop:', null);
    assert.deepEqual(await outcomeOf('delete --user 42'), [2, '']);
    await saveOthers('sess:', 'holdfast:shop:');
    assert.deepEqual(await outcomeOf('delete --user 42'), [0, '2']);
  });

  it('ends several with --all, as do the calls that never refuse', async () => {
    const http = (query: string) =>
      fetch(`http://${server.node.http}/v1/sessions?user=42${query}`, { method: 'DELETE' });
    for (const end of [
      () => run('delete --user 42 --all'),
      () => http('&allApplications'),
      () => client.deleteByUser('42'),
      () => redis.call('SESSION.DELUSER', '42'),
    ]) {
      await Promise.all([logIn('shop:@acme:'), logIn('shop:@beta:')]);
      const refusal = await http('&prefix=shop:');
      assert.match(await refusal.text(), /shop:@acme:login:.*shop:@beta:login:.*allApplications/);
      assert.deepEqual([refusal.status, await left()], [400, 2]);
      await end();
      assert.equal(await left(), 0);
    }
    await logIn('shop:', 2);
    assert.deepEqual(await (await http('&prefix=shop:')).json(), { deleted: 1 });
    assert.equal((await run('delete --prefix shop: --all')).exitCode, 2);
  });

  it('takes guards for one application if any of their records says so', async () => {
    const guards = ['news:', 'news:admin:', 'news:api:'];
    for (const [own = '', thiefs = ''] of [guards, guards.slice(1), guards.toReversed()]) {
      await Promise.all([logIn(own), logIn(thiefs, 0, 'd', guards)]);
      assert.deepEqual(await outcomeOf('delete --user 42'), [0, '2'], own);
    }
  });

  it('names an application in the list of devices even beyond its rows, but none for an impersonation', async () => {
    await logIn('blog:', 2);
    await Promise.all(Array.from({ length: 1_100 }, () => logIn('shop:')));
    await logIn('news:', 0, 'i');
    const response = await fetch(`http://${server.node.http}/v1/devices?user=42`);
    const { applications } = (await response.json()) as { applications: { prefix: string }[] };
    assert.deepEqual(
      applications.map(({ prefix }) => prefix),
      ['shop:', 'blog:'],
    );
  });

  it('is not refused for further guards, an impersonation in another tenant, or many records', async () => {
    const guards = ['shop:', 'shop:admin:', 'shop:admin-', 'shop:api:'];
    for (const start of guards) await logIn(start, 2, 'd', guards);
    await logIn('shop:@acme:', 2, 'i');
    assert.deepEqual(await outcomeOf('delete --user 42'), [0, '5']);
    await Promise.all(Array.from({ length: 1_100 }, (_, at) => logIn(guards[at % 2] ?? '', 2, 'd', guards)));
    await logIn('blog:', 2);
    await client.store('\u00102:\u0011shop:\xff', 1, { user: '42' });
    assert.deepEqual(await outcomeOf('delete --user 42'), [2, '']);
    assert.deepEqual(await outcomeOf('delete --user 42 --prefix shop:'), [0, '1101']);
  });

  describe('for a login that begins after its look', () => {
    const guards = ['shop:', 'shop:api:'];
    const withPackage = () => Promise.all([logIn('shop:'), saveSession('sess:', 0, { holdfast_login: 1 })]);
    type Case = [before: () => Promise<unknown>, meanwhile: () => Promise<unknown>];
    const thieves: Record<string, Case> = {
      'in the same guard': [() => logIn('shop:'), () => logIn('shop:')],
      'in another guard': [() => logIn('shop:', 0, 'd', guards), () => logIn('shop:api:', 0, 'd', guards)],
      'as a token': [withPackage, () => logIn('shop:', 0, 'k')],
      'under a new session ID': [() => saveSession('sess:'), () => saveSession('sess:')],
      'as the first record beside a session': [() => saveSession('shop:sess:'), () => logIn('shop:')],
    };
    const strangers: Record<string, Case> = {
      'another prefix': [() => logIn('shop:'), () => logIn('blog:')],
      'a tenant': [() => logIn('shop:'), () => logIn('shop:@acme:')],
      'a tenant, beside two guards': [
        () => Promise.all(guards.map((guard) => logIn(guard, 0, 'd', guards))),
        () => logIn('shop:@acme:'),
      ],
      'another prefix, beside sessions and records': [withPackage, () => logIn('blog:')],
      'another prefix, without packages': [() => saveSession('sess:'), () => saveSession('blog:')],
      'another database': [() => saveSession('sess:', 1), () => saveSession('sess:', 2)],
      'another database, beside sessions without a prefix': [() => saveSession(''), () => saveSession('', 2)],
    };
    for (const [name, [before, meanwhile]] of Object.entries(thieves)) {
      it(`ends a thief's ${name}`, async () => {
        await before();
        const count = (await left()) + 1;
        assert.deepEqual(await outcomeOf('delete --user 42', beforeDeletion(meanwhile)), [0, `${count}`]);
        assert.equal(await left(), 0);
      });
    }
    it("spares a stranger's with a further condition too", async () => {
      await Promise.all([logIn('shop:'), saveSession('shop:sess:')]);
      const { exitCode } = await run(
        'delete --user 42 --min-size 1',
        beforeDeletion(() => logIn('blog:')),
      );
      assert.deepEqual([exitCode, await left()], [4, 1]);
    });
    for (const [name, [before, meanwhile]] of Object.entries(strangers)) {
      it(`spares and reports a stranger's in ${name}`, async () => {
        await before();
        const ownIds = (await client.list({ user: '42' })).items.map(({ id }) => id);
        const { exitCode, stderr } = await run('delete --user 42', beforeDeletion(meanwhile));
        const { items } = await client.list({ user: '42' });
        assert.deepEqual(
          items.map(({ id }) => ownIds.includes(id)),
          [false],
        );
        assert.equal(exitCode, 4);
        assert.match(stderr, new RegExp(`another application.* deleted so far: ${ownIds.length}`));
      });
    }
  });

  it('ends a thief who moves between two guards during the deletion', async () => {
    const guards = ['shop:', 'shop:api:'];
    await logIn('shop:', 0, 'd', guards);
    const io = connectedIo();
    const { connect } = io;
    let hasMoved = false;
    io.connect = async (options) => {
      const connected = await connect(options);
      const execute = connected.execute.bind(connected);
      connected.execute = (async (request, each) => {
        const answer = await execute(request, each);
        if (request.type === 'revoke-keys' && !hasMoved) hasMoved = Boolean(await logIn('shop:', 0, 'd', guards));
        return answer;
      }) as typeof execute;
      return connected;
    };
    assert.deepEqual([await outcomeOf('delete --user 42', io), await left()], [[0, '2'], 0]);
  });

  it('keeps a running restore from bringing back logins under prefixes that only its backup has', async () => {
    const backup = join(directory, 'backup');
    await Promise.all([logIn('shop:api:', 0, 'k'), saveSession('sess:', 2)]);
    await createBackup(client, backup);
    await redis.flushall();
    await logIn('shop:');
    const execute = (async (request, options) => {
      const answer = await client.execute(request, options);
      if (request.type === 'restore-begin') assert.deepEqual(await outcomeOf('delete --user 42'), [0, '1']);
      return answer;
    }) as typeof client.execute;
    await restoreBackup({ execute, close: async () => {} }, backup, { mode: 'merge', includeDeleted: true });
    assert.equal(await left(), 0);
  });

  it('revokes many binary keys whose prefix is no text, and a key that is its own prefix', async () => {
    const keys = Array.from({ length: 2_500 }, () => `\u0011\xac\xed\x00\x05sess:${hex(32)}`);
    for (const [user, ids] of Object.entries({ many: keys, few: keys.slice(0, 3), odd: ['sess:abcd1234:'] })) {
      for (let at = 0; at < ids.length; at += 500)
        await Promise.all(ids.slice(at, at + 500).map((id) => client.store(id, 1, { user })));
      assert.deepEqual(await outcomeOf(`delete --user ${user}`), [0, `${ids.length}`]);
      if (user !== 'many') assert.equal((await client.endedSessions(user)).items[0]?.cause, 'revoked');
    }
  });

  it("keeps to a token's scope that has only one of the guards", async () => {
    const [file, guards] = [join(directory, 'guard-token'), ['shop:', 'shop:api:']];
    writeFileSync(file, (await run('token create api --role app --prefix shop:api:')).stdout, { mode: 0o600 });
    for (const guard of guards) await logIn(guard, 0, 'd', guards);
    assert.deepEqual(await outcomeOf(`delete --user 42 --token-file ${file}`), [0, '1']);
  });

  it("keeps to a token's scope and database, also for binary keys", async () => {
    const file = join(directory, 'token');
    writeFileSync(file, (await run('token create shop --role app --prefix shop: --db 2')).stdout, { mode: 0o600 });
    await Promise.all([logIn('shop:'), logIn('blog:', 2), logIn('shop:', 2)]);
    await client.store('\u00102:\u0011shop:\xff', 1, { user: '42' });
    for (const deleted of ['2', '0'])
      assert.deepEqual(await outcomeOf(`delete --user 42 --prefix shop: --token-file ${file}`), [0, deleted]);
    await Promise.all([logIn('shop:', 2), client.store('\u00102:\u0011shop:\xff', 1, { user: '42' })]);
    assert.deepEqual(await outcomeOf(`count --user 42 --token-file ${file}`), [0, '2']);
    assert.deepEqual(await outcomeOf(`delete --user 42 --token-file ${file}`), [0, '2']);
    assert.equal(await left(), 2);
  });

  it("exits with 10 for a session without a user, unless it is a visitor's, and ignores other keys", async () => {
    const exitCodeBeside = async (key: string, value: string) => {
      await redis.flushall();
      await client.store(`sess:${hex(32)}`, {}, { user: '42' });
      await redis.set(key, value);
      return (await run('delete --user 42')).exitCode;
    };
    for (const value of ['{"passport":{"user":7}}', '{"account":42}', 'a:1:{s:2:"id";i:42;}', 'ZW5jcnlwdGVk'])
      assert.equal(await exitCodeBeside(`sess:${hex(32)}`, value), 10, value);
    for (const value of ['{"cookie":{},"cart":["book"]}', 'a:1:{s:6:"_token";s:1:"x";}'])
      assert.equal(await exitCodeBeside(`sess:${hex(32)}`, value), 0, value);
    assert.equal(await exitCodeBeside('cache:page', 'text'), 0);
  });

  it('finds one login without a user among any number of keys', async () => {
    const visitors = Array.from({ length: 10_100 }, (_, at) => [`sess:${`${at}`.padStart(32, '0')}`, '{"cart":1}']);
    await redis.mset(visitors.flat());
    const logOut = async () => {
      await client.store(`sess:${hex(32)}`, {}, { user: '42' });
      const { exitCode, stderr } = await run('delete --user 42');
      return [exitCode, stderr !== ''];
    };
    assert.deepEqual(await logOut(), [0, false]);
    let last = '';
    for await (const { id } of client.listAll({})) last = id;
    await redis.set(last, '{"passport":{"user":42}}');
    assert.deepEqual(await logOut(), [10, true]);
  });

  it("does not take a transition's marker for a session", async () => {
    await redis.set('shop:transition', '1');
    assert.deepEqual(await outcomeOf('delete --user 42'), [0, '0']);
  });
});

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { useRedisNode } from '../../../test-kit/src/redis-node.ts';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { sleep, until } from '../../../test-kit/src/waiting.ts';
import { connectedIo } from './properties/commands.ts';

const hex = (length: number): string => randomBytes(length).toString('hex').slice(0, length);

describe('what an operator is told about deletions', () => {
  const refusals: string[] = [];
  const server = useRedisNode({
    token: randomBytes(32),
    auth: 'remote',
    log: (_level, message, fields) => void (fields?.audit === 'refusal' && refusals.push(message)),
  });
  const directory = useTemporaryDirectory();
  const [first, second, fifth] = [server.connect(), server.connect({ db: 2 }), server.connect({ db: 5 })];
  const run = (line: string) =>
    Object.assign(connectedIo(), { nowMs: Date.now }).run([...line.split(' '), '--node', server.node.address]);
  async function succeed(line: string): Promise<{ stdout: string; stderr: string }> {
    const { exitCode, stdout, stderr } = await run(line);
    assert.equal(exitCode, 0, stderr);
    return { stdout, stderr };
  }
  async function warningsOf(line: string, deleted = 0, expectedCode = 0): Promise<string> {
    const { exitCode, stdout, stderr } = await run(line);
    assert.deepEqual([exitCode, stdout], [expectedCode, `${deleted}\n`], stderr);
    return stderr;
  }
  /** A deletion by user that finds nothing fails if the user's sessions are elsewhere, or if no key has a user. */
  const missOf = (line: string) => warningsOf(line, 0, line.includes('--user') ? 10 : 0);
  async function logIn(user: string, kind = 'd'): Promise<string> {
    const key = `shop:login:${kind}${hex(31)}`;
    await fifth.call('SESSION.CREATE', key, user, '{}', 'PX', 600_000);
    return key;
  }
  async function tokenFlag(scope: string): Promise<string> {
    const file = join(directory, hex(8));
    writeFileSync(file, (await succeed(`token create t${hex(8)} --role app ${scope}`)).stdout, { mode: 0o600 });
    return `--token-file ${file}`;
  }
  const tips = async (): Promise<string[]> =>
    JSON.parse((await run('doctor --json')).stdout).suggestions.map(
      ({ framework }: { framework: string }) => framework,
    );

  beforeEach(() => first.flushall());

  describe('a deletion that finds nothing', () => {
    it('says that a prefix is not a pattern', async () => {
      await logIn('pat');
      for (const conditions of ['--db 5', '--db 5 --user pat', '--db 5 --created-after 0']) {
        const warnings = await missOf(`delete --prefix shop:* ${conditions}`);
        assert.match(warnings, /^warning: nothing was deleted: --prefix is not a pattern.*--prefix "shop:"\n$/);
      }
      assert.match(await warningsOf('delete --prefix * --db 5'), /is not a pattern/);
    });

    it('names the database that has matches', async () => {
      await logIn('42');
      await first.set('blog:1', 1);
      for (const conditions of ['--user 42 --db 4', '--user 42 --db 0', '--prefix shop: --db 4']) {
        const warnings = await missOf(`delete ${conditions}`);
        assert.match(warnings, /database 5 has .*--db 5\n/, conditions);
        assert.doesNotMatch(warnings, /must match exactly/);
      }
      assert.match(await warningsOf('delete --prefix blog: --db 5'), /database 0 has .*--db 0\n$/);
    });

    it('fails if no database was given, and another one has keys with the prefix', async () => {
      await logIn('42');
      assert.match(await warningsOf('delete --prefix shop:', 0, 10), /^[^\n]*database 5 has .*--db 5\n$/);
      await first.set('shop:a', 1);
      assert.match(await warningsOf('delete --prefix shop:', 1, 10), /^[^\n]*database 5 has .*--db 5\n$/);
      await first.set('shop:a', 1);
      assert.equal(await warningsOf('delete --prefix shop: --db 0', 1), '');
    });

    it("names the token's scope, and is refused only for a database outside it", async () => {
      await Promise.all([logIn('sam'), second.set('blog:1', 1)]);
      const flag = await tokenFlag('--db 2');
      refusals.length = 0;
      for (const conditions of ['--user sam --db 2', '--user sam', '--tag web']) {
        const warnings = await missOf(`delete ${conditions} ${flag}`);
        assert.match(warnings, /^warning: nothing was deleted.*the token has a scope in database 2/, conditions);
      }
      assert.deepEqual(refusals, []);
      assert.match(await missOf(`delete --user sam --db 0 ${flag}`), /the token covers only database 2/);
    });

    it('does not call a user logged out who has sessions under another prefix, or may have some outside the scope', async () => {
      await logIn('kim');
      assert.match(await missOf('delete --user kim --db 5 --prefix shpo:'), /"kim" has sessions, but none/);
      await second.call('SESSION.CREATE', `blog:login:d${hex(31)}`, 'kim', '{}', 'PX', 600_000);
      await warningsOf('delete --user kim --db 2 --prefix blog:', 1);
      assert.match(await warningsOf('delete --user kim --db 2 --prefix blog:'), /"kim" has sessions, but none/);
      const warnings = await warningsOf(`delete --user kim ${await tokenFlag('--db 2')}`);
      assert.match(warnings, /already logged out within the token's scope/);
    });

    it('names the conditions that no key with the prefix meets, and causes no refusal', async () => {
      await logIn('42');
      const flag = await tokenFlag('--db 5 --prefix shop:');
      refusals.length = 0;
      const warnings = await warningsOf(`delete --db 5 --prefix shop:login: --created-before 2020-01-01 ${flag}`);
      assert.match(warnings, /^warning: nothing was deleted: .* none meets --created-before.*UTC\n$/);
      assert.deepEqual(refusals, []);
    });

    it('says so without a likely cause, also in JSON', async () => {
      assert.match(await warningsOf('delete --tag web'), /^warning: nothing was deleted/);
      const { stdout, stderr } = await succeed('delete --prefix none: --json');
      assert.deepEqual([stdout, JSON.parse(stderr).warnings.length], ['{"deleted":0}\n', 1]);
    });

    it('tells a user who is logged out from a misspelled one', async () => {
      await logIn('lou');
      assert.equal(await warningsOf('delete --user lou', 1), '');
      assert.match(await warningsOf('delete --user lou'), /^warning: .*"lou" is already logged out.*\n$/);
      assert.match(await warningsOf('delete --user louis'), /must match exactly/);
    });
  });

  describe('an application with a login package', () => {
    const express = (fields: object) => first.set(`sess:${hex(32)}`, JSON.stringify({ cookie: {}, ...fields }));
    const django = (value: string) => fifth.set(`:1:django.contrib.sessions.cache${hex(32)}`, value);
    const loggedIn = { passport: { user: 1 }, 'holdfast:shop:': {} };

    for (const [name, fill] of Object.entries({
      'with logins and visitors': () => Promise.all([express(loggedIn), express({}), first.set(`page:${hex(40)}`, 1)]),
      'with only visitors, or encrypted sessions': () => express({}),
      'with more keys than a deletion examines': async () => {
        await express(loggedIn);
        await first.mset(Array.from({ length: 10_100 }, (_, at) => [`page:${at}`, 1]).flat());
      },
    })) {
      it(`causes no warning ${name}`, async () => {
        await Promise.all([logIn('1'), fill()]);
        assert.deepEqual(await tips(), []);
        assert.equal(await warningsOf('delete --user 1', 1), '');
      });
    }

    it('causes no warning of sessions without a user once its last record is gone', async () => {
      await express(loggedIn);
      assert.deepEqual(await tips(), []);
      assert.doesNotMatch(await warningsOf('delete --user 1'), /no user/);
    });

    for (const [name, fill] of Object.entries({
      'beside its own sessions': () => Promise.all([express(loggedIn), django('unreadable')]),
      'if its own sessions are elsewhere': () => django('_auth_user_id'),
    })) {
      it(`does not hide one without a package ${name}`, async () => {
        await Promise.all([logIn('1'), logIn('2'), fill()]);
        assert.deepEqual(await tips(), ['Django']);
        const warnings = await warningsOf('delete --user 1', 1, 10);
        assert.match(warnings, /^warning: keys in database 5 .* application without a login package.*\n$/);
        assert.doesNotMatch(warnings, /[0-9a-f]{16}/);
        assert.equal(await warningsOf('delete --user 2 --db 5 --prefix shop:', 1), '');
      });
    }
  });

  it('counts a transition record as a user only once it has been used', async () => {
    const [used = ''] = await Promise.all([logIn('1', 't'), logIn('2', 't')]);
    await logIn('3');
    const users = async (flags = '') => (await succeed(`count --distinct-users${flags}`)).stdout;
    assert.equal(await users(), '1\n');
    assert.equal(await users(' --accessed-after 5m'), '1\n');
    await sleep(5);
    await fifth.call('SESSION.CHECK', used, '1');
    await until('the access is listed', async () => (await users()) === '2\n');
  });

  it("counts a user once whose logins have Spring's second record", async () => {
    const names = [
      ['shop:', 'ann', 'shop:com.example.User:', '42'],
      ['shop:', 'BOB', 'shop:', 'bob'],
      ['shop:', 'Bob', 'shop:', 'bob'],
    ] as const;
    // The order of the keys in a list varies with their digits.
    for (let login = 0; login < 10; login += 1) {
      for (const [prefix, name, secondPrefix, secondName] of names) {
        const digits = [...randomBytes(16).toString('hex').slice(1)];
        await fifth.call('SESSION.CREATE', `${prefix}login:d${digits.join('')}`, name, '{}', 'PX', 600_000);
        const secondKey = `${secondPrefix}login:d${digits.reverse().join('')}`;
        await fifth.call('SESSION.CREATE', secondKey, secondName, '{}', 'PX', 600_000);
      }
    }
    assert.equal((await succeed('count --distinct-users')).stdout, '2\n');
    await logIn('42');
    assert.equal((await succeed('count --distinct-users')).stdout, '3\n');
  });

  describe('a time', () => {
    beforeEach(() => first.set('shop:a', 1));

    it('that is mistyped deletes nothing, and the error has the date that it would mean', async () => {
      for (const [condition, meaning] of [
        ['--created-before 20270103052901', '2612-'],
        ['--created-after 202701050529', '1976-'],
        ['--accessed-before 03012027052901', '2065-'],
        ['--expires-after 1', '1970-'],
      ]) {
        const { exitCode, stderr } = await run(`delete --prefix shop: ${condition}`);
        assert.deepEqual([exitCode, stderr.includes(`which is ${meaning}`)], [2, true], stderr);
      }
      assert.equal((await run('delete --prefix shop: --created-before 6m')).exitCode, 2);
      assert.equal(await first.dbsize(), 1);
    });

    it('may mean "always"', async () => {
      for (const condition of ['--created-after 0', '--created-before 99999999999999', '--created-before 9999-12-31']) {
        await first.set('shop:a', 1);
        assert.equal(await warningsOf(`delete --prefix shop: ${condition}`, 1), '');
      }
    });

    it('may be a duration that has passed since', async () => {
      await sleep(20);
      assert.equal((await succeed('count --accessed-after 10ms')).stdout, '0\n');
      assert.equal((await succeed('count --accessed-after 5m')).stdout, '1\n');
      assert.equal(await warningsOf('delete --prefix shop: --created-after 1h', 1), '');
    });
  });

  it('refuses a restore that may undo logouts from after an earlier restore', async () => {
    const backup = join(directory, 'backup');
    await logIn('early');
    await succeed(`backup create ${backup}`);
    const { revision } = await server.node.client().store('mark', 1);
    await logIn('late');
    await succeed(`backup create ${backup} --incremental`);
    const warning = /another restore has followed the backup/;
    assert.doesNotMatch((await succeed(`restore ${backup} --replace --yes --to-revision ${revision}`)).stderr, warning);
    await succeed('delete --user late');
    const { exitCode, stderr } = await run(`restore ${backup} --merge`);
    assert.deepEqual([exitCode, warning.test(stderr)], [2, true], stderr);
  });
});

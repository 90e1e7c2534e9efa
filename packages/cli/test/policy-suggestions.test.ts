import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { KeyPattern } from '@holdfast/protocol';
import { useRedisNode } from '../../../test-kit/src/redis-node.ts';
import { temporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { PolicySuggestions } from '../src/policies/suggestions.ts';
import { connectedIo } from './properties/commands.ts';

const id = (length: number, alphabet = 'a1b2c3'): string => alphabet.repeat(length).slice(0, length);
const UUID = '0b9d2f6e-51c7-4a38-9e02-7c41d5a8f3b6';

function suggestionsFor(...keys: readonly string[]) {
  const suggestions = new PolicySuggestions();
  for (const key of keys) suggestions.add(0, key);
  return suggestions.list();
}

describe('policy suggestions', () => {
  for (const [page, session, ...others] of [
    ['express', `sess:${id(32, 'Zk3-_')}`],
    ['django', `:1:django.contrib.sessions.cache${id(32)}`, ':1:page'],
    ['flask', `session:${id(43, 'Zk3-_')}`],
    ['rails', `session:2::${id(64)}`],
    ['rails', `_session_id:2::${id(64)}`],
    ['rack', `2::${id(64)}`, 'rack::attack:1:logins'],
    ['symfony', `sf_s${id(26)}`],
    ['php', `PHPREDIS_SESSION:${id(26)}`, `PHPREDIS_SESSION:${id(26)}_LOCK`],
    ['php', `predis_session:${id(32)}`],
    ['laravel', `laravel_database_sessions::${id(40, 'Zk3')}`, `laravel_database_laravel_cache:${id(40)}`],
    ['laravel', `laravel-database-sessions:${id(40, 'Zk3')}`, 'laravel-database-queues:default'],
    ['laravel', `my_shop_database_sessions:${id(40, 'Zk3')}`],
    ['mediawiki', `my_wiki:MWSession:${id(32)}`, 'my_wiki:messages:en:lock'],
    ['spring', `spring:session:sessions:${UUID}`, `spring:session:sessions:expires:${UUID}`, 'spring:session:index:a'],
    ['scs', `scs:session:${id(43)}`],
  ] as const) {
    it(`cover ${session.slice(0, 24)}, and none of the framework's other keys`, () => {
      const [suggestion, ...more] = suggestionsFor(session, ...others);
      assert.deepEqual([suggestion?.page, more], [`docs/using/frameworks/${page}.md#make-logouts-final`, []]);
      const keys = new KeyPattern(/^holdfast policy set '(.*)'$/.exec(suggestion?.command ?? '')?.[1] ?? '', 0);
      assert.deepEqual(
        [session, ...others].filter((key) => keys.matches(key)),
        [session],
      );
    });
  }

  it('leave oauth2-proxy without a policy', () => {
    assert.deepEqual(suggestionsFor(`_oauth2_proxy-${id(32)}`), []);
  });

  it('name both frameworks whose keys look alike', () => {
    assert.match(suggestionsFor(`session:${id(43)}`)[0]?.text ?? '', /look like Flask or Fiber sessions/);
  });

  it("look for Laravel's sessions under the prefix of its other keys", () => {
    const suggestions = new PolicySuggestions();
    suggestions.add(0, 'my-shop-database-queues:default');
    assert.ok(suggestions.sessionPrefixes.includes('my-shop-database-sessions:'));
  });

  it('give only the page if a pattern could cover locks', () => {
    for (const keys of [
      [`laravel_database_laravel_cache:${id(40, 'Zk3')}`],
      [`session:${id(43)}`, 'session:lock:7'],
      ['a-database-sessions:lock', `a-database-sessions:${id(40)}`],
    ]) {
      const [suggestion] = suggestionsFor(...keys);
      assert.equal(suggestion?.command, null);
      assert.match(suggestion.text, /need a prefix that no other key has: see docs/);
    }
  });
});

describe('advice on Redis applications', () => {
  const server = useRedisNode({ token: randomBytes(32), auth: 'remote' });
  const redis = server.connect();
  const second = server.connect({ db: 2 });
  const run = (line: string) =>
    Object.assign(connectedIo(), { nowMs: Date.now }).run([...line.split(' '), '--node', server.node.address]);
  const commands = async () =>
    JSON.parse((await run('doctor --json')).stdout).suggestions.map(({ command }: { command: string }) => command);

  it('is left out for sessions of the Node.js stores, and if all sessions have users', async () => {
    await server.node.client().store(`sess:${id(32)}`, { cookie: {} }, { user: 'bob' });
    assert.deepEqual(await commands(), []);
    assert.doesNotMatch((await run('delete --user ann')).stderr, /have no user/);
  });

  it('suggests a policy in doctor until one covers the keys, with the same exit code', async () => {
    await second.mset(Array.from({ length: 2_000 }, (_, at) => [`:0:page${at}`, 'x']).flat());
    await second.set(`:1:django.contrib.sessions.cache${id(32)}`, 'x');
    await redis.set(`sess:${id(32, 'Z')}`, '{}');
    const django = "holdfast policy set ':1:django.contrib.sessions.cache*' --db 2";
    assert.deepEqual(await commands(), ["holdfast policy set 'sess:*'", django]);
    const { stdout, exitCode } = await run('doctor');
    assert.match(stdout, /^TIP .* Django .*frameworks\/django\.md.*\n +holdfast policy set/m);
    assert.equal(exitCode, JSON.parse((await run('status --json')).stdout).verdict.level === 'good' ? 0 : 10);
    await run('policy set sess:*');
    assert.deepEqual(await commands(), [django]);
  });

  it('says why a deletion by user may have found nothing', async () => {
    const { stdout, stderr, exitCode } = await run('delete --user ann');
    assert.deepEqual([stdout, exitCode], ['0\n', 10]);
    assert.match(stderr, /some sessions have no user.*without-a-package\.md/);
    const json = await run('delete --user ann --json');
    assert.equal(json.stdout, '{"deleted":0}\n');
    assert.match(JSON.parse(json.stderr).warnings.join(), /some sessions have no user/);
  });

  it("reveals nothing about keys outside the token's scope or role", async () => {
    await using directory = await temporaryDirectory();
    const file = join(directory.path, 'token');
    const runAs = async (token: string, line: string) => {
      writeFileSync(file, (await run(`token create ${token}`)).stdout, { mode: 0o600 });
      const { exitCode, stdout, stderr } = await run(`${line} --token-file ${file}`);
      assert.ok(exitCode === 0 || exitCode === 10, stderr);
      return stdout + stderr;
    };
    assert.doesNotMatch(await runAs('shop --role app --prefix shop:', 'delete --user ann'), /have no user/);
    assert.match(await runAs('second --role app --db 2', 'delete --user ann'), /some sessions have no user/);
    assert.doesNotMatch(await runAs('ops --role monitor', 'doctor'), /TIP/);
  });
});

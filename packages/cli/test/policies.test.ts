import assert from 'node:assert/strict';
import { useRedisNode } from '../../../test-kit/src/redis-node.ts';
import { connectedIo } from './properties/commands.ts';

describe('policy and set-user commands', () => {
  const audited: string[] = [];
  const server = useRedisNode({
    redisCaches: [{ database: 5, sizeBytesMax: 100_000 }],
    log: (_level, message, fields) => void (fields?.audit && audited.push(`${message} ${fields.details}`)),
  });
  const redis = server.connect();
  const second = server.connect({ db: 2 });
  const fourth = server.connect({ db: 4 });
  const run = (line: string) => connectedIo().run([...line.split(' '), '--node', server.node.address]);
  const json = async (line: string) => JSON.parse((await run(`${line} --json`)).stdout);

  it('set, list and remove a policy, and audit the changes', async () => {
    for (const key of ['sess:a', 'sess:b', 'other']) await second.set(key, 1, 'EX', 600);
    await redis.set('sess:c', 1);
    const { stdout, stderr } = await run('policy set sess:* --db 2 --stay-deleted 2h');
    assert.equal(stdout, 'policy for "sess:*" in database 2: deleted keys stay deleted for 2h\n2 keys match\n');
    assert.equal(stderr, '');
    await second.del('sess:a');
    await second.set('sess:a', 2);
    assert.equal((await run('policy list')).stdout, 'sess:*\t2\t7200000\t1\t\t\n');
    assert.equal((await run('policy remove sess:*')).exitCode, 2);
    assert.deepEqual(await json('policy remove sess:* --db 2'), {
      pattern: 'sess:*',
      db: 2,
      removed: true,
    });
    assert.deepEqual(await json('policy list'), { items: [] });
    assert.match(audited.join('\n'), /set-policy .*: ok pattern="sess:\*" db=2 stayDeletedMs=7200000/);
    assert.match(audited.join('\n'), /remove-policy .*: ok pattern="sess:\*" db=2/);
  });

  it('take a duration or a percentage for --touch-after, and name what is wrong with others', async () => {
    assert.match((await run('policy set t:* --touch-after 0.5%')).stdout, /by less than 0\.5% are skipped/);
    assert.equal((await json('policy set u:* --touch-after 5m')).touchAfterMs, 300_000);
    assert.equal((await run('policy list')).stdout, 't:*\t0\t3600000\t0\t\t0.5%\nu:*\t0\t3600000\t0\t\t5m\n');
    for (const value of ['0%', '51%', '-1%', '1e1%', '%', '0s', 'soon']) {
      const { exitCode, stderr } = await run(`policy set t:* --touch-after=${value}`);
      assert.deepEqual([exitCode, stderr.includes('--touch-after')], [2, true], value);
    }
    for (const pattern of ['t:*', 'u:*']) await run(`policy remove ${pattern}`);
  });

  it('warn of locks without printing a session ID', async () => {
    await redis.mset('php:s3cr3tid', 1, 'php:s3cr3tid_LOCK', 1, 'php:aBlockXyZ', 1);
    await redis.set('php:job', 1, 'EX', 10);
    const { stderr, exitCode } = await run('policy set php:*');
    assert.equal(exitCode, 0);
    assert.match(stderr, /4 matching keys look like locks: 1 named like "php:…_LOCK", and 1 with a time to live/);
    assert.doesNotMatch(stderr, /s3cr3t/);
  });

  it('warn of keys of several shapes without printing a session ID', async () => {
    for (const key of ['shop:sess:s3cr3ts3cr3ts3cr3t', 'shop:sess:an0ther-s3cr3t-0f-an0ther-length'])
      await fourth.set(key, 1, 'EX', 600);
    assert.equal((await run('policy set shop:* --db 4')).stderr, '');
    await fourth.set('shop:cart:42', 1, 'EX', 600);
    const { stderr } = await run('policy set shop:* --db 4');
    assert.match(stderr, /several shapes, such as "shop:cart:NAME", "shop:sess:ID"\./);
    await run('policy remove shop:* --db 4');
    await fourth.flushdb();
  });

  it("refuse a pattern that covers a store's index, also before it has keys", async () => {
    const before = await json('policy list');
    await fourth.set('site:active-sessions-42', '[]');
    for (const pattern of ['site:*', '*', 'auth:*', 'spring:session:*']) {
      const { exitCode, stderr } = await run(`policy set ${pattern} --db 4`);
      assert.deepEqual([exitCode, /covers the index of (Better Auth|Spring Session)/.test(stderr)], [2, true], pattern);
    }
    assert.deepEqual(await json('policy list'), before);
    await fourth.set('auth:own', 1, 'EX', 600);
    assert.equal((await run('policy set auth:* --db 4')).exitCode, 0);
    await run('policy remove auth:* --db 4');
    await fourth.flushdb();
  });

  it('estimate the number of many keys, and find the locks that sort last', async () => {
    for (let batch = 0; batch < 14; batch += 1) {
      const nameOf = (at: number) => `many:${at % 100 === 0 ? 'lock:' : ''}${batch}-${at}`;
      await redis.mset(Array.from({ length: 1_000 }, (_, at) => [nameOf(at), 'x']).flat());
    }
    const { keys } = await json('policy set many:*');
    assert.equal(keys.accuracy, 'estimate');
    assert.ok(Math.abs(keys.matches - 14_000) <= 1_000 && keys.examined < 11_000, JSON.stringify(keys));
    assert.equal(keys.lockExample, 'many:lock:…');
  });

  it('warn of collections, and of keys that never expire', async () => {
    await redis.pipeline().rpush('q:wait', 1).zadd('q:delayed', 1, 1).xadd('q:events', '*', 'f', 1).exec();
    await redis.pipeline().hset('q:session', 'f', 1).expire('q:session', 600).expire('q:delayed', 600).exec();
    const { keys, warnings } = await json('policy set q:*');
    assert.deepEqual([keys.collections, keys.withoutTtl], [3, 2]);
    assert.match(warnings.join('\n'), /streams match \(at least 3\).*\n.* 2 of the 4 matching keys never will/);
    assert.match(warnings.at(-1), /first set a narrower pattern.* run: holdfast policy remove 'q:\*'$/);
  });

  it('name each policy that overlaps, and the command that removes it', async () => {
    assert.deepEqual((await json('policy set shop:* --stay-deleted 1d')).warnings, []);
    const { warnings } = await json('policy set shop:eu:*');
    assert.match(warnings.join(), /^the policy for "shop:\*" takes precedence .* for 1d\. .*remove 'shop:\*'$/);
    for (const pattern of ['w:*', 'w:*a']) await run(`policy set ${pattern} --db 3`);
    const narrowed = await json('policy set w:sess:*b --db 3');
    assert.match(narrowed.warnings.join(), /^the policy for "w:\*" in database 3 overlaps [^"]*remove 'w:\*' --db 3$/);
  });

  it('name the likely mistake if no key matches, and the pattern that doctor suggests', async () => {
    await fourth.set(`sess:${'Z'.repeat(32)}`, '{}', 'EX', 600);
    await Promise.all([redis.del('sess:c'), second.del('sess:b')]);
    for (const [pattern, db, mistake] of [
      ['sess:', 4, /must match the whole key/],
      ['sess:.*', 4, /not a regular expression/],
      ['^sess:', 4, /not a regular expression, and .* whole key/],
      ['^sess:.+$', 4, /not a regular expression\./],
      ["'sess:*'", 4, /quotes/],
      ['sess:* ', 4, /space/],
      ['sess:*', 0, /in database 4, and --db is 0/],
      ['session:*', 4, undefined],
    ] as const) {
      const runFor = (verb: string) =>
        connectedIo().run(['policy', verb, pattern, '--db', `${db}`, '--node', server.node.address]);
      const { stderr } = await runFor('set');
      await runFor('remove');
      assert.match(stderr, /look like Express sessions.*: holdfast policy set 'sess:\*' --db 4$/m, pattern);
      assert.equal(/run: holdfast policy set 'sess:\*' --db 4 --stay-deleted 1h && .* remove/.test(stderr), !!mistake);
      if (mistake) assert.match(stderr, mistake);
    }
    await run('policy set sess:* --db 4');
    assert.deepEqual((await json('policy set sess:* --db 6')).warnings, []);
  });

  it('allow a removal that leaves only login records, which need no policy', async () => {
    await run('policy set records:*');
    await redis.call('SESSION.CREATE', `records:login:d${'0'.repeat(31)}`, 'bob', '{}', 'PX', 600_000);
    assert.equal((await run('policy remove records:*')).stderr, '');
  });

  it('refuse a removal that leaves keys with a user without a policy, unless it is forced', async () => {
    await redis.set('own:1', 1);
    for (const pattern of ['own*', 'own:*']) await run(`policy set ${pattern} --touch-after 1%`);
    await run('set-user own:1 bob');
    assert.equal((await run('policy remove own*')).stderr, '');
    const { stderr, exitCode } = await run('policy remove own:*');
    assert.match(
      stderr,
      /SESSION\.SETUSER.*--force.*: holdfast policy set 'own:\*' --stay-deleted 1s --touch-after 1%\n$/s,
    );
    assert.equal(exitCode, 2);
    assert.equal((await run('set-user own:1 bob')).exitCode, 0);
    assert.equal((await run('policy remove own:* --force')).exitCode, 0);
    assert.doesNotMatch((await run('policy list')).stdout, /own/);
  });

  it('refuse a policy for a cache', async () => {
    const { exitCode, stderr } = await run('policy set sess:* --db 5');
    assert.equal(exitCode, 2);
    assert.match(stderr, /database 5 is a cache.*\n.*--redis-cache/);
  });

  it('set, limit and clear a user in any database', async () => {
    await second.mset('u:1', 1, 'u:2', 1, 'u:3', 1);
    assert.match((await run('set-user u:1 ann --db 2')).stderr, /no policy covers/);
    await run('policy set u:* --db 2');
    assert.deepEqual(await json('set-user u:1 ann --db 2'), { id: 'u:1', db: 2, user: 'ann' });
    assert.equal((await run('set-user u:2 ann --db 2 --user-limit 1 --user-limit-prefix u:')).exitCode, 4);
    assert.equal((await run('set-user u:2 ann --db 2')).exitCode, 3);
    await run('set-user u:3 ann --db 2 --user-limit 1 --drop-oldest');
    assert.deepEqual(await second.keys('u:*'), ['u:3']);
    assert.equal((await run('set-user u:3 --db 2')).exitCode, 2);
    await run('set-user u:3 --clear --db 2');
    assert.deepEqual(await json('count --user ann'), { count: 0 });
  });
});

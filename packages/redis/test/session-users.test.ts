// Tier: short
import assert from 'node:assert/strict';
import { useRedisNode } from '../../../test-kit/src/redis-node.ts';

describe("the commands on sessions' users", () => {
  const server = useRedisNode();
  const redis = server.connect();
  const inDb3 = server.connect({ db: 3 });
  let user = '';
  let tests = 0;

  const keyOf = (name: string | number) => `s:${tests}:${name}`;
  const setUser = (name: string | number, ...options: (string | number)[]) =>
    redis.call('SESSION.SETUSER', keyOf(name), user, ...options);
  const logIn = async (name: string | number, ...options: (string | number)[]) => {
    await redis.set(keyOf(name), 'login', 'EX', 600);
    return setUser(name, ...options);
  };
  const listed = async (connection = redis, ...options: string[]) => {
    const rows = (await connection.call('SESSION.LIST', user, ...options)) as [string][];
    return rows.map(([key]) => key.slice(keyOf('').length)).sort();
  };

  before(async () => {
    for (const db of [0, 3])
      await server.node
        .client()
        .execute<'set-policy'>({ type: 'set-policy', pattern: 's:*', db, stayDeletedMs: 60_000 });
  });
  beforeEach(() => {
    tests += 1;
    user = `\uFEFFann ${tests} <é>`;
  });

  it('list the sessions with their times, and log the user out for good', async () => {
    const fromMs = Date.now();
    assert.deepEqual([await logIn('a'), await logIn('b'), await setUser('missing')], [1, 1, 0]);
    const [[key, createdAt, lastAccessedAt] = []] = (await redis.call('SESSION.LIST', user)) as [
      string,
      number,
      number,
    ][];
    assert.equal(key, keyOf('a'));
    for (const timeMs of [createdAt, lastAccessedAt]) assert.ok(Math.abs(Number(timeMs) - fromMs) < 60_000);
    assert.equal(await redis.call('SESSION.DELUSER', user, 'EXCEPT', keyOf('b')), 1);
    assert.deepEqual([await logIn('a'), await listed()], [0, ['b']]);
    assert.equal(await server.node.client().deleteByUser(user), 1);
  });

  it('write nothing if the key has its user', async () => {
    await logIn('a');
    const index = async () => (await server.node.client().meta(keyOf('a')))?.revision;
    const before = await index();
    assert.deepEqual([await setUser('a', 'LIMIT', 1), await index()], [1, before]);
  });

  it('keep the user through saves, changes of the expiry and RENAME, also when they run together', async () => {
    await logIn('a');
    const [a, b] = [keyOf('a'), keyOf('b')];
    await redis.set(a, 1);
    await redis.pipeline().set(a, 2).setex(a, 60, 3).exec();
    await redis.multi().set(a, 4, 'XX').persist(a).mset(a, 5).expire(a, 9).rename(a, b).getset(b, 6).exec();
    assert.deepEqual([await listed(), await redis.get(b)], [['b'], '6']);
    await redis.hset(keyOf('hash'), 'f', 1);
    await setUser('hash');
    await redis.pipeline().hset(keyOf('hash'), 'g', 2).pexpire(keyOf('hash'), 60_000).exec();
    assert.deepEqual(await listed(), ['b', 'hash']);
    assert.deepEqual([await redis.call('SESSION.SETUSER', b, '', 'LIMIT', 2), await listed()], [1, ['hash']]);
  });

  it('cover the selected database, and a prefix', async () => {
    await inDb3.set(keyOf('other'), 'login');
    await inDb3.call('SESSION.SETUSER', keyOf('other'), user, 'LIMIT', 1);
    await logIn('app:1');
    await logIn('web:1');
    await logIn('web:2', 'LIMIT', 1, 'PREFIX', keyOf('web:'));
    assert.deepEqual([await listed(), await listed(inDb3)], [['app:1', 'web:2'], ['other']]);
    assert.deepEqual(await listed(redis, 'PREFIX', keyOf('web')), ['web:2']);
    assert.equal(await redis.call('SESSION.DELUSER', user, 'PREFIX', keyOf('web')), 1);
    assert.equal(await redis.call('SESSION.DELUSER', user), 1);
    assert.equal(await inDb3.call('SESSION.DELUSER', user), 1);
  });

  it('delete a login that the limit rejects', async () => {
    await logIn('a');
    await assert.rejects(logIn('b', 'limit', 1, 'reject'), /^ReplyError: USERLIMIT .* this one was deleted/);
    assert.deepEqual([await logIn('b'), await listed()], [0, ['a']]);
  });

  it('log out a user with more sessions than the index lists', async () => {
    const client = server.node.client({ timeoutMs: 120_000 });
    await Promise.all(Array.from({ length: 1_500 }, (_, i) => client.store(keyOf(i), 'login', { user })));
    await inDb3.set(keyOf('other'), 'login');
    await inDb3.call('SESSION.SETUSER', keyOf('other'), user, 'LIMIT', 1);
    assert.equal((await listed()).length, 1_500);
    await assert.rejects(logIn('new', 'LIMIT', 5), /USERLIMIT the user has over 1000 sessions/);
    assert.equal(await redis.call('SESSION.DELUSER', user, 'EXCEPT', keyOf(1_499)), 1_499);
    assert.deepEqual([await listed(), await listed(inDb3), await logIn(1_498)], [['1499'], ['other'], 0]);
    // The remaining session is one that the index does not list.
    assert.deepEqual([await logIn('a', 'LIMIT', 2), await logIn('b', 'LIMIT', 2), await listed()], [1, 1, ['a', 'b']]);
    assert.deepEqual(await listed(inDb3), ['other']);
  });

  it('keep a limit for racing logins while another database fills the index', async () => {
    const others = Array.from({ length: 1_010 }, (_, index) => keyOf(index));
    await Promise.all(others.map((key) => inDb3.set(key, 'login')));
    await Promise.all(others.map((key) => inDb3.call('SESSION.SETUSER', key, user)));
    const connections = Array.from({ length: 12 }, () => redis.duplicate());
    try {
      await Promise.all(connections.map((each, index) => each.set(keyOf(index), 'login')));
      await Promise.all(connections.map((each, index) => each.call('SESSION.SETUSER', keyOf(index), user, 'LIMIT', 2)));
    } finally {
      for (const each of connections) each.disconnect();
    }
    assert.deepEqual([(await listed()).length, (await listed(inDb3)).length], [2, 1_010]);
  });

  it('name the mistake in bad input, and change nothing', async () => {
    await redis.mset('plain', 'login', keyOf('a'), 'login');
    const mistakes: [RegExp, string, ...(string | Buffer)[]][] = [
      [/no policy covers this key.*holdfast policy set/, 'setuser', 'plain', user],
      [/LIMIT must be a number/, 'setuser', keyOf('a'), user, 'LIMIT', '0'],
      [/LIMIT must be a number/, 'setuser', keyOf('a'), user, 'LIMIT', '1001'],
      [/need a LIMIT/, 'setuser', keyOf('a'), user, 'REJECT'],
      [/does not start with "x"/, 'setuser', keyOf('a'), user, 'LIMIT', '1', 'PREFIX', 'x'],
      [/user is not UTF-8/, 'setuser', keyOf('a'), Buffer.of(0xff)],
      [/user is 513 bytes/, 'setuser', keyOf('a'), 'u'.repeat(513)],
      [/user is empty/, 'deluser', ''],
      [/user is empty/, 'list', ''],
      [/syntax error/, 'deluser', user, 'EXCEPT'],
      [/syntax error/, 'list', user, 'EXCEPT', 'k'],
    ];
    for (const [error, name, ...args] of mistakes) await assert.rejects(redis.call(`session.${name}`, ...args), error);
    assert.deepEqual([await listed(), await redis.exists('plain', keyOf('a'))], [[], 2]);
  });

  it('abort a transaction or script', async () => {
    const refusal = /SESSION.DELUSER cannot run in a transaction or script, and nothing was written/;
    await assert.rejects(redis.multi().set(keyOf('a'), 1).call('SESSION.DELUSER', user).exec(), refusal);
    const script = "redis.call('set', KEYS[1], 1) redis.pcall('session.deluser', 'ann')";
    await assert.rejects(redis.eval(script, 1, keyOf('a')), refusal);
    assert.equal(await redis.exists(keyOf('a')), 0);
    const slowLog = await server.node
      .client()
      .execute<'slowlog'>({ type: 'slowlog', limit: 100, token: null, reset: false });
    assert.doesNotMatch(JSON.stringify(slowLog), /"outcome\\?":\\?"aborted/);
  });
});

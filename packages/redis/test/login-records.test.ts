// Tier: short
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { withThresholds } from '@holdfast/base';
import { limits, prefixOf } from '@holdfast/protocol';
import { useRedisNode } from '../../../test-kit/src/redis-node.ts';
import { until } from '../../../test-kit/src/waiting.ts';

type Word = string | number | Buffer;
const DAY_MS = 86_400_000;
const FIREFOX = 'Mozilla/5.0 (Windows NT 10.0; Win64; x64; rv:140.0) Gecko/20100101 Firefox/140.0';

describe('the commands on login records', () => {
  const server = useRedisNode({ redis: { listen: '127.0.0.1:0', caches: [{ database: 1, sizeBytesMax: 100_000 }] } });
  const redis = server.connect();
  const inDb3 = server.connect({ db: 3 });
  const inCache = server.connect({ db: 1 });
  let [user, prefix, tests] = ['', '', 0];

  const createIn = (connection: typeof redis, name: string, ...options: Word[]) =>
    connection.call('SESSION.CREATE', prefix + name, user, `value of ${name}`, 'PX', DAY_MS, ...options);
  const create = (name: string, ...options: Word[]) => createIn(redis, name, ...options);
  const check = (name: string, ...options: Word[]) => redis.call('SESSION.CHECK', prefix + name, user, ...options);
  const rename = (from: string, to: string) => redis.call('SESSION.RENAME', prefix + from, prefix + to, user);
  const limitOf = (sessions: number): Word[] => ['LIMIT', sessions, 'PREFIX', prefix];
  const metadata = async (name: string) => (await server.node.client().meta(prefix + name)) ?? assert.fail(name);
  const rows = async (connection = redis) =>
    (await connection.call('SESSION.LIST', user, 'PREFIX', prefix, 'WITHVALUES')) as [string, ...unknown[]][];
  const listed = async (connection = redis) => (await rows(connection)).map(([key]) => key.slice(prefix.length)).sort();
  /** Checks a record until its last access is later than that of another. */
  const useAfter = (name: string, other: string) =>
    until('the clock advances', async () => {
      await check(name);
      return (await metadata(name)).lastAccessedAt > (await metadata(other)).lastAccessedAt;
    });

  beforeEach(() => {
    tests += 1;
    [user, prefix] = [`\uFEFFann ${tests} <é>`, `shop${tests}:`];
  });

  it("keep a record's user, tags, TTL and lifetime through SETRANGE, which the starter for Spring sends", async () => {
    await create('a', 'LIFETIME', 2 * DAY_MS, 'DEVICE', 'phone');
    const changing = { revision: 0, accessCount: 0, lastAccessedAt: 0, expiresAt: 0 };
    const lasting = async () => ({ ...(await metadata('a')), ...changing });
    const before = await lasting();
    await redis.call('SETRANGE', `${prefix}a`, 0, 'V');
    assert.deepEqual([await lasting(), (await rows())[0]?.[3]], [before, 'Value of a']);
  });

  it('admit a record for its user alone, until it is deleted', async () => {
    assert.deepEqual([await check('a'), await create('a'), await check('a')], [0, 'OK', 1]);
    assert.equal(await redis.call('SESSION.CHECK', `${prefix}a`, 'bob'), 0);
    assert.equal(await inDb3.call('SESSION.CHECK', `${prefix}a`, user), 0);
    assert.equal(await server.node.client().deleteByUser(user), 1);
    assert.deepEqual([await check('a', 'PX', DAY_MS), await redis.exists(`${prefix}a`)], [0, 0]);
  });

  it('cap a time beyond the longest TTL, as that of a session of 100 years with its margin', async () => {
    const longMs = Math.ceil(limits.ttlMsMax * 1.02);
    assert.equal(await redis.call('SESSION.CREATE', `${prefix}a`, user, 'v', 'PX', longMs, 'LIFETIME', longMs), 'OK');
    assert.deepEqual([await create('b'), await check('b', 'PX', longMs)], ['OK', 1]);
    const [created, extended] = [await metadata('a'), await metadata('b')];
    assert.deepEqual([created.ttlMs, created.lifetimeMs, extended.ttlMs], new Array(3).fill(limits.ttlMsMax));
  });

  it('accept a repeated creation without a change, and refuse any other existing key', async () => {
    await Promise.all([create('a'), create('b')]);
    const before = await metadata('b');
    assert.equal(await create('b', ...limitOf(1)), 'OK');
    assert.deepEqual([await metadata('b'), await listed()], [before, ['a', 'b']]);
    await redis.set(`${prefix}c`, 'other');
    await assert.rejects(create('c', ...limitOf(1)), /the key exists without this user/);
    assert.deepEqual([await redis.get(`${prefix}c`), await listed()], ['other', ['a', 'b']]);
  });

  it('list values and devices, without counting an access', async () => {
    const labels: [Word[], string | null][] = [
      [[], null],
      [['DEVICE', ' \r\n'], null],
      [['DEVICE', `<b>\u202e${'é'.repeat(40)}`], `<b> ${'é'.repeat(26)}`],
      [['AGENT', FIREFOX], 'Firefox on Windows'],
      [['AGENT', 'curl/8.5.0'], 'curl/8.5.0'],
      [['AGENT', `Mozilla/${'('.repeat(1_000_000)}`], 'Browser'],
      [['AGENT', Buffer.from([0x61, 0xff, 0, 0x62])], 'a\ufffd b'],
    ];
    for (const [at, [options]] of labels.entries()) await create(String(at), ...options);
    const before = await metadata('0');
    assert.deepEqual(
      (await rows()).map(([key, , , ...details]) => [key, ...details]),
      labels.map(([, label], at) => [prefix + at, `value of ${at}`, label]),
    );
    assert.deepEqual(await metadata('0'), before);
  });

  it('count a check as an access, and write only when the expiry is due to move', async () => {
    await create('a');
    const created = await metadata('a');
    await until(
      'an access',
      async () => (await check('a')) && (await metadata('a')).lastAccessedAt > created.createdAt,
    );
    assert.equal((await metadata('a')).expiresAt, created.expiresAt);
    await withThresholds({ 'redis.loginSlideMs': 1 }, () => check('a'));
    await until('the expiry moves', async () => Number((await metadata('a')).expiresAt) > Number(created.expiresAt));

    await check('a', 'PX', 20_000);
    const shortened = await metadata('a');
    assert.equal(shortened.ttlMs, 20_000);
    await sleep(250);
    await check('a');
    assert.ok(Number((await metadata('a')).expiresAt) >= Number(shortened.expiresAt) + 200);
  });

  it("leave another user's TTL alone", async () => {
    await create('a');
    assert.equal(await redis.call('SESSION.CHECK', `${prefix}a`, 'bob', 'PX', 1), 0);
    assert.equal((await metadata('a')).ttlMs, DAY_MS);
  });

  it('count no access for a check with the wrong user', async () => {
    await create('a');
    const before = await metadata('a');
    await sleep(5);
    for (const options of [[], ['KEEPTTL'], ['PX', DAY_MS]])
      assert.equal(await redis.call('SESSION.CHECK', `${prefix}a`, 'bob', ...options), 0);
    assert.deepEqual(await metadata('a'), before);
  });

  it('end a record at its lifetime, although it is in use and renamed', async () => {
    await create('a', 'LIFETIME', 60_000);
    await check('a', 'PX', 2 * DAY_MS);
    await rename('a', 'b');
    const { createdAt, expiresAt } = await metadata('b');
    assert.equal(expiresAt, createdAt + 60_000);
    await create('c', 'LIFETIME', 50);
    await until('the record ends', async () => (await check('c')) === 0);
  });

  it('evict the least recently used records, only within the prefix and the database', async () => {
    await redis.call('SESSION.CREATE', `other${tests}`, user, '', 'PX', DAY_MS);
    await createIn(inDb3, 'x', ...limitOf(1));
    for (const name of ['laptop', 'stale', 'older']) await create(name);
    await useAfter('laptop', 'older');
    await create('phone', ...limitOf(2));
    assert.deepEqual([await listed(), await listed(inDb3)], [['laptop', 'phone'], ['x']]);
    await createIn(inDb3, 'y', ...limitOf(1));
    assert.deepEqual([await listed(), await listed(inDb3)], [['laptop', 'phone'], ['y']]);
    assert.equal(await redis.exists(`other${tests}`), 1);
  });

  it('keep the device in use when two logins race for the same place', async () => {
    for (const name of ['laptop', 'stale', 'older']) await create(name);
    await useAfter('laptop', 'older');
    await inDb3.select(0);
    await Promise.all([create('a', ...limitOf(3)), createIn(inDb3, 'b', ...limitOf(3))]).finally(() => inDb3.select(3));
    assert.deepEqual(await listed(), ['a', 'b', 'laptop']);
  });

  it('keep a limit that was lowered by more than one transaction can delete', async () => {
    await Promise.all(Array.from({ length: 140 }, (_, at) => create(String(at))));
    await create('new', ...limitOf(1));
    assert.deepEqual(await listed(), ['new']);
  });

  it('rename a record with its times and device, once, and never a deleted one', async () => {
    await Promise.all([create('a', 'DEVICE', 'phone'), create('taken')]);
    const { createdAt, expiresAt, ttlMs, tags } = await metadata('a');
    assert.equal(await redis.call('SESSION.RENAME', `${prefix}a`, `${prefix}b`, 'bob'), 0);
    await assert.rejects(rename('a', 'taken'), /the new key exists/);
    assert.deepEqual([await rename('a', 'b'), await rename('a', 'b'), await rename('a', 'c')], [1, 1, 0]);
    const moved = await metadata('b');
    assert.deepEqual(moved, { ...moved, createdAt, expiresAt, ttlMs, tags, user });
    await redis.call('SESSION.DELUSER', user);
    assert.deepEqual([await rename('b', 'c'), await listed()], [0, []]);
  });

  it('refuse a cache, also with a limit', async () => {
    for (const options of [[], limitOf(2)])
      await assert.rejects(createIn(inCache, 'a', ...options), /database 1 is a cache.*another database/);
    assert.equal(await inCache.dbsize(), 0);
  });

  it('leave a cache open to a native transaction of the same form', async () => {
    const store = { type: 'store', id: `${prefixOf(1)}native`, data: 'x', user, ifAbsent: true } as const;
    await server.node.client().txn({ thenDo: [store] });
    assert.equal(await inCache.del('native'), 1);
  });

  it('refuse bad arguments, and change nothing', async () => {
    await create('a');
    const [key, before] = [`${prefix}b`, await metadata('a')];
    const created: Word[] = ['SESSION.CREATE', key, user, 'v'];
    const refusals: [Word[], RegExp][] = [
      [created, /needs a TTL/],
      [[...created, 'PX', 0], /PX must be/],
      [[...created, 'PX', '1.5'], /PX must be/],
      [[...created, 'PX', '9'.repeat(20)], /PX must be/],
      [[...created, 'PX', 1, 'PX', 1], /syntax error/],
      [[...created, 'PX', 1, 'LIFETIME', -1], /LIFETIME must be/],
      [[...created, 'PX', 1, 'LIMIT', 1], /LIMIT together with the PREFIX/],
      [[...created, 'PX', 1, 'LIMIT', 1, 'PREFIX', ''], /LIMIT together with the PREFIX/],
      [[...created, 'PX', 1, 'PREFIX', prefix], /LIMIT together with the PREFIX/],
      [[...created, 'PX', 1, ...limitOf(0)], /from 1 to 1000/],
      [[...created, 'PX', 1, ...limitOf(1), 'REJECT'], /syntax error/],
      [[...created, 'PX', 1, 'LIMIT', 1, 'PREFIX', `${prefix}a`], /does not start with/],
      [[...created, 'PX', 1, 'DEVICE', 'a', 'AGENT', 'b'], /either DEVICE or AGENT/],
      [['SESSION.CREATE', key, '', 'v', 'PX', 1], /1 to 512 bytes/],
      [['SESSION.CREATE', key, Buffer.from([0xff]), 'v', 'PX', 1], /not UTF-8/],
      [['SESSION.CREATE', key.padEnd(513), user, 'v', 'PX', 1, ...limitOf(1)], /512/],
      [['SESSION.CHECK', `${prefix}a`, 'u'.repeat(513)], /1 to 512 bytes/],
      [['SESSION.CHECK', `${prefix}a`, user, 'PX', 'soon'], /PX must be/],
      [['SESSION.CHECK', `${prefix}a`, user, 'EX', 1], /syntax error/],
      [['SESSION.RENAME', `${prefix}a`, `${prefix}a`, user], /same as the old/],
      [['SESSION.RENAME', `${prefix}a`, key.padEnd(513), user], /512/],
    ];
    for (const [[name, ...words], error] of refusals) await assert.rejects(redis.call(String(name), ...words), error);
    await assert.rejects(redis.eval('return redis.call("SESSION.CHECK", KEYS[1], "u")', 1, key), /on its own/);
    assert.deepEqual([await metadata('a'), await listed()], [before, ['a']]);
  });
});

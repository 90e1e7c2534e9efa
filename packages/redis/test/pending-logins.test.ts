import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { withThresholds } from '@holdfast/base';
import { Requester } from '@holdfast/frontend';
import { RequestError } from '@holdfast/protocol';
import { useRedisNode } from '../../../test-kit/src/redis-node.ts';
import { until } from '../../../test-kit/src/waiting.ts';

type Word = string | number;
const DAY_MS = 86_400_000;
const [LAPTOP, PHONE, TABLET, NEW, RENAMED, ROBOT] = [1, 2, 3, 4, 5, 6];
const range = (from: number, count: number): number[] => Array.from({ length: count }, (_, at) => from + at);

describe('pending and machine logins', () => {
  const server = useRedisNode();
  const redis = server.connect();
  const others = range(0, 6).map(() => server.connect());
  const { execute } = Requester.prototype;
  let [user, prefix, tests] = ['', '', 0];

  const keyOf = (number: number): string => prefix + String(number).padStart(31, '0');
  const createOn = (connection: typeof redis, number: number, ...options: Word[]) =>
    connection.call('SESSION.CREATE', keyOf(number), user, `value ${number}`, 'PX', DAY_MS, ...options);
  const create = (number: number, ...options: Word[]) => createOn(redis, number, ...options);
  const check = (number: number, ...options: Word[]) => redis.call('SESSION.CHECK', keyOf(number), user, ...options);
  const limitOf = (sessions: number): Word[] => ['LIMIT', sessions, 'PREFIX', prefix];
  const metadata = async (number: number) => (await server.node.client().meta(keyOf(number))) ?? assert.fail();
  const causes = async () => (await server.node.client().endedSessions(user)).items.map(({ cause }) => cause);
  /** The numbers of the user's records in a state. A device has none. */
  async function listed(state: string | null = null): Promise<number[]> {
    const rows = (await redis.call('SESSION.LIST', user, 'PREFIX', prefix, 'WITHVALUES', 'WITHSTATE')) as unknown[][];
    return rows.flatMap((row) => (row[5] === state ? Number(String(row[0]).slice(-31)) : [])).sort((a, b) => a - b);
  }
  /** Checks a record until its last access is later than that of another. */
  const useAfter = (number: number, other: number, ...options: Word[]) =>
    until('the clock advances', async () => {
      await check(number, ...options);
      return (await metadata(number)).lastAccessedAt > (await metadata(other)).lastAccessedAt;
    });
  /** Runs an action between the reads of the node's next transaction and its write. */
  function beforeNextTransaction(action: () => Promise<unknown>): void {
    Requester.prototype.execute = async function (this: Requester, ...args: Parameters<typeof execute>) {
      if (args[0].type === 'txn') {
        Requester.prototype.execute = execute;
        await action();
      }
      return execute.apply(this, args);
    } as typeof execute;
  }

  beforeEach(() => {
    tests += 1;
    [user, prefix] = [`ann ${tests}`, `shop${tests}:login:d`];
  });
  afterEach(() => {
    Requester.prototype.execute = execute;
  });

  it('evict no device until they come back, and then the least recently used', async () => {
    for (const number of [LAPTOP, PHONE]) await create(number);
    await useAfter(LAPTOP, PHONE);
    assert.equal(await create(NEW, ...limitOf(2), 'PENDING'), 'OK');
    assert.equal(await check(NEW, 'PX', 2 * DAY_MS), 1);
    assert.equal(await redis.call('SESSION.CHECK', keyOf(NEW), 'bob'), 0);
    assert.deepEqual([await listed(), await listed('pending')], [[LAPTOP, PHONE], [NEW]]);
    assert.equal(await check(NEW), 1);
    assert.deepEqual([await listed(), await listed('pending'), await causes()], [[LAPTOP, NEW], [], ['user-limit']]);
  });

  it('keep their value, label, creation time, TTL and lifetime when they come back', async () => {
    for (const [number, options] of [[], ['KEEPTTL']].entries()) {
      await create(number, 'LIFETIME', 60_000, 'DEVICE', 'phone', 'PENDING');
      const { createdAt, tags } = await metadata(number);
      assert.deepEqual(tags, ['device:phone', 'pending:']);
      await sleep(5);
      assert.equal(await check(number, ...options), 1);
      const device = await metadata(number);
      const kept = { createdAt, expiresAt: createdAt + 60_000, ttlMs: DAY_MS, tags: ['device:phone'] };
      assert.deepEqual([device, await redis.get(keyOf(number))], [{ ...device, ...kept }, `value ${number}`]);
    }
  });

  it("leave the devices alone when 300 of them never come back, and displace only the script's own", async () => {
    for (const number of [LAPTOP, PHONE]) await create(number, ...limitOf(3));
    await create(TABLET, ...limitOf(3), 'DEVICE', 'tablet', 'PENDING');
    await create(ROBOT, 'DEVICE', 'reports', 'MACHINE');
    for (const number of range(100, 300)) await create(number, ...limitOf(3), 'DEVICE', 'curl', 'PENDING');
    const pending = await listed('pending');
    assert.deepEqual([await listed(), await listed('machine')], [[LAPTOP, PHONE], [ROBOT]]);
    assert.deepEqual([pending.length, pending[0], pending.at(-1)], [99, TABLET, 399]);
    assert.deepEqual(new Set(await causes()), new Set(['user-limit']));
    await create(NEW, ...limitOf(3), 'DEVICE', 'desktop', 'PENDING');
    assert.equal(await check(NEW), 1);
    assert.deepEqual([await listed(), await listed('pending')], [[LAPTOP, PHONE, NEW], []]);
  });

  it('displace the least recently used of them if none has their label', async () => {
    await withThresholds({ 'redis.loginNonDevicesMax': 2 }, async () => {
      await create(ROBOT, 'DEVICE', 'reports', 'MACHINE');
      await create(PHONE, 'DEVICE', 'phone', 'PENDING');
      await useAfter(ROBOT, PHONE);
      await create(NEW, 'DEVICE', 'curl', 'PENDING');
    });
    assert.deepEqual([await listed('machine'), await listed('pending')], [[ROBOT], [NEW]]);
  });

  it('displace those of the commonest label, so that unused logins do not crowd out machines', async () => {
    for (const number of range(100, 100)) await create(number, 'DEVICE', 'Firefox on Linux', 'PENDING');
    for (const number of range(1, 4)) await create(number, 'DEVICE', 'reports', 'MACHINE');
    assert.deepEqual([await listed('machine'), (await listed('pending')).length], [range(1, 4), 96]);
  });

  it("displace pending logins before a machine's of the same label", async () => {
    await withThresholds({ 'redis.loginNonDevicesMax': 2 }, async () => {
      await create(ROBOT, 'DEVICE', 'curl', 'MACHINE');
      await create(PHONE, 'DEVICE', 'curl', 'PENDING');
      await useAfter(PHONE, ROBOT, 'PX', DAY_MS);
      await create(NEW, 'DEVICE', 'curl', 'PENDING');
    });
    assert.deepEqual([await listed('machine'), await listed('pending')], [[ROBOT], [NEW]]);
  });

  it('come back only after the earlier endings of their pipeline', async () => {
    for (const end of ['SESSION.END', 'DEL']) {
      await redis.call('SESSION.DELUSER', user);
      for (const number of [LAPTOP, PHONE]) await create(number);
      await useAfter(PHONE, LAPTOP);
      await create(NEW, ...limitOf(2), 'PENDING');
      await redis.pipeline().call(end, keyOf(PHONE)).call('SESSION.CHECK', keyOf(NEW), user).exec();
      assert.deepEqual(await listed(), [LAPTOP, NEW], end);
    }
  });

  it('do not displace one that has just come back', async () => {
    await create(LAPTOP);
    await withThresholds({ 'redis.loginNonDevicesMax': 1 }, async () => {
      await create(PHONE, ...limitOf(1), 'PENDING');
      const comeBack = async () => others[0]?.call('SESSION.CHECK', keyOf(PHONE), user);
      // The first transaction creates the record, and the second evicts.
      beforeNextTransaction(async () => beforeNextTransaction(comeBack));
      await create(NEW, ...limitOf(1), 'PENDING');
    });
    assert.deepEqual([await listed(), await listed('pending')], [[PHONE], [NEW]]);
  });

  it('evict an idle device, and not an older login that has just come back', async () => {
    await create(LAPTOP);
    for (const number of [PHONE, NEW]) await create(number, ...limitOf(2), 'PENDING').then(() => sleep(5));
    beforeNextTransaction(async () => others[0]?.call('SESSION.CHECK', keyOf(PHONE), user));
    assert.deepEqual([await check(NEW), await listed()], [1, [PHONE, NEW]]);
  });

  it('stay within their bound when they race', async () => {
    await Promise.all(range(0, 240).map((number) => createOn(others[number % 6] ?? redis, number, 'PENDING')));
    const { length } = await listed('pending');
    assert.ok(length > 90 && length <= 100, String(length));
  });

  it('keep the limit, and one login, when six race', async () => {
    for (const round of range(0, 30)) {
      const sessions = 1 + (round % 3);
      const logins = others.map(async (connection, at) => {
        await createOn(connection, 6 * round + at, ...limitOf(sessions), 'PENDING');
        await connection.call('SESSION.CHECK', keyOf(6 * round + at), user);
      });
      await Promise.all(logins);
      const { length } = await listed();
      assert.ok(length >= 1 && length <= sessions, `${length} devices under a limit of ${sessions}`);
      assert.deepEqual(await listed('pending'), []);
    }
  });

  it('leave a younger one pending, which then counts the older', async () => {
    await create(LAPTOP, ...limitOf(1), 'PENDING');
    await sleep(5);
    await create(PHONE, ...limitOf(1), 'PENDING');
    assert.deepEqual([await check(LAPTOP), await listed('pending')], [1, [PHONE]]);
    assert.deepEqual([await check(PHONE), await check(LAPTOP)], [1, 0]);
  });

  it('do not return, and evict nobody, if they are deleted while they come back', async () => {
    await create(LAPTOP);
    await create(NEW, ...limitOf(1), 'PENDING');
    beforeNextTransaction(() => server.node.client().delete(keyOf(NEW)));
    assert.deepEqual([await check(NEW), await listed(), await listed('pending')], [0, [LAPTOP], []]);
  });

  it('evict a device that is renamed while they come back', async () => {
    await create(LAPTOP);
    await create(NEW, ...limitOf(1), 'PENDING');
    beforeNextTransaction(() => server.node.client().regenerate(keyOf(LAPTOP), keyOf(RENAMED)));
    assert.deepEqual([await check(NEW), await listed()], [1, [NEW]]);
  });

  it('are admitted if the write fails, and apply the limit at the next check', async () => {
    await create(LAPTOP);
    await create(NEW, ...limitOf(1), 'PENDING');
    beforeNextTransaction(() => Promise.reject(new RequestError({ code: 'TIMEOUT', timeoutMs: 1 })));
    assert.deepEqual([await check(NEW), await listed(), await listed('pending')], [1, [LAPTOP], [NEW]]);
    assert.deepEqual([await check(NEW), await listed()], [1, [NEW]]);
  });

  it('do not become pending again when their creation is repeated', async () => {
    await create(NEW, 'PENDING');
    assert.deepEqual([await check(NEW), await create(NEW, 'PENDING'), await listed()], [1, 'OK', [NEW]]);
  });

  it("never count, evict or promote a machine's login, under either form of the limit", async () => {
    await create(ROBOT, 'MACHINE');
    assert.deepEqual([await check(ROBOT), await check(ROBOT, 'KEEPTTL')], [1, 1]);
    for (const number of [LAPTOP, PHONE]) await create(number, ...limitOf(2));
    assert.deepEqual(await listed(), [LAPTOP, PHONE]);
    await create(TABLET, ...limitOf(1));
    assert.deepEqual(await listed(), [TABLET]);
    await create(NEW, ...limitOf(1), 'PENDING');
    await check(NEW);
    assert.deepEqual([await listed(), await listed('machine')], [[NEW], [ROBOT]]);
    assert.deepEqual(await causes(), ['user-limit', 'user-limit', 'user-limit']);
  });

  it('count a check with KEEPTTL as an access, and leave the expiry alone, even when it is due to move', async () => {
    await create(LAPTOP);
    await check(LAPTOP, 'PX', 20_000);
    const before = await metadata(LAPTOP);
    await sleep(250);
    assert.equal(await check(LAPTOP, 'KEEPTTL'), 1);
    const after = await metadata(LAPTOP);
    assert.deepEqual([after.expiresAt, after.lastAccessedAt > before.lastAccessedAt], [before.expiresAt, true]);
  });

  it('refuse bad arguments, but never as a syntax error, which makes a package omit the option', async () => {
    const created: Word[] = ['SESSION.CREATE', keyOf(NEW), user, 'v', 'PX', DAY_MS];
    const refusals: [Word[], RegExp][] = [
      [[...created, 'PENDING', 'MACHINE'], /ERR give either PENDING or MACHINE/],
      [[...created, ...limitOf(1), 'MACHINE'], /ERR a machine's login is outside the limit/],
      [[...created, 'LIMIT', 1, 'PREFIX', 'shop', 'PENDING'], /ERR with PENDING, the PREFIX must be/],
      [created.with(1, prefix).concat('PENDING'), /ERR PENDING and MACHINE need a key/],
      [created.with(1, keyOf(NEW).replace(':d', ':i')).concat('MACHINE'), /ERR PENDING and MACHINE need a key/],
      [['SESSION.CHECK', keyOf(NEW), user, 'PX', 1, 'KEEPTTL'], /ERR give either PX or KEEPTTL/],
    ];
    for (const [[name, ...words], error] of refusals) await assert.rejects(redis.call(String(name), ...words), error);
    assert.deepEqual(await redis.call('SESSION.LIST', user), []);
  });
});

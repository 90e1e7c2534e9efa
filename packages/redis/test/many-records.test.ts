import assert from 'node:assert/strict';
import { withThresholds } from '@holdfast/base';
import type { ListOptions } from '@holdfast/client';
import { Requester } from '@holdfast/frontend';
import { type ListFilter, prefixOf, storeCommand } from '@holdfast/protocol';
import { useRedisNode } from '../../../test-kit/src/redis-node.ts';
import { inParallel, sleep, until } from '../../../test-kit/src/waiting.ts';
import { encodeText } from '../src/values/text-value.ts';

type Word = string | number | Buffer;
const DAY_MS = 86_400_000;
const NEW = 999_999;

describe('a user with many login records', () => {
  const server = useRedisNode();
  const connections = { 0: server.connect(), 3: server.connect({ db: 3 }) };
  const redis = connections[0];
  const { list } = Requester.prototype;
  let [user, prefix, tests] = ['', '', 0];
  /** The number of sessions that the node has listed for the commands. */
  let listedCount = 0;

  const keyOf = (number: number): string => prefix + String(number).padStart(31, '0');
  const create = (number: number, ...options: Word[]) =>
    redis.call('SESSION.CREATE', keyOf(number), user, '{}', 'PX', DAY_MS, ...options);
  const check = (number: number) => redis.call('SESSION.CHECK', keyOf(number), user);
  const usedAt = async (number: number) => (await server.node.client().meta(keyOf(number)))?.lastAccessedAt ?? 0;
  const keys = async (connection = redis) =>
    ((await connection.call('SESSION.LIST', user, 'PREFIX', prefix)) as string[][]).map(([key]) => key).sort();

  /** Stores the records from 0 to `count - 1`. */
  async function fill(count: number, db = 0): Promise<void> {
    const data = encodeText(Buffer.from('{}'));
    for (let from = 0; from < count; from += 100) {
      const numbers = Array.from({ length: Math.min(100, count - from) }, (_, at) => from + at);
      const thenDo = numbers.map((number) => storeCommand(prefixOf(db) + keyOf(number), data, { user, ttlMs: DAY_MS }));
      await server.node.client().execute({ type: 'txn', guards: [], thenDo, elseDo: [] });
    }
  }

  beforeEach(() => {
    tests += 1;
    [user, prefix, listedCount] = [`kiosk ${tests}`, `shop${tests}:login:d`, 0];
    Requester.prototype.list = async function (this: Requester, filter?: ListFilter, options?: object) {
      const page = await list.call(this, filter, options);
      listedCount += page.items.length;
      return page;
    };
  });
  afterEach(() => {
    Requester.prototype.list = list;
  });

  for (const count of [140, 1_000, 2_500]) {
    for (const options of [[], ['PENDING']]) {
      it(`logs in under a new limit, and keeps the devices in use among ${count} ${options}`, async () => {
        await fill(count);
        const inUse = [0, 1, 70, count - 2];
        for (const number of inUse)
          await until('the clock advances', async () => {
            await check(number);
            return (await usedAt(number)) > (await usedAt(count - 1));
          });
        assert.equal(await create(NEW, 'LIMIT', 5, 'PREFIX', prefix, ...options), 'OK');
        assert.equal(await check(NEW), 1);
        await until('the surplus is evicted', async () => (await keys()).length <= 5);
        assert.deepEqual(await keys(), [...inUse, NEW].map(keyOf));
        const { items } = await server.node.client().endedSessions(user, { limit: 200 });
        assert.deepEqual(new Set(items.map(({ cause }) => cause)), new Set(['user-limit']));
      });
    }
  }

  it('still has at most 100 pending logins', async () => {
    await fill(1_500);
    await inParallel(105, 1, (number) => create(NEW - number, 'PENDING'));
    let next = NEW;
    await until('a later login evicts the surplus', async () => {
      await create(++next, 'PENDING');
      await sleep(500);
      return (await keys()).length === 1_600;
    });
  });

  it('reads no more records for each pending login than a user at the threshold does', async () => {
    await fill(2_000);
    await withThresholds({ 'redis.loginRecordsPerReply': 100 }, async () => {
      for (let number = 0; number < 42; number += 1) {
        await create(NEW - number, 'PENDING');
        if (number === 0) await until('all records are read', async () => listedCount > 2_000);
      }
    });
    assert.ok(listedCount < 8_000, `42 logins read ${listedCount} records`);
  });

  it('logs in without waiting for an eviction', async () => {
    await fill(1_500);
    let release = (): void => {};
    const held = new Promise<void>((resolve) => {
      release = resolve;
    });
    Requester.prototype.list = async function (this: Requester, filter?: ListFilter, options?: ListOptions) {
      if (Number(options?.limit) > 1_001) await held;
      return list.call(this, filter, options);
    };
    const limit = ['LIMIT', 5, 'PREFIX', prefix];
    const replies = [await create(NEW, ...limit, 'PENDING'), await check(NEW), await create(NEW + 1, ...limit)];
    assert.deepEqual([replies, await server.node.client().count({ user })], [['OK', 1, 'OK'], 1_502]);
    release();
    await until('the limit holds', async () => (await keys()).length <= 5);
    assert.deepEqual((await keys()).slice(3), [NEW, NEW + 1].map(keyOf));
  });

  it("is listed in another application or database without reading this one's records", async () => {
    await fill(1_500);
    assert.deepEqual(await redis.call('SESSION.LIST', user, 'PREFIX', 'blog:'), []);
    assert.deepEqual(await connections[3].call('SESSION.LIST', user), []);
    assert.equal(listedCount, 0);
  });

  for (const [db, other] of [
    [0, 3],
    [3, 0],
  ] as const) {
    it(`is listed and deleted with binary keys, and only in database ${db}`, async () => {
      const connection = connections[db];
      await fill(1_100, other);
      await fill(20, db);
      await connection.call('SESSION.CREATE', Buffer.from(`${prefix}\xff`, 'latin1'), user, '', 'PX', DAY_MS);
      assert.equal((await keys(connection)).length, 21);
      assert.equal(await connection.call('SESSION.DELUSER', user, 'PREFIX', 'blog:'), 0);
      assert.equal(await connection.call('SESSION.DELUSER', user, 'PREFIX', prefix, 'EXCEPT', keyOf(1)), 20);
      assert.equal(await connection.call('SESSION.DELUSER', user), 1);
      assert.equal((await keys(connections[other])).length, 1_100);
    });
  }
});

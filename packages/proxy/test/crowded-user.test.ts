import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { Selection } from '@holdfast/client/internal';
import { isWrite, limits, prefixOf, storeCommand } from '@holdfast/protocol';
import type { Redis } from 'ioredis';
import { useCluster } from './test-cluster.ts';

describe('a user with more keys than the index lists, through a proxy', () => {
  const cluster = useCluster(2, ({ rootSecret }) => ({ token: Buffer.from(rootSecret) }));
  const db = 5;
  let redis: Redis;
  before(async () => {
    const password = await cluster.createToken('shop', { role: 'app', prefix: 'shop:', db });
    redis = await (await cluster.addProxy()).connect({ db, password });
  });
  afterEach(() => mock.restoreAll());
  const create = (key: string, user: string, ...options: string[]) =>
    redis.call('SESSION.CREATE', key, user, '{}', 'PX', 600_000, ...options);
  /** Unlike one connection's commands for one user, these writes share log entries. */
  const createMany = (count: number, keyOf: (at: number) => string, user: string) => {
    const store = (at: number) => storeCommand(prefixOf(db) + keyOf(at), Buffer.from('{}'), { user, ttlMs: 600_000 });
    return Promise.all(Array.from({ length: count }, (_, at) => cluster.root.execute(store(at))));
  };
  const keysOf = async (user: string, prefix: string) =>
    ((await redis.call('SESSION.LIST', user, 'PREFIX', prefix)) as string[][]).map(([key]) => key);
  const record = (letter: string, at: number, prefix = 'shop:login:') => prefix + letter + `${at}`.padStart(31, '0');

  it('can end the other devices, with the longest keys and the most callers', async () => {
    const keyOf = (at: number) => record('d', at).padEnd(limits.userSessionIdBytesMax - 8, 'x');
    await createMany(3_000, keyOf, 'ann');
    const own = Array.from({ length: limits.txnOperationsMax }, (_, at) => keyOf(at * 20));
    const callers = own.flatMap((key) => ['CALLER', key, 'ann']);
    const deleted = await redis.call('SESSION.ENDOTHERS', 'ann', 'PREFIX', 'shop:login:', ...callers);
    assert.deepEqual([deleted, (await keysOf('ann', 'shop:')).sort()], [3_000 - own.length, own]);
  });

  for (const [name, given] of Object.entries({ 'with a prefix': { prefix: 'shop:login:' }, 'without one': {} })) {
    it(`loses a token that a login creates just before a deletion by user ${name}`, async () => {
      const [user, device, token] = [name, record('d', name.length), record('k', name.length)];
      await createMany(limits.sessionsPerUserMax, (at) => `shop:${name}:${at}`, user);
      await create(device, user);
      const { root } = cluster;
      const execute = root.execute.bind(root);
      mock.method(root, 'execute', async (...args: Parameters<typeof execute>) => {
        if (isWrite(args[0]) && JSON.stringify(args[0]).includes(device)) {
          mock.restoreAll();
          await create(token, user, 'CALLER', device, user);
        }
        return execute(...args);
      });
      const deleted = await new Selection(root, { user, ...given }, 'all').delete();
      assert.deepEqual(await keysOf(user, 'shop:login:'), []);
      assert.equal(deleted, 'prefix' in given ? 2 : limits.sessionsPerUserMax + 2);
    });
  }
});

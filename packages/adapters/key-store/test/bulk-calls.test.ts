// Tier: short
import assert from 'node:assert/strict';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { storeEnvironmentOption } from '@holdfast/client/store-environment';
import { RequestError } from '@holdfast/protocol';
import { metadata } from '../../../../test-kit/src/metadata.ts';
import { type ClientApi, KeyStore, readMany } from '../src/index.ts';

describe('bulk calls of a key store', () => {
  const keys = Array.from({ length: 600 }, (_, n) => `a:${n}`);
  const entries = keys.map((key) => ({ key, value: 'bulk' }));
  let values: Map<string, unknown>;
  let timeouts: Set<number>;
  let pendingMax: number;
  let beforeClear: () => Promise<unknown>;
  let store: KeyStore;

  beforeEach(() => {
    [values, timeouts, pendingMax, beforeClear] = [new Map(), new Set(), 0, () => sleep(30)];
    let pending = 0;
    type Options = { readonly timeoutMs: number };
    const request = async <T>({ timeoutMs }: Options, apply: () => T): Promise<T> => {
      timeouts.add(timeoutMs);
      pendingMax = Math.max(pendingMax, ++pending);
      await nextTurn();
      pending -= 1;
      return apply();
    };
    const idsWith = (prefix: string) => [...values.keys()].filter((id) => id.startsWith(prefix));
    const client = {
      clusterNowMs: () => undefined,
      get: (id: string, options: Options) => request(options, () => ({ id, data: values.get(id), metadata: {} })),
      store: (id: string, value: unknown, options: Options) => request(options, () => values.set(id, value)),
      delete: (id: string, options: Options) => request(options, () => Number(values.delete(id))),
      listAll: ({ prefix = '' }) => idsWith(prefix).map((id) => ({ id })),
      async deleteMatching({ prefix = '' }) {
        await beforeClear();
        for (const id of idsWith(prefix)) values.delete(id);
      },
    };
    store = new KeyStore({ client: client as unknown as ClientApi, timeoutMs: 10 }, '');
  });

  it('give a call that waited for a clear its whole timeout', async () => {
    await store.put('a:1', 1);
    const [, found, listed] = await Promise.all([store.clear('a:'), store.get('a:1'), store.keys()]);
    assert.deepEqual([found?.value, listed, [...timeouts]], [undefined, [], [10]]);
  });

  it('count a time to live from the call, also if it has waited', async () => {
    let nowMs = 0;
    const options = {
      client: store.client,
      [storeEnvironmentOption]: { ...store.environment, monotonicMs: () => nowMs },
    };
    store = new KeyStore(options, '');
    beforeClear = async () => {
      await nextTurn();
      nowMs += 1_100;
    };
    let sentTtlMs = Number.NaN;
    store.client.store = async (_id, _value, options) => {
      sentTtlMs = Number(options?.ttlMs);
      return metadata;
    };
    await Promise.all([store.clear(), store.put('a', 1, { ttlMs: 60_000 })]);
    assert.equal(sentTtlMs, 59_000);
  });

  it('let calls for other keys pass a clear', async () => {
    beforeClear = () => new Promise(() => {});
    void store.clear('a:');
    await store.put('b:1', 1);
    assert.deepEqual(await store.keys('b:'), ['b:1']);
    beforeClear = async () => {};
    await store.clear('b:');
    assert.equal(values.size, 0);
  });

  it('send one page at a time, which is shorter for large values', async () => {
    const value = 'x'.repeat(1_048_576);
    await store.putMany(keys.map((key) => ({ key, value })));
    assert.equal(pendingMax, 2);
    assert.equal((await readMany(keys, (key) => store.get(key))).length, 600);
    assert.deepEqual(await store.deleteMany([...keys, 'absent']), [...keys.map(() => true), false]);
    assert.equal(pendingMax, 250);
  });

  it('leave the same values as if each call had been awaited, in any order of three', async () => {
    beforeClear = nextTurn;
    const calls = [
      () => store.putMany(entries),
      () => store.deleteMany(keys),
      () => store.clear(),
      () => store.clear('a:59'),
      () => store.put('a:599', 'single'),
      () => store.delete('a:599'),
    ];
    for (const order of calls.flatMap((a) => calls.flatMap((b) => calls.map((c) => [a, b, c])))) {
      values = new Map();
      for (const call of order) await call();
      const expected = values;
      values = new Map();
      await Promise.all(order.map((call) => call()));
      assert.deepEqual(values, expected, order.join());
    }
  });

  it('fail together during an outage, instead of timing out one after the other', async () => {
    let attempts = 0;
    beforeClear = () => Promise.reject(new RequestError({ code: 'OUTCOME_UNKNOWN', requestId: String(++attempts) }));
    const codes = await Promise.all([1, 2, 3].map(() => store.clear().catch(({ code }) => code)));
    assert.deepEqual([codes, attempts], [['OUTCOME_UNKNOWN', 'NOT_READY', 'NOT_READY'], 1]);
    beforeClear = nextTurn;
    await store.clear();
  });

  it('keep a limited number of calls waiting', async () => {
    beforeClear = () => new Promise(() => {});
    void store.clear();
    for (let waiting = 1; waiting < 65_536; waiting += 1) void store.get('a');
    await assert.rejects(store.get('a'), { code: 'OVERLOADED' });
    await assert.rejects(store.clear(), { code: 'OVERLOADED' });
  });
});

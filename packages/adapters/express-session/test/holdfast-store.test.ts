import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { EventEmitter } from 'node:events';
import type { SessionData } from 'express-session';
import { absentClient, untakenOf } from '../../../../test-kit/src/stores/absent-client.ts';
import { storesOf } from '../../../../test-kit/src/stores/stores.ts';
import { useVirtualDate, useVirtualNodes } from '../../../../test-kit/src/stores/virtual-nodes.ts';
import { HoldfastStore, type HoldfastStoreOptions } from '../src/index.ts';
import { code, data, read } from './session-data.ts';

describe('HoldfastStore', () => {
  const nodes = useVirtualNodes();
  useVirtualDate(nodes);
  const open = storesOf(HoldfastStore, nodes);

  it('takes callbacks or returns promises', async () => {
    const { store } = open();
    const called = await new Promise((resolve) => {
      store.set('s', data({ n: 1 }), (setError) => {
        store.get('s', (error, found) => resolve([setError, error, (found as { n?: number } | null)?.n]));
      });
    });
    assert.deepEqual(called, [null, null, 1]);
    await new Promise<void>((resolve) => store.destroy('s', () => resolve()));
    assert.equal(await store.get('s'), null);
    assert.ok(store instanceof EventEmitter);
  });

  it('hides session ids from the cluster with hashIds', async () => {
    const { store, prefix } = open({ hashIds: true, conflict: 'reject' });
    await store.set('s', data({ n: 0 }));
    await store.set('s', Object.assign(await read(store), { n: 1 }));
    await store.touch('s', await read(store));
    const digest = createHash('sha256').update('s').digest('base64url');
    assert.deepEqual(await store.ids(), [digest]);
    assert.equal(await nodes.client.meta(`${prefix}s`), undefined);
    assert.equal(await store.get(digest), null, 'the hash is no session id');
    await store.destroy('s');
    assert.equal(await store.length(), 0);
  });

  it('preserves values that JSON loses with a serializer, and detects a missing serializer', async () => {
    const serializer = {
      stringify: (value: unknown) => JSON.stringify(value instanceof Set ? { set: [...value] } : value),
      parse: (text: string) => {
        const value = JSON.parse(text) as { set?: unknown[] };
        return Array.isArray(value?.set) ? new Set(value.set) : value;
      },
    };
    const { store, prefix } = open({ serializer });
    await store.set('s', data({ roles: new Set(['admin']) }));
    assert.deepEqual(((await read(store)) as SessionData & { roles?: unknown }).roles, new Set(['admin']));
    await nodes.client.store(`${prefix}t`, { n: 1 });
    await assert.rejects(store.get('t'), code('VALIDATION'));
    await nodes.client.store(`${prefix}u`, 'text');
    await assert.rejects(new HoldfastStore({ ...nodes.options, prefix }).get('u'), code('VALIDATION'));
  });

  it('refuses invalid options', () => {
    const attempts = [
      { conflict: 'maybe' },
      { timeoutMs: 0 },
      { ttl: 0 },
      { disableTouch: 1 },
      { touchAfterMs: -1 },
      { lifetimeMs: 0 },
      { lifetimeMs: 1.5 },
      { prefix: 'x'.repeat(600) },
    ];
    for (const options of attempts) {
      assert.throws(
        () => new HoldfastStore({ ...nodes.options, ...options } as HoldfastStoreOptions),
        code('VALIDATION'),
      );
    }
    const wrong = { ...nodes.options, onUnavailable: 'hope' } as unknown as HoldfastStoreOptions;
    assert.throws(() => new HoldfastStore(wrong), code('VALIDATION'));
  });

  it('refuses what JSON refuses', async () => {
    const { store } = open();
    await assert.rejects(store.set('s', data({ big: 1n })), code('VALIDATION'));
  });

  it('does not clear other Redis databases when its prefix is empty', async () => {
    const store = new HoldfastStore({ ...nodes.options, prefix: '' });
    await Promise.all([store.set('s', data()), nodes.client.store('\u00101:key', 1)]);
    await store.clear();
    assert.equal(await store.get('s'), null);
    assert.equal((await nodes.client.take('\u00101:key'))?.data, 1);
  });

  it('does not crash on a destroy without a callback during an outage, like MemoryStore', async () => {
    const store = new HoldfastStore({ client: absentClient, user: () => undefined });
    const { untaken, codes } = await untakenOf([
      () => store.destroy('s'),
      () => store.set('s', data()),
      () => store.touch('s', data()),
      () => store.get('s'),
      () => store.clear(),
      () => store.length(),
      () => store.all(),
      () => store.ids(),
      () => store.destroyByUser('1'),
    ]);
    store.close();
    assert.deepEqual(untaken, []);
    assert.deepEqual(codes, Array(9).fill('NO_QUORUM'));
  });

  it('finds no session for a cookie that is longer than any id, and keeps one that has such an id', async () => {
    const { store } = open();
    for (const id of ['x'.repeat(600), 'ü'.repeat(300), '\ud83c', '']) {
      assert.equal(await store.get(id), null);
      await store.destroy(id);
      await store.set(id, data({ n: id.length }));
      assert.equal(((await store.get(id)) as SessionData & { n?: number })?.n, id.length);
      await store.destroy(id);
      assert.equal(await store.get(id), null);
    }
  });

  it('lists the other sessions when one cannot be read', async () => {
    const { store, prefix } = open();
    await store.set('s', data({ n: 1 }));
    await nodes.client.store(`${prefix}t`, 'text');
    assert.deepEqual(
      (await store.all()).map(({ id }) => id),
      ['s'],
    );
  });
});

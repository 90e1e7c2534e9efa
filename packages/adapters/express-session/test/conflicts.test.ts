import assert from 'node:assert/strict';
import type { SessionData } from 'express-session';
import { storesOf } from '../../../../test-kit/src/stores/stores.ts';
import { useVirtualNodes } from '../../../../test-kit/src/stores/virtual-nodes.ts';
import { HoldfastStore } from '../src/index.ts';
import { code, dataAt, read } from './session-data.ts';

describe('concurrent saves of one session', () => {
  const nodes = useVirtualNodes();
  const data = dataAt(nodes.nowMs);
  const open = storesOf(HoldfastStore, nodes);

  it('refuses, or overwrites, what another request changed too', async () => {
    const twice = async (conflict: 'merge' | 'last-write' | 'reject') => {
      const { store } = open({ conflict });
      const merged: string[] = [];
      store.on('merged', (id: string) => merged.push(id));
      await store.set('s', data({ x: 0, y: 0 }));
      const [one, two] = [await read(store), await read(store)];
      await store.set('s', Object.assign(one, { x: 1, y: 1 }));
      const refusal = await store.set('s', Object.assign(two, { x: 2 })).catch((error: unknown) => error);
      const { x, y } = (await read(store)) as SessionData & { x?: number; y?: number };
      return { x, y, merged, isRefused: code('CONFLICT')(refusal) };
    };
    assert.deepEqual(await twice('merge'), { x: 2, y: 1, merged: ['s'], isRefused: false });
    assert.deepEqual(await twice('last-write'), { x: 2, y: 0, merged: ['s'], isRefused: false });
    assert.deepEqual(await twice('reject'), { x: 1, y: 1, merged: [], isRefused: true });
  });

  it('lets a request save twice, also before the first save is done', async () => {
    for (const conflict of ['merge', 'reject'] as const) {
      const { store } = open({ conflict });
      const merged: string[] = [];
      store.on('merged', (id: string) => merged.push(id));
      await store.set('s', data({ n: 0 }));
      const mine = await read(store);
      const first = store.set('s', Object.assign(mine, { n: 1 }));
      const second = store.set('s', Object.assign(mine, { n: 2 }));
      await Promise.all([first, second]);
      await store.set('s', Object.assign(mine, { n: 3 }));
      assert.equal(((await read(store)) as SessionData & { n?: number }).n, 3, conflict);
      assert.deepEqual(merged, [], conflict);
    }
  });

  it('saves a new session once, though it is saved twice before the first save is done', async () => {
    const { store, metadata } = open();
    const mine = data({ n: 1 });
    const first = store.set('s', mine);
    const second = store.set('s', Object.assign(mine, { n: 2 }));
    await store.destroy('s');
    await Promise.all([first, second]);
    assert.equal(await metadata(), undefined, 'destroyed between the two');
  });

  it('refuses at the second save of a request what another one changed before the first', async () => {
    const { store } = open({ conflict: 'reject' });
    await store.set('s', data({ x: 'A', y: 1 }));
    const [mine, other] = [await read(store), await read(store)];
    await store.set('s', Object.assign(other, { x: 'B' }));
    await store.set('s', Object.assign(mine, { y: 2 }));
    await assert.rejects(store.set('s', Object.assign(mine, { x: 'C' })), code('CONFLICT'));
    const { x, y } = (await read(store)) as SessionData & { x?: string; y?: number };
    assert.deepEqual([x, y], ['B', 2]);
  });

  it('tracks its own touches, so that the next save does not conflict with them and sends the other changes', async () => {
    const { store } = open({ conflict: 'reject' });
    await store.set('s', data({ n: 1 }));
    const mine = await read(store);
    const { cookie } = mine;
    await store.touch('s', Object.assign(mine, { cookie: data({}, 600_000).cookie }));
    await store.set('s', Object.assign(mine, { cookie: data({}, 900_000).cookie }));
    assert.equal((await read(store)).cookie.originalMaxAge, 900_000);
    await store.touch('s', Object.assign(mine, { cookie: data({}, 600_000).cookie }));
    await store.set('s', Object.assign(mine, { cookie }));
    assert.equal((await read(store)).cookie.originalMaxAge, 60_000);
  });

  it('does not fail a save for a listener that throws', async () => {
    const { store } = open();
    const failure = new Error('of the listener');
    store.on('merged', () => {
      throw failure;
    });
    await store.set('s', data({ n: 1 }));
    const [one, two] = [await read(store), await read(store)];
    await store.set('s', Object.assign(one, { n: 2 }));
    // Mocha's own would fail the test.
    const listeners = process.listeners('uncaughtException');
    process.removeAllListeners('uncaughtException');
    const thrown = new Promise((resolve) => process.once('uncaughtException', resolve));
    try {
      await store.set('s', Object.assign(two, { n: 3 }));
      assert.equal(await thrown, failure);
    } finally {
      for (const listener of listeners) process.on('uncaughtException', listener);
    }
    assert.equal(((await read(store)) as SessionData & { n?: number }).n, 3);
  });

  it('saves what the first of two saves failed to', async () => {
    const { store } = open();
    await store.set('s', data({ n: 0 }));
    const mine = await read(store);
    const failing = store.set('s', Object.assign(mine, { n: 1, big: 'x'.repeat(8_400_000) }));
    const second = store.set('s', Object.assign(mine, { big: undefined }));
    await assert.rejects(failing, code('TOO_LARGE'));
    await second;
    assert.equal(((await read(store)) as SessionData & { n?: number }).n, 1);
  });

  it('does not take the moving expiry of a cookie for a change', async () => {
    const { store } = open({ conflict: 'reject' });
    await store.set('s', data({ x: 0, y: 0 }));
    const [one, two] = [await read(store), await read(store)];
    await store.set('s', Object.assign(one, { x: 1, cookie: data({}, 60_000).cookie }));
    await nodes.sleep(2);
    await store.set('s', Object.assign(two, { y: 1, cookie: data({}, 59_999).cookie }));
    const { x, y } = (await read(store)) as SessionData & { x?: number; y?: number };
    assert.deepEqual([x, y], [1, 1]);
  });

  it('reports a save that was dropped', async () => {
    const { store } = open();
    const dropped: string[] = [];
    store.on('dropped', (id: string) => dropped.push(id));
    await store.set('s', data({ x: 0 }));
    const running = await read(store);
    await store.destroy('s');
    await store.set('s', Object.assign(running, { x: 1 }));
    assert.deepEqual(dropped, ['s']);
  });
});

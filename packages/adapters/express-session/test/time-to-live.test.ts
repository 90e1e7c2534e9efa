import assert from 'node:assert/strict';
import type { SessionData } from 'express-session';
import { clientOfSlowCluster } from '../../../../test-kit/src/stores/slow-clock.ts';
import { storesOf } from '../../../../test-kit/src/stores/stores.ts';
import { useVirtualNodes } from '../../../../test-kit/src/stores/virtual-nodes.ts';
import { HoldfastStore, type HoldfastStoreOptions } from '../src/index.ts';
import { dataAt, read } from './session-data.ts';

describe('the time to live of sessions in Express', () => {
  const nodes = useVirtualNodes();
  const data = dataAt(nodes.nowMs);
  const open = storesOf(HoldfastStore, nodes);

  it('takes the time to live from the cookie, the option, or a function', async () => {
    const ttlOf = async (options: Partial<HoldfastStoreOptions>, maxAge?: number) => {
      const { store, metadata } = open(options);
      await store.set('s', maxAge === undefined ? data({}, undefined) : data({}, maxAge));
      const { ttlMs = undefined } = (await metadata()) ?? {};
      return ttlMs;
    };
    const none = { cookie: { originalMaxAge: null } };
    const stored = await (async () => {
      const { store, metadata } = open();
      await store.set('s', none as SessionData);
      return (await metadata())?.ttlMs;
    })();
    assert.equal(stored, 86_400_000);
    const fromCookie = (await ttlOf({}, 30_000)) ?? 0;
    assert.ok(fromCookie > 29_000 && fromCookie <= 30_000, String(fromCookie));
    assert.equal(await ttlOf({ ttl: () => 7.5 }, 30_000), 7_500);
    assert.equal(await ttlOf({ disableTTL: true }, 30_000), null);
  });

  it('writes for a touch only if it has an effect', async () => {
    const { store, metadata } = open();
    await store.set('s', data({ n: 1 }, 200_000));
    const first = await metadata();
    await store.touch('s', Object.assign(await read(store), { cookie: data({}, 200_000).cookie }));
    assert.equal((await metadata())?.expiresAt, first?.expiresAt);
    await nodes.sleep(2_100);
    const later = data({ n: 1 }, 200_000);
    await store.touch('s', Object.assign(await read(store), { cookie: later.cookie }));
    const touched = await metadata();
    assert.equal(touched?.revision, first?.revision);
    assert.ok(Number(touched?.expiresAt) >= Number(first?.expiresAt) + 2_000);
  });

  it('keeps a session in use, however large touchAfterMs is', async () => {
    const { store, metadata } = open({ touchAfterMs: 86_400_000 });
    await store.set('s', data({}, 4_400));
    const first = await metadata();
    await nodes.sleep(2_400);
    await store.touch('s', Object.assign(await read(store), { cookie: data({}, 4_400).cookie }));
    assert.ok(Number((await metadata())?.expiresAt) >= Number(first?.expiresAt) + 2_200);
  });

  it('leaves the time to live alone with disableTouch', async () => {
    const { store, metadata } = open({ disableTouch: true, touchAfterMs: 0 });
    await store.set('s', data({}, 60_000));
    const first = await metadata();
    await nodes.sleep(5);
    await store.touch('s', await read(store));
    assert.equal((await metadata())?.expiresAt, first?.expiresAt);
  });

  it('ends a session lifetimeMs after it was made, however much it is used', async () => {
    const { store, metadata } = open({ lifetimeMs: 3_000, touchAfterMs: 0 });
    await store.set('s', data({ n: 0 }));
    const end = Number((await metadata())?.createdAt) + 3_000;
    for (let n = 1; n <= 3; n++) {
      const used = Object.assign(await read(store), { cookie: data().cookie });
      await store.touch('s', used);
      await store.set('s', Object.assign(used, { n }));
      assert.equal((await metadata())?.expiresAt, end);
    }
    await nodes.sleep(Math.max(0, end - nodes.nowMs()) + 50);
    assert.equal(await store.get('s'), null);
  });

  it('gives an existing session its lifetime at the next save or touch', async () => {
    for (const use of ['set', 'touch'] as const) {
      const { store, prefix, metadata } = open();
      const limited = new HoldfastStore({ ...nodes.options, prefix, lifetimeMs: 30_000 });
      await store.set('s', data({ n: 0 }));
      await limited[use]('s', Object.assign(await read(limited), { cookie: data().cookie }));
      const { createdAt, expiresAt, lifetimeMs } = (await metadata()) ?? assert.fail('no session');
      assert.deepEqual([lifetimeMs, expiresAt], [30_000, createdAt + 30_000], use);
      limited.close();
    }
  });

  it('keeps the time to live that another request gave a session when it is touched', async () => {
    const { store, metadata } = open({ touchAfterMs: 0 });
    await store.set('s', data({ n: 0 }, 60_000));
    const [slow, login] = [await read(store), await read(store)];
    await store.set('s', Object.assign(login, { cookie: data({}, 600_000).cookie }));
    await store.touch('s', Object.assign(slow, { cookie: data({}, 60_000).cookie }));
    assert.ok(Number((await metadata())?.ttlMs) > 590_000);
  });

  it('keeps a session whose time to live is shorter than the clock of the application is ahead', async () => {
    const client = clientOfSlowCluster(nodes.client, 2_400_000);
    const store = new HoldfastStore({ ...nodes.options, client, prefix: 'ahead:' });
    await store.set('s', data({ n: 1 }, 60_000));
    const found = await read(store);
    const leftMs = new Date(found.cookie.expires ?? Number.NaN).getTime() - nodes.nowMs();
    assert.ok(leftMs > 50_000 && leftMs <= 60_000, `${leftMs} ms`);
    await store.set('s', Object.assign(found, { n: 2 }));
    assert.equal((await read(store)).cookie.originalMaxAge, 60_000);
    const [listed] = await store.all();
    const listedMs = new Date(listed?.cookie.expires ?? Number.NaN).getTime() - nodes.nowMs();
    // A list uses the client's estimate of the cluster's time, which lags by the delay of a reply.
    assert.ok(listedMs > 50_000 && listedMs < 70_000, `${listedMs} ms in the list`);
  });

  it('reports the later expiry of a touched session, although the touch was too small to be sent', async () => {
    const { store, metadata } = open();
    await store.set('s', data({ n: 1 }, 3_600_000));
    const before = await read(store);
    const { expiresAt } = (await metadata()) ?? assert.fail('no session');
    await nodes.sleep(100);
    await store.touch('s', Object.assign(await read(store), { cookie: data({}, 3_600_000).cookie }));
    const movedMs =
      Number(new Date(String((await read(store)).cookie.expires))) - Number(new Date(String(before.cookie.expires)));
    assert.ok(movedMs >= 90, `${movedMs} ms`);
    assert.equal((await metadata())?.expiresAt, expiresAt);
  });
});

/** Requests to a Koa application over three nodes. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import Koa from 'koa';
import { type CreateSessionOptions, createSession } from 'koa-session';
import { useLocalCluster } from '../../../../test-kit/src/local-cluster.ts';
import {
  absentClient,
  clientUntilLost,
  untakenDuring,
  untakenOf,
} from '../../../../test-kit/src/stores/absent-client.ts';
import { Browser } from '../../../../test-kit/src/stores/browser.ts';
import { changeAtOnce, changeDuringLogout, HeldRequests } from '../../../../test-kit/src/stores/races.ts';
import { useServers } from '../../../../test-kit/src/stores/servers.ts';
import { clientOfSlowCluster } from '../../../../test-kit/src/stores/slow-clock.ts';
import { storesOf } from '../../../../test-kit/src/stores/stores.ts';
import { HoldfastStore } from '../src/index.ts';

describe('a Koa application', () => {
  const nodes = useLocalCluster();
  const open = storesOf(HoldfastStore, nodes);
  const listen = useServers();

  /** Requests to `/slow/…` are held. */
  async function serve(store: HoldfastStore, options: Partial<CreateSessionOptions> = {}) {
    const requests = new HeldRequests();
    const app = new Koa();
    app.keys = ['a secret'];
    app.use(createSession({ store, maxAge: 60_000, ...options }, app));
    app.use(async (context) => {
      const { path } = context;
      const { session } = context as unknown as { session: Record<string, unknown> | null };
      context.body = {};
      if (path === '/logout') Object.assign(context, { session: null });
      if (path.startsWith('/login/') && session) session.user = path.slice(7);
      if (path.startsWith('/slow/') && session) {
        await requests.hold(path.slice(6));
        session[path.slice(6)] = 1;
        if (path === '/slow/renew') await (session.regenerate as () => Promise<void>)();
      }
      if (path === '/') context.body = JSON.parse(JSON.stringify(session ?? {}));
    });
    return { browser: new Browser(await listen(createServer(app.callback()))), requests };
  }

  it('keeps the changes of concurrent requests', async () => {
    const { browser, requests } = await serve(open().store);
    await browser.get('/login/ada');
    await changeAtOnce(browser, requests);
    assert.deepEqual((await browser.get('/')).body, { user: 'ada', a: 1, b: 1 });
  });

  it('keeps a logout, whatever a request in flight saves', async () => {
    const { browser, requests } = await serve(open().store);
    await browser.get('/login/bob');
    await changeDuringLogout(browser, requests);
    assert.deepEqual((await browser.get('/')).body, {});
  });

  it('does not move a login to a new ID after its deletion', async () => {
    const { store } = open({ user: ({ user }) => user as string | undefined });
    const { browser, requests } = await serve(store);
    await browser.get('/login/ada');
    const slow = browser.get('/slow/renew');
    const release = await requests.held('renew');
    await store.destroyByUser('ada');
    release();
    await slow;
    assert.deepEqual([(await browser.get('/')).body, await store.devices('ada')], [{}, []]);
  });

  it('gives browser sessions the TTL in the options', async () => {
    const { store, metadata } = open({ ttlMs: 9_000 });
    const { browser } = await serve(store, { maxAge: 'session' });
    await browser.get('/login/ada');
    assert.equal((await metadata())?.ttlMs, 9_000);
    assert.deepEqual((await browser.get('/')).body, { user: 'ada' });
  });

  it("lists a user's devices, and ends one", async () => {
    const { store } = open({ user: ({ user }) => user as string | undefined });
    const apps = await Promise.all([serve(store), serve(store)]);
    for (const { browser } of apps) await browser.get('/login/ada');
    const listed = await store.devices('ada');
    const id = listed[0]?.id ?? '';
    const ended = [await store.destroyDevice('bob', id), await store.destroyDevice('ada', id)];
    assert.deepEqual(
      [listed.map(({ fields }) => fields.user), ended],
      [
        ['ada', 'ada'],
        [false, true],
      ],
    );
    const pages = await Promise.all(apps.map(({ browser }) => browser.get('/')));
    assert.equal(pages.filter(({ body }) => JSON.stringify(body).includes('ada')).length, 1);
  });

  it('logs a user out everywhere', async () => {
    const { store } = open({ user: ({ user }) => user as string | undefined });
    const devices = await Promise.all([serve(store), serve(store)]);
    await Promise.all(devices.map(({ browser }) => browser.get('/login/ada')));
    assert.equal(await store.destroyByUser('ada'), 2);
    assert.deepEqual((await devices[0]?.browser.get('/'))?.body, {});
  });

  describe('with clock skew and outages', () => {
    it('keeps a session when the clock of the application is ahead of the cluster’s, or behind', async () => {
      for (const aheadMs of [2_400_000, -2_400_000]) {
        const client = clientOfSlowCluster(nodes.client, aheadMs);
        const { browser } = await serve(new HoldfastStore({ client, prefix: `${aheadMs}:` }));
        await browser.get('/login/ada');
        assert.deepEqual((await browser.get('/')).body, { user: 'ada' });
      }
    });

    it('does not crash if a session is saved without await during an outage', async () => {
      const { client, lose } = clientUntilLost(nodes.client);
      const store = new HoldfastStore({ client, prefix: 'careless:' });
      const app = new Koa();
      app.keys = ['a secret'];
      app.silent = true;
      app.use(createSession({ store }, app));
      app.use(async (context) => {
        const { session } = context as unknown as { session: { n: number; save(): Promise<void> } };
        session.n = Math.random();
        context.body = {};
        if (context.path !== '/save') return;
        lose();
        void session.save();
        await sleep(20);
      });
      const origin = await listen(createServer(app.callback()));
      await fetch(origin);
      assert.deepEqual(await untakenDuring(() => fetch(`${origin}/save`)), []);
      store.close();
    });

    for (const loader of ['import', 'require']) {
      it(`does not crash at its very first save, with koa-session loaded by ${loader}`, async () => {
        const program = join(import.meta.dirname, 'first-save.ts');
        const { stdout } = await promisify(execFile)(process.execPath, [...process.execArgv, program, loader]);
        assert.equal(stdout, 'served');
      });
    }

    it('does not suppress the failures of other stores in the process', async () => {
      const { browser } = await serve(open().store);
      await browser.get('/login/ada');
      const failure = new Error('the other store is away');
      const fail = () => Promise.reject(failure);
      const app = new Koa();
      app.keys = ['a secret'];
      app.use(createSession({ store: { get: fail, set: fail, destroy: fail }, autoCommit: false }, app));
      app.use(async (context) => {
        void (context as unknown as { session: { save(): Promise<void> } }).session.save();
        await sleep(20);
        context.body = {};
      });
      const origin = await listen(createServer(app.callback()));
      assert.deepEqual(await untakenDuring(() => fetch(origin)), [failure]);
    });

    it('does not crash when an unawaited call fails', async () => {
      const store = new HoldfastStore({ client: absentClient, user: () => undefined });
      const calls = [() => store.destroy('s'), () => store.set('s', {}), () => store.get('s')];
      const { untaken, codes } = await untakenOf([...calls, () => store.destroyByUser('ada')]);
      store.close();
      assert.deepEqual([untaken, codes], [[], Array(4).fill('NO_QUORUM')]);
    });
  });
});

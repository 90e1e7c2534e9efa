/** Requests to a Fastify application over three nodes. */
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { mock } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import fastifyCookie from '@fastify/cookie';
import { fastifySession, MemoryStore, type SessionStore } from '@fastify/session';
import { Client } from '@holdfast/client';
import { RequestError, type TxnAnswer } from '@holdfast/protocol';
import { fastify } from 'fastify';
import { useLocalCluster } from '../../../../test-kit/src/local-cluster.ts';
import {
  absentClient,
  clientUntilLost,
  untakenDuring,
  untakenOf,
} from '../../../../test-kit/src/stores/absent-client.ts';
import { Browser } from '../../../../test-kit/src/stores/browser.ts';
import { afterRaces, HeldRequests } from '../../../../test-kit/src/stores/races.ts';
import { useServers } from '../../../../test-kit/src/stores/servers.ts';
import { clientOfSlowCluster } from '../../../../test-kit/src/stores/slow-clock.ts';
import { storesOf } from '../../../../test-kit/src/stores/stores.ts';
import { HoldfastStore } from '../src/index.ts';

declare module 'fastify' {
  interface Session {
    user?: string;
    a?: number;
    b?: number;
  }
}

describe('a Fastify application', () => {
  const nodes = useLocalCluster();
  const open = storesOf(HoldfastStore, nodes);
  const listen = useServers();

  /** Requests to `/slow/…` are held. */
  async function serve(store: SessionStore, maxAge: number | null = 60_000) {
    const requests = new HeldRequests();
    const app = fastify();
    await app.register(fastifyCookie);
    await app.register(fastifySession, {
      store,
      secret: 'a secret with the length of thirty-two characters',
      saveUninitialized: false,
      cookie: { secure: false, ...(maxAge !== null && { maxAge }) },
    });
    app.get<{ Params: { user: string } }>('/login/:user', async (request) => {
      await request.session.regenerate();
      request.session.user = request.params.user;
      return {};
    });
    app.get('/logout', async (request) => {
      await request.session.destroy();
      return {};
    });
    app.get<{ Params: { field: 'a' | 'b' } }>('/slow/:field', async (request) => {
      await requests.hold(request.params.field);
      request.session[request.params.field] = 1;
      return {};
    });
    app.get<{ Params: { field: 'a' | 'b' } }>('/set/:field', (request) => {
      request.session[request.params.field] = 1;
      return {};
    });
    app.get('/', ({ session: { user, a, b } }) => ({ user, a, b }));
    await app.ready();
    return { browser: new Browser(await listen(app.server)), requests };
  }

  it('keeps the changes of concurrent requests, and keeps a logout, where MemoryStore loses a change', async () => {
    assert.deepEqual(await afterRaces(() => serve(new MemoryStore())), {
      changed: { user: 'ada', b: 1 },
      afterLogout: {},
    });
    const { store } = open();
    assert.deepEqual(await afterRaces(() => serve(store)), {
      changed: { user: 'ada', a: 1, b: 1 },
      afterLogout: {},
    });
  });

  for (const options of [{}, { format: 'json' }, { conflict: 'last-write' }, { hashIds: true }] as const) {
    it(`drops the save of a request from before a new login, with ${JSON.stringify(options)}`, async () => {
      const userLimit = { sessions: 1, whenFull: 'reject' } as const;
      const { store } = open({
        ...options,
        user: ({ user }) => user as string | undefined,
        userLimit,
        timeoutMs: 20_000,
      });
      const { browser } = await serve(store);
      for (const user of ['ada', 'ada', 'bob']) assert.equal((await browser.get(`/login/${user}`)).status, 200);
      assert.deepEqual((await browser.get('/')).body, { user: 'bob' });

      const sessionOf = (generation: string) =>
        ({ cookie: { originalMaxAge: null }, user: generation, __fastifySessionMetadata: { generation } }) as never;
      await store.set('s', { cookie: { originalMaxAge: null }, b: 1 } as never);
      const late = (await store.get('s')) ?? assert.fail('no session');
      await sleep(2);
      const logins = await Promise.allSettled(['x', 'y'].map((next) => store.compareAndSet('s', 's', sessionOf(next))));
      assert.deepEqual(logins.map(({ status }) => status).sort(), ['fulfilled', 'rejected']);
      const winner = logins[0]?.status === 'fulfilled' ? 'x' : 'y';
      await assert.rejects(store.compareAndSet('s', 's', Object.assign(late, { a: 1 })), { code: 'ENOENT' });
      const { user, a, b } = (await store.get('s')) ?? assert.fail('no session');
      assert.deepEqual([user, a, b], [winner, undefined, undefined]);

      assert.equal(await store.destroyByUser(winner), 1);
      await assert.rejects(store.compareAndSet('s', winner, sessionOf('z')), { code: 'ENOENT' });
      assert.equal(await store.get('s'), null);
    });
  }

  for (const options of [{}, { format: 'json' }, { conflict: 'last-write' }] as const) {
    it(`hides the session's ID from the cluster with hashIds and ${JSON.stringify(options)}`, async () => {
      const { store, prefix } = open({ ...options, hashIds: true, timeoutMs: 20_000 });
      const set = mock.method(store, 'set');
      const { browser } = await serve(store);
      for (const [path, expected] of [
        ['/set/a', { a: 1 }],
        ['/set/b', { a: 1, b: 1 }],
        ['/login/ada', { user: 'ada' }],
      ] as const) {
        assert.equal((await browser.get(path)).status, 200);
        assert.deepEqual((await browser.get('/')).body, expected);
        const id = set.mock.calls[0]?.arguments[0] ?? assert.fail('no session was created');
        const stored: unknown[] = [];
        for await (const session of nodes.client.loadAll({ prefix })) stored.push(session);
        assert.equal(stored.length, 1);
        assert.ok(!JSON.stringify(stored).includes(id), `the ID is stored after ${path}`);
      }
    });
  }

  /** Logs in twice. The second login regenerates the stored session, with transactions that pass through `around`. */
  async function logInAgain(around: (send: () => Promise<TxnAnswer>, id: string) => Promise<TxnAnswer>, options = {}) {
    await using client = new Client({ nodes: nodes.cluster.addresses });
    client.txn = (transaction, each) =>
      around(() => nodes.client.txn(transaction, each), String(transaction.guards?.[0]?.id));
    const { browser } = await serve(new HoldfastStore({ client, prefix: 'again:', timeoutMs: 20_000, ...options }));
    for (const user of ['ada', 'bob']) assert.equal((await browser.get(`/login/${user}`)).status, 200);
    assert.deepEqual((await browser.get('/')).body, { user: 'bob' });
  }

  it('regenerates a session that another request keeps saving', async () => {
    let saves = 0;
    for (const options of [{}, { serializer: JSON }])
      await logInAgain((send, id) => nodes.client.patch(id, { set: { a: String(++saves) } }).then(send), options);
  });

  it('regenerates a session of the first generation that another request keeps saving, with hashIds', async () => {
    await using client = new Client({ nodes: nodes.cluster.addresses });
    let saves = 0;
    client.txn = async (transaction, each) => {
      await nodes.client.patch(String(transaction.guards?.[0]?.id), { set: { b: ++saves } });
      return nodes.client.txn(transaction, each);
    };
    const { browser } = await serve(new HoldfastStore({ client, prefix: 'first:', hashIds: true, timeoutMs: 20_000 }));
    for (const path of ['/set/a', '/login/ada']) assert.equal((await browser.get(path)).status, 200);
    assert.equal(saves, 1);
  });

  it('completes a login whose result the cluster has dropped', async () => {
    const dropped = new RequestError({ code: 'RESULT_DROPPED', problem: 'applied' });
    for (const options of [{}, { format: 'json' }])
      await logInAgain((send) => send().then(() => Promise.reject(dropped)), options);
  });

  it('keeps sessions whose cookies have no expiry for the TTL in the options', async () => {
    const { store, metadata } = open({ ttl: 7 });
    const { browser } = await serve(store, null);
    await browser.get('/login/ada');
    assert.equal((await metadata())?.ttlMs, 7_000);
  });

  it('ends sessions at the end of their lifetime', async () => {
    const { store, metadata } = open({ lifetimeMs: 5_000 });
    const { browser } = await serve(store, null);
    await browser.get('/login/ada');
    const { createdAt, expiresAt } = (await metadata()) ?? assert.fail('no session');
    assert.equal(expiresAt, createdAt + 5_000);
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

  it('logs a user out everywhere, and reports conflicts', async () => {
    const { store } = open({ user: ({ user }) => user as string | undefined, conflict: 'reject' });
    const devices = await Promise.all([serve(store), serve(store)]);
    await Promise.all(devices.map(({ browser }) => browser.get('/login/ada')));
    assert.equal(await store.destroyByUser('ada'), 2);
    assert.deepEqual((await devices[0]?.browser.get('/'))?.body, {});

    const cookie = { originalMaxAge: null };
    await store.set('s', { cookie, a: 0 } as never);
    const [one, two] = [await store.get('s'), await store.get('s')];
    assert.ok(one !== null && two !== null);
    await store.set('s', Object.assign(one, { a: 1 }));
    await store.set('s', Object.assign(one, { a: 2 }));
    const isConflict = (error: unknown) => error instanceof RequestError && error.code === 'CONFLICT';
    await assert.rejects(store.set('s', Object.assign(two, { a: 3 })), isConflict);
  });

  describe('with clock skew and outages', () => {
    it('keeps an active user logged in with disableTTL or a ttl function', async () => {
      for (const options of [{ disableTTL: true }, { ttl: () => 3_600 }]) {
        const { browser } = await serve(open(options).store, 400);
        mock.timers.enable({ apis: ['Date'], now: Date.now() });
        using _restore = { [Symbol.dispose]: () => mock.timers.reset() };
        await browser.get('/login/ada');
        for (let at = 0; at < 6; at += 1) {
          mock.timers.tick(100);
          assert.deepEqual((await browser.get('/')).body, { user: 'ada' }, JSON.stringify(options));
        }
      }
    });

    it('keeps a session when the clock of the application is ahead of the cluster’s, or behind', async () => {
      for (const aheadMs of [2_400_000, -2_400_000]) {
        const client = clientOfSlowCluster(nodes.client, aheadMs);
        const { browser } = await serve(new HoldfastStore({ client, prefix: `${aheadMs}:` }));
        await browser.get('/login/ada');
        assert.deepEqual((await browser.get('/')).body, { user: 'ada' });
      }
    });

    it('does not crash if a session is destroyed without await during an outage', async () => {
      const { client, lose } = clientUntilLost(nodes.client);
      const app = fastify();
      await app.register(fastifyCookie);
      const store = new HoldfastStore({ client, prefix: 'careless:' });
      await app.register(fastifySession, { store, secret: 'a'.repeat(32), cookie: { secure: false } });
      app.get('/', async () => ({}));
      app.get('/logout', async (request) => {
        lose();
        void request.session.destroy();
        await sleep(20);
        return {};
      });
      await app.ready();
      const browser = new Browser(await listen(app.server));
      await browser.get('/');
      assert.deepEqual(await untakenDuring(() => browser.get('/logout')), []);
      store.close();
    });

    /** What nobody takes of the first request of a process, which destroys its session without `await`. */
    async function untakenOfFirstRequest(plugin: typeof fastifySession, store: SessionStore) {
      const app = fastify();
      await app.register(fastifyCookie);
      await app.register(plugin, { store, secret: 'a'.repeat(32), cookie: { secure: false } });
      app.get('/', async (request) => {
        void request.session.destroy();
        await sleep(20);
        return {};
      });
      return untakenDuring(() => app.inject('/'));
    }

    it('does not crash if its first request destroys a session without await during an outage', async () => {
      const plugin = unusedPlugin();
      const store = new HoldfastStore({ client: absentClient });
      assert.deepEqual(await untakenOfFirstRequest(plugin, store), []);
      store.close();
    });

    it('does not suppress the failures of other stores in the process', async () => {
      const failure = new Error('the other store is away');
      const fail = (...args: unknown[]) => (args.at(-1) as (error: Error) => void)(failure);
      const store = new HoldfastStore({ client: absentClient });
      assert.deepEqual(
        await untakenOfFirstRequest(fastifySession, { get: fail, set: fail, compareAndSet: fail, destroy: fail }),
        [failure],
      );
      store.close();
    });

    it('does not crash when an unawaited call fails', async () => {
      const store = new HoldfastStore({ client: absentClient, user: () => undefined });
      const session = { cookie: { originalMaxAge: null } } as never;
      const calls = [() => store.destroy('s'), () => store.set('s', session), () => store.get('s')];
      const { untaken, codes } = await untakenOf([...calls, () => store.destroyByUser('ada')]);
      store.close();
      assert.deepEqual([untaken, codes], [[], Array(4).fill('NO_QUORUM')]);
    });
  });
});

/** @fastify/session as a process has it that just started: no store has seen its sessions. */
function unusedPlugin(): typeof fastifySession {
  const require = createRequire(import.meta.url);
  for (const path of Object.keys(require.cache)) if (path.includes('@fastify/session/')) delete require.cache[path];
  return require('@fastify/session');
}

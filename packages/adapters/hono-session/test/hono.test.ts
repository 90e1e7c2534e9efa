/** Requests to a Hono application over three nodes. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { type SessionEnv, useSession } from '@hono/session';
import { Hono } from 'hono';
import { useLocalCluster } from '../../../../test-kit/src/local-cluster.ts';
import { absentClient, untakenOf } from '../../../../test-kit/src/stores/absent-client.ts';
import { Browser } from '../../../../test-kit/src/stores/browser.ts';
import { changeAtOnce, changeDuringLogout, HeldRequests } from '../../../../test-kit/src/stores/races.ts';
import { storesOf } from '../../../../test-kit/src/stores/stores.ts';
import { HoldfastSessions } from '../src/index.ts';

describe('a Hono application', () => {
  const nodes = useLocalCluster();
  const open = storesOf(HoldfastSessions, nodes);

  /** Requests to `/slow/…` are held. */
  function serve(sessions: HoldfastSessions) {
    const requests = new HeldRequests();
    const app = new Hono<SessionEnv>();
    app.use(sessions.middleware());
    app.use(useSession({ secret: 'a'.repeat(32), duration: { absolute: 3_600 } }));
    app.get('/login/:user', async (context) => {
      await context.var.session.update({ user: context.req.param('user') });
      return context.json({});
    });
    app.get('/logout', async (context) => {
      await context.var.session.get();
      context.var.session.delete();
      return context.json({});
    });
    app.get('/slow/:field', async (context) => {
      const field = context.req.param('field');
      await context.var.session.get();
      await requests.hold(field);
      await context.var.session.update((before) => ({ ...before, [field]: 1 }));
      return context.json({});
    });
    app.get('/', async (context) => context.json(await context.var.session.get()));
    app.onError((error, context) => context.json({ error: (error as { code?: string }).code ?? String(error) }, 503));
    return { browser: new Browser((path, init) => app.request(path, init)), requests };
  }

  it('keeps the changes of concurrent requests', async () => {
    const { browser, requests } = serve(open().store);
    await browser.get('/login/ada');
    await changeAtOnce(browser, requests);
    assert.deepEqual((await browser.get('/')).body, { user: 'ada', a: 1, b: 1 });
  });

  it('keeps a logout, whatever a request in flight saves', async () => {
    const { browser, requests } = serve(open().store);
    await browser.get('/login/bob');
    await changeDuringLogout(browser, requests);
    assert.deepEqual((await browser.get('/')).body, null);
  });

  it('has saved a session before it answers, and fails when it cannot', async () => {
    const { store: sessions, metadata } = open();
    await serve(sessions).browser.get('/login/ada');
    assert.ok(await metadata());
    const refused = open({ user: () => 'hono', userLimit: { sessions: 1, whenFull: 'reject' } }).store;
    assert.equal((await serve(refused).browser.get('/login/ada')).status, 200);
    assert.deepEqual(await serve(refused).browser.get('/login/ada'), {
      status: 503,
      body: { error: 'USER_LIMIT' },
    });
    assert.equal(await refused.destroyByUser('hono'), 1);
  });

  it("lists a user's devices, and ends one", async () => {
    const { store } = open({ user: ({ user }) => user as string | undefined });
    const apps = [serve(store), serve(store)];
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

  it('ends sessions at the end of their lifetime', async () => {
    const { store: sessions, metadata } = open({ lifetimeMs: 600_000 });
    await serve(sessions).browser.get('/login/ada');
    const { createdAt, expiresAt } = (await metadata()) ?? assert.fail('no session');
    assert.equal(expiresAt, createdAt + 600_000);
  });

  it('restarts the time to live of sessions that are only read, unless it is told not to', async () => {
    for (const disableTouch of [false, true]) {
      const { store: sessions, metadata } = open({ ttlMs: 600_000, touchAfterMs: 0, disableTouch });
      const { browser } = serve(sessions);
      await browser.get('/login/ada');
      const first = await metadata();
      await sleep(20);
      await browser.get('/');
      const later = await metadata();
      assert.equal(later?.expiresAt === first?.expiresAt, disableTouch);
      assert.equal(later?.revision, first?.revision);
    }
  });

  it('fails the request during an outage, and does not crash', async () => {
    const sessions = new HoldfastSessions({ client: absentClient });
    const { browser } = serve(sessions);
    let reply: object | undefined;
    const login = async () => {
      reply = await browser.get('/login/ada');
    };
    const { untaken } = await untakenOf([login, () => sessions.destroyByUser('ada')]);
    sessions.close();
    assert.deepEqual([untaken, reply], [[], { status: 503, body: { error: 'NO_QUORUM' } }]);
  });
});

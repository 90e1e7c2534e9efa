import assert from 'node:assert/strict';
import fastifyCookie from '@fastify/cookie';
import { fastifySession } from '@fastify/session';
import { fastify } from 'fastify';
import { Browser } from '../../../../test-kit/src/stores/browser.ts';
import { storesOf } from '../../../../test-kit/src/stores/stores.ts';
import { useVirtualDate, useVirtualNodes } from '../../../../test-kit/src/stores/virtual-nodes.ts';
import { HoldfastStore } from '../src/index.ts';

describe('the expiry of sessions in a Fastify application', () => {
  const nodes = useVirtualNodes();
  useVirtualDate(nodes);
  const open = storesOf(HoldfastStore, nodes);

  /** Injects the requests, because virtual time does not wait for a socket. */
  async function serve(store: HoldfastStore, end: object = { maxAge: 60_000 }): Promise<Browser> {
    const app = fastify();
    await app.register(fastifyCookie);
    const secret = 'a secret with the length of thirty-two characters';
    await app.register(fastifySession, { store, secret, saveUninitialized: false, cookie: { secure: false, ...end } });
    app.get('/login/ada', async (request) => {
      await request.session.regenerate();
      request.session.user = 'ada';
      return {};
    });
    app.get('/', ({ session: { user } }) => ({ user }));
    return new Browser(async (url, { headers }) => {
      const { body, cookies, statusCode } = await app.inject({ url, headers });
      assert.equal(statusCode, 200, body);
      return new Response(body, {
        headers: cookies.map(({ name, value }) => ['set-cookie', `${name}=${encodeURIComponent(value)}`]),
      });
    });
  }

  it('writes nothing for requests that change nothing while the session is fresh, then moves its expiry', async () => {
    const { store, metadata } = open({ touchAfterMs: 2_000 });
    const browser = await serve(store);
    await browser.get('/login/ada');
    const first = await metadata();
    await browser.get('/');
    assert.equal((await metadata())?.expiresAt, first?.expiresAt);
    await nodes.sleep(2_100);
    await browser.get('/');
    const later = await metadata();
    assert.ok(Number(later?.expiresAt) >= Number(first?.expiresAt) + 2_000);
    assert.equal(later?.revision, first?.revision);
  });

  it('leaves a fixed expiry of cookies where it is, however often a session is changed', async () => {
    const { store } = open();
    const end = new Date(Date.now() + 60_000);
    const cookie = { expires: end, originalMaxAge: null };
    await store.set('s', { cookie, a: 0 } as never);
    for (let a = 1; a <= 20; a += 1) {
      await nodes.sleep(10);
      const session = (await store.get('s')) ?? assert.fail('it is gone');
      assert.equal(new Date(session.cookie.expires ?? Number.NaN).getTime(), end.getTime());
      await store.set('s', Object.assign(session, { a }));
    }

    const soon = new Date(Date.now() + 2_000);
    const browser = await serve(store, { expires: soon });
    await browser.get('/login/ada');
    while (Date.now() < soon.getTime() - 300) {
      assert.deepEqual((await browser.get('/')).body, { user: 'ada' });
      await nodes.sleep(10);
    }
    await nodes.sleep(500);
    assert.deepEqual((await browser.get('/')).body, {});
  });

  it('ends sessions when their cookies end', async () => {
    const { store } = open();
    const browser = await serve(store, { maxAge: 1_500 });
    await browser.get('/login/ada');
    assert.deepEqual((await browser.get('/')).body, { user: 'ada' });
    await nodes.sleep(1_600);
    assert.deepEqual((await browser.get('/')).body, {});
  });
});

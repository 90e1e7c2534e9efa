import assert from 'node:assert/strict';
import { IncomingMessage, ServerResponse } from 'node:http';
import { Socket } from 'node:net';
import Koa from 'koa';
import { type CreateSessionOptions, createSession } from 'koa-session';
import { Browser } from '../../../../test-kit/src/stores/browser.ts';
import { storesOf } from '../../../../test-kit/src/stores/stores.ts';
import { useVirtualDate, useVirtualNodes } from '../../../../test-kit/src/stores/virtual-nodes.ts';
import { HoldfastStore } from '../src/index.ts';

describe('the expiry of sessions in a Koa application', () => {
  const nodes = useVirtualNodes();
  useVirtualDate(nodes);
  const open = storesOf(HoldfastStore, nodes);

  /** Calls the middleware directly, because virtual time does not wait for a socket. */
  function serve(store: HoldfastStore, options: Partial<CreateSessionOptions>): Browser {
    const app = new Koa({ keys: ['a secret'] });
    const middleware = createSession({ store, ...options }, app);
    return new Browser(async (url, { headers }) => {
      const request = Object.assign(new IncomingMessage(new Socket()), { url, headers });
      const context = app.createContext(request, new ServerResponse(request));
      let body = '';
      await middleware(context, async () => {
        const { session } = context as unknown as { session: Record<string, unknown> };
        if (url.startsWith('/login/')) session.user = url.slice(7);
        body = JSON.stringify(session);
      });
      const cookies = [context.res.getHeader('set-cookie') ?? []].flat();
      return new Response(body, { headers: cookies.map((cookie) => ['set-cookie', `${cookie}`]) });
    });
  }

  it('extends rolling sessions, and gives koa-session the correct expiry', async () => {
    const { store, metadata } = open({ touchAfterMs: 0 });
    const browser = serve(store, { rolling: true, maxAge: 1_500 });
    await browser.get('/login/ada');
    const first = await metadata();
    assert.equal(first?.ttlMs, 11_500);
    for (let at = 0; at < 6; at += 1) {
      await nodes.sleep(300);
      assert.deepEqual((await browser.get('/')).body, { user: 'ada' });
    }
    assert.equal((await metadata())?.revision, first.revision);
    await nodes.sleep(1_600);
    assert.deepEqual((await browser.get('/')).body, {});
  });

  it('keeps a session that is used until the end of its lifetime, and no longer', async () => {
    const { store, metadata } = open({ lifetimeMs: 2_700 });
    const browser = serve(store, { rolling: true, maxAge: 2_500 });
    await browser.get('/login/ada');
    const { createdAt, expiresAt } = (await metadata()) ?? assert.fail('no session');
    assert.equal(expiresAt, createdAt + 2_700);
    await nodes.sleep(300);
    assert.deepEqual((await browser.get('/')).body, { user: 'ada' });
    await nodes.sleep(2_700);
    assert.deepEqual((await browser.get('/')).body, {});
  });
});

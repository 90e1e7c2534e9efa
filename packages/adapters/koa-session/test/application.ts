import type { RequestListener } from 'node:http';
import Koa from 'koa';
import { createSession } from 'koa-session';
import { HoldfastStore, type HoldfastStoreOptions } from '../src/index.ts';

/** For `e2e/src/outage`. */
export function serveKoa(options: HoldfastStoreOptions): RequestListener {
  const store = new HoldfastStore(options);
  const app = new Koa();
  app.keys = ['a secret'];
  app.use(async (context, next) => {
    try {
      await next();
    } catch {
      context.status = 503;
      context.body = {};
    }
  });
  app.use(async (context, next) => {
    if (context.path !== '/careless') return next();
    void store.destroy('nobody');
    void store.set('nobody', {}, 60_000);
    context.body = {};
  });
  app.use(createSession({ store, rolling: true, maxAge: 600_000 }, app));
  app.use(async (context) => {
    const { path } = context;
    const { session } = context as unknown as { session: { user?: string } };
    if (path.startsWith('/login/')) session.user = path.slice(7);
    context.body = { user: session.user };
  });
  return app.callback();
}

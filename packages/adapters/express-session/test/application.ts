import type { RequestListener } from 'node:http';
import type { SessionStoreOptions } from '@holdfast/session-store';
import express from 'express';
import session from 'express-session';
import { HoldfastStore, type HoldfastStoreOptions } from '../src/index.ts';

/** For `e2e/src/outage`. */
export function serveExpress(
  options: HoldfastStoreOptions & Pick<SessionStoreOptions, 'onAvailability'>,
): RequestListener {
  const store = new HoldfastStore(options);
  store.on('available', () => options.onAvailability?.(true));
  store.on('unavailable', () => options.onAvailability?.(false));
  const app = express();
  app.get('/careless', (_req, res) => {
    store.destroy('nobody');
    store.touch('nobody', { cookie: { originalMaxAge: null } });
    store.set('nobody', { cookie: { originalMaxAge: null } });
    store.clear.call(new HoldfastStore({ ...options, prefix: 'careless:' }));
    res.json({});
  });
  app.use(session({ store, secret: 'keyboard cat', resave: false, saveUninitialized: false }));
  app.get('/login/:user', (req, res) => {
    req.session.user = String(req.params.user);
    res.json({});
  });
  app.get('/logout', (req, res) => {
    req.session.destroy(() => {});
    res.json({});
  });
  app.get('/', (req, res) => {
    res.json({ user: req.session?.user });
  });
  app.use(((_error, _req, res, _next) => {
    // express-session ends a response that it has begun.
    if (!res.headersSent) res.status(503).json({});
  }) as express.ErrorRequestHandler);
  return app;
}

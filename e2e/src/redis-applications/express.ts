/** Express with each release of connect-redis, over each client that it takes. */
import type { RequestListener } from 'node:http';
import { RedisStore } from 'connect-redis';
import RedisStore7 from 'connect-redis7';
import { RedisStore as RedisStore8 } from 'connect-redis8';
import { RedisStore as RedisStore9 } from 'connect-redis9';
import { RedisStore as RedisStore10 } from 'connect-redis10';
import express from 'express';
import session, { type Session, type Store } from 'express-session';
import { Redis } from 'ioredis';
import { Redis as Redis6 } from 'ioredis6';
import { createClient } from 'redis';
import { createClient as createClient4 } from 'redis4';

declare module 'express-session' {
  interface SessionData {
    user?: string;
    value?: string;
  }
}

export const expressStores: Readonly<Record<string, (url: string) => Promise<Store>>> = {
  'connect-redis 7, ioredis 5': async (url) => new RedisStore7({ client: watched(new Redis(url)) }),
  'connect-redis 7, redis 4': async (url) =>
    new RedisStore7({ client: await watched(createClient4({ url })).connect() }),
  'connect-redis 8, ioredis 6': async (url) => new RedisStore8({ client: watched(new Redis6(url)) }),
  'connect-redis 8, redis 4': async (url) =>
    new RedisStore8({ client: await watched(createClient4({ url })).connect() }),
  'connect-redis 9, redis 6': async (url) =>
    new RedisStore9({ client: await watched(createClient({ url })).connect() }),
  'connect-redis 10, redis 6': async (url) =>
    new RedisStore10({ client: await watched(createClient({ url })).connect() }),
  'connect-redis 11, redis 6': async (url) =>
    new RedisStore({ client: await watched(createClient({ url })).connect() }),
};

/** Clients connect again by themselves, and end the process if nobody hears that they have to. */
function watched<T extends { on(event: 'error', listener: () => void): unknown }>(client: T): T {
  client.on('error', () => {});
  return client;
}

/** Without it Express saves after the handler, and answers as if all were well when that fails. */
function saveNow(session: Session, done: (error?: unknown) => void): void {
  // The time to live starts anew only then.
  session.touch().save(done);
}

export function serveExpress(store: Store, lifetimeMs: number): RequestListener {
  const app = express();
  const cookie = { maxAge: lifetimeMs };
  app.use(session({ store, secret: 'keyboard cat', resave: false, saveUninitialized: false, cookie }));
  app.get('/login/:user', (req, res, next) => {
    req.session.regenerate((error) => {
      if (error) return next(error);
      req.session.user = req.params.user;
      saveNow(req.session, (error) => (error ? next(error) : res.json({})));
    });
  });
  app.get('/keep/:value', (req, res, next) => {
    req.session.value = req.params.value;
    saveNow(req.session, (error) => (error ? next(error) : res.json({})));
  });
  app.get('/logout', (req, res, next) => {
    req.session.destroy((error) => (error ? next(error) : res.json({})));
  });
  app.get('/', (req, res) => {
    res.json({ user: req.session.user, values: [req.session.value] });
  });
  app.use(((_error, _req, res, _next) => {
    if (!res.headersSent) res.status(503).json({});
  }) as express.ErrorRequestHandler);
  return app;
}

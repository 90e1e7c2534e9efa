/** An Express application that sends SESSION.SETUSER after every save, so that its logins fail without a policy. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { RedisStore } from 'connect-redis';
import express, { type ErrorRequestHandler, type Request } from 'express';
import session from 'express-session';
import { createClient } from 'redis';
import { Browser } from '../../../test-kit/src/stores/browser.ts';
import { sleep } from '../../../test-kit/src/waiting.ts';

export interface Shop extends AsyncDisposable {
  readonly origin: string;
}

type Done = (error?: unknown) => void;
type Account = { userId?: string; visits?: number };

const accountOf = (request: Request): Account => request.session as Account;

export async function startShop(redisPort: number, db = 0): Promise<Shop> {
  const client = await createClient({ url: `redis://127.0.0.1:${redisPort}/${db}` })
    .on('error', () => {})
    .connect();
  const store = new RedisStore({ client });
  const send = (...command: string[]) => client.sendCommand(command.map(String));
  for (const method of ['set', 'touch'] as const) {
    const save = store[method].bind(store);
    store[method] = (id: string, data: session.SessionData, done: Done = () => {}) =>
      save(id, data, (error: unknown) => {
        const user = (data as Account).userId;
        if (error || !user) return done(error);
        send('SESSION.SETUSER', store.prefix + id, user).then(() => done(), done);
      });
  }

  // Express logs a failed save unless it runs as a test.
  const app = express().set('env', 'test');
  app.use(session({ store, secret: 'test', resave: false, saveUninitialized: false }));
  app.get('/login/:user', (request, response, next) =>
    request.session.regenerate((error) => {
      if (error) return next(error);
      accountOf(request).userId = request.params.user;
      request.session.save((failure) => (failure ? next(failure) : response.json(true)));
    }),
  );
  // Logs in under the ID in the cookie even if it has no session, as gorilla/sessions does.
  app.get('/adopting-login/:user', (request, response, next) => {
    const [, id] = /connect\.sid=s%3A([\w-]+)\./.exec(request.headers.cookie ?? '') ?? [];
    const data = { cookie: request.session.cookie, userId: request.params.user };
    store.set(id ?? assert.fail('there is no cookie'), data, (error) => (error ? next(error) : response.json(true)));
  });
  app.get('/user', (request, response) => void response.json(accountOf(request).userId ?? null));
  app.get('/visit/:pauseMs', async (request, response) => {
    const account = accountOf(request);
    if (account.userId !== undefined) account.visits = (account.visits ?? 0) + 1;
    await sleep(Number(request.params.pauseMs));
    response.json(true);
  });
  app.get('/logout', (request, response, next) =>
    request.session.destroy((error) => (error ? next(error) : response.json(true))),
  );
  const report: ErrorRequestHandler = (error, _request, response, _next) => {
    if (!response.headersSent) response.status(500).json(String(error));
  };
  const server = app.use(report).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {
    origin: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    async [Symbol.asyncDispose]() {
      server.close().closeAllConnections();
      client.destroy();
    },
  };
}

/** Logs a new browser in. @throws {AssertionError} if the login fails */
export async function logIn({ origin }: Shop, user: string): Promise<Browser> {
  const browser = new Browser(origin);
  assert.deepEqual(await browser.get(`/login/${user}`), { status: 200, body: true });
  assert.equal((await browser.get('/user')).body, user);
  return browser;
}

/** Runs `action` while users keep logging in. @throws {AssertionError} if a login fails */
export async function whileLoggingIn<T>(shop: Shop, action: () => Promise<T>): Promise<T> {
  let isOver = false;
  const keepLoggingIn = async (): Promise<void> => {
    for (; !isOver; await sleep(50)) await logIn(shop, 'visitor');
    await logIn(shop, 'visitor');
  };
  const acted = action().finally(() => {
    isOver = true;
  });
  return (await Promise.all([acted, keepLoggingIn()]))[0];
}

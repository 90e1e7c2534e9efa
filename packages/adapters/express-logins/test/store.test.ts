// Tier: short
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { promisify } from 'node:util';
import { compileFunction } from 'node:vm';
import { transform } from 'esbuild';
import type { RequestHandler } from 'express';
import session from 'express-session';
import { standIn } from '../src/core/stand-in.ts';
import { expressLogins } from '../src/index.ts';
import { memory, sessions, useApplications } from './application.ts';

/** A client of the stand-in that shows its commands, and has no transition records. `fail` may return an error's text. */
function watchedClient(fail: (words: string[]) => string | false = () => false) {
  const [send, commands] = [standIn(true), [] as string[][]];
  const sendCommand = async (words: string[]): Promise<unknown> => {
    commands.push(words);
    const error = fail(words);
    if (error) throw new Error(error);
    return words[1]?.includes('login:t') ? 0 : send(...words);
  };
  return { commands, options: { ...memory, url: undefined, client: { sendCommand } } };
}

/** express-session as a bundler leaves it, whose functions have lost their names. */
async function minifiedSession(): Promise<typeof session> {
  const file = createRequire(import.meta.url).resolve('express-session');
  const { code } = await transform(await readFile(file, 'utf8'), {
    minify: true,
    format: 'cjs',
  });
  assert.doesNotMatch(code, /ondestroy/);
  const module = { exports: {} };
  compileFunction(code, ['exports', 'require', 'module'])(module.exports, createRequire(file), module);
  return module.exports as typeof session;
}

describe("expressLogins and the sessions' store", () => {
  const { serve } = useApplications();

  it('lets a request reload the login that it has saved, which stays pending', async () => {
    const store = new session.MemoryStore();
    const logins = expressLogins({ ...watchedClient().options, store });
    const browser = (await serve(sessions(store), logins))();
    assert.deepEqual([await browser('reload/ann'), (await logins.devicesOf('ann'))[0]?.isPending], ['ann', true]);
  });

  it("judges each guard's login from before the package, also beside another guard's record", async () => {
    const { store } = memory;
    const { options } = watchedClient();
    const browser = (await serve(sessions(), expressLogins(options)))();
    expressLogins({ ...options, prefix: 'staff:', user: (data) => Reflect.get(data, 'staffId') });
    await browser('login/ann');
    const [id = ''] = Object.keys(Reflect.get(store, 'sessions'));
    const data = await promisify(store.get)(id);
    assert.ok(data);
    for (const staffId of ['bob', 'ann']) {
      await promisify(store.set).call(store, id, Object.assign(data, { staffId }));
      assert.equal(await promisify(store.get)(id), null);
    }
  });

  it('lets two applications share a store and the field of their users, but not their logins', async () => {
    const { options } = watchedClient();
    const [shop, blog] = [expressLogins(options), expressLogins({ ...options, prefix: 'blog:' })];
    let logins = shop;
    const browser = (await serve(sessions(), (req, res, next) => logins(req, res, next)))();
    await browser('login/ann');
    assert.equal(await browser('user'), 'ann');
    logins = blog;
    assert.equal(await browser('user'), null);
    await browser('login/ann');
    await blog.endAll('ann');
    const [id = ''] = Object.keys(Reflect.get(memory.store, 'sessions'));
    assert.equal(await promisify(memory.store.get)(id), null);
  });

  it('tells two guards apart whose users have the same ID in one object of the session', async () => {
    const { options } = watchedClient();
    const userAt = (name: string) => (data: object) => Reflect.get(data, 'auth')?.[name];
    const logIn: RequestHandler = (req, _res, next) =>
      next(void Object.assign(req.session, { auth: Object.freeze({ customer: 1, staff: 1 }) }));
    const browser = (await serve(sessions(), expressLogins({ ...options, user: userAt('customer') }), logIn))();
    expressLogins({ ...options, prefix: 'staff:', user: userAt('staff') });
    await browser('user');
    const [id = assert.fail()] = Object.keys(Reflect.get(memory.store, 'sessions'));
    assert.equal(await promisify(memory.store.get)(id), null);
  });

  it("ends the other guards' logins with a session that one guard refuses", async () => {
    const staff = expressLogins({ ...memory, prefix: 'staff:' });
    const customers = expressLogins(memory);
    const browser = (await serve(sessions(), staff, customers))();
    await browser('login/ann');
    await staff.endAll('ann');
    assert.deepEqual([await browser('user'), await customers.devicesOf('ann')], [null, []]);
  });

  it('destroys no session that is only read, such as that of an application without the package', async () => {
    const store = new session.MemoryStore();
    const theirs = Object.assign(new session.MemoryStore(), { sessions: Reflect.get(store, 'sessions') });
    expressLogins({ ...watchedClient().options, store });
    const browser = (await serve(sessions(theirs)))();
    await browser('login/ann');
    const [id = ''] = Object.keys(theirs.sessions);
    assert.deepEqual([await promisify(store.get)(id), await browser('user')], [null, 'ann']);
  });

  it('keeps a remembered login that destroys its earlier session', async () => {
    const store = new session.MemoryStore();
    const closeBrowser: RequestHandler = (req, _res, next) => {
      if (req.path === '/resume/ann') req.headers.cookie = req.headers.cookie?.replace('connect.sid', 'gone');
      next();
    };
    const destroyOthers: RequestHandler = async (req, _res, next) => {
      const ids = req.path === '/kinds' ? Object.keys((await promisify(store.all).call(store)) ?? {}) : [];
      for (const id of ids) if (id !== req.sessionID) await promisify(store.destroy)(id);
      next();
    };
    const browser = (await serve(closeBrowser, sessions(store), expressLogins({ ...memory, store }), destroyOthers))();
    for (const route of ['remember/ann', 'resume/ann']) await browser(route);
    assert.deepEqual([await browser('kinds'), await browser('user')], [['device'], 'ann']);
  });

  it('checks once for each of two guards in one session', async () => {
    const [store, { commands, options }] = [new session.MemoryStore(), watchedClient()];
    const guards = ['shop:', 'admin:'].map((prefix) => expressLogins({ ...options, prefix, store }));
    const browser = (await serve(sessions(store), ...guards))();
    await browser('login/ann');
    commands.length = 0;
    assert.deepEqual(
      [await browser('user'), commands.map(([name]) => name)],
      ['ann', ['SESSION.CHECK', 'SESSION.CHECK']],
    );
  });

  it('issues no cookie if the middleware refuses a login that the store has passed', async () => {
    const [{ store }, cookies] = [memory, [] as unknown[]];
    const logins = expressLogins(watchedClient().options);
    const oldLogin: RequestHandler = (req, res, next) => {
      Object.assign(req.session, { userId: 'ann' });
      res.on('finish', () => cookies.push(res.getHeader('set-cookie')));
      next();
    };
    const browser = (await serve(sessions(), oldLogin, logins))();
    assert.deepEqual(
      [await browser('user'), cookies, await promisify(store.length).call(store)],
      [null, [undefined], 0],
    );
  });

  for (const failing of ['check', 'read']) {
    it(`logs nobody out after a failed ${failing}, even with unset: 'destroy' and minified code`, async () => {
      let isDown = false;
      const { options } = watchedClient(() => isDown && failing === 'check' && 'TRYAGAIN later');
      const { store } = memory;
      const { get } = store;
      store.get = (id, done) => {
        if (!isDown || failing !== 'read') return get.call(store, id, done);
        done(Object.assign(new Error('the store is down'), { status: 503 }));
      };
      const minified = await minifiedSession();
      const middleware = minified({ store, secret: 'test', resave: false, saveUninitialized: false, unset: 'destroy' });
      const browser = (await serve(middleware, expressLogins(options)))();
      await browser('login/ann');
      isDown = true;
      assert.equal(await browser('user'), 503);
      isDown = false;
      assert.equal(await browser('user'), 'ann');
    });
  }

  it("gives a failed check's error to an application's own reader that knows ENOENT", async () => {
    let isDown = false;
    const browser = (await serve(sessions(), expressLogins(watchedClient(() => isDown && 'TRYAGAIN later').options)))();
    await browser('login/ann');
    isDown = true;
    const [id = ''] = Object.keys(Reflect.get(memory.store, 'sessions'));
    const read = new Promise((resolve, reject) => {
      memory.store.get(id, (error, data) => (error && error.code !== 'ENOENT' ? reject(error) : resolve(data)));
    });
    await assert.rejects(read, /TRYAGAIN/);
  });

  it('names the upgrade if a proxy rejects a command', async () => {
    const logins = expressLogins(watchedClient(() => 'ERR syntax error').options);
    await assert.rejects(logins.endAll('ann'), /Upgrade the proxies before the packages/);
  });

  it('sends a new address once a minute, because the server may not have taken it', async () => {
    const { commands, options } = watchedClient();
    const [store, { now }] = [new session.MemoryStore(), Date];
    const logins = expressLogins({ ...options, store });
    let [ip, laterMs] = ['192.0.2.1', 0];
    const move: RequestHandler = (req, _res, next) => next(void Object.defineProperty(req, 'ip', { value: ip }));
    const browser = (await serve(move, sessions(store), logins))();
    const pagesFrom = async (address: string): Promise<[number, unknown]> => {
      [ip, commands.length] = [address, 0];
      for (let page = 0; page < 3; page += 1) await browser('user');
      return [commands.length, commands.filter((words) => words[3] === 'ADDRESS').map((words) => words[4])];
    };
    Date.now = () => now() + laterMs;
    try {
      await browser('login/ann');
      assert.deepEqual(await pagesFrom('192.0.2.1'), [3, []]);
      assert.deepEqual(await pagesFrom('192.0.2.2'), [4, ['192.0.2.2']]);
      assert.deepEqual(await pagesFrom('192.0.2.3'), [4, ['192.0.2.3']]);
      assert.deepEqual(await pagesFrom('192.0.2.2'), [3, []]);
      laterMs = 61_000;
      assert.deepEqual(await pagesFrom('192.0.2.3'), [4, ['192.0.2.3']]);
    } finally {
      Date.now = now;
    }
  });

  it('keeps a record for as long as a store with disableTouch and a ttl of its own keeps the session', async () => {
    const weekS = 7 * 86_400;
    for (const ttl of [weekS, () => weekS]) {
      const { commands, options } = watchedClient();
      const store = Object.assign(new session.MemoryStore(), { disableTouch: true, ttl });
      const browser = (await serve(sessions(store), expressLogins({ ...options, store })))();
      for (const route of ['login/ann', 'user']) await browser(route);
      const isRenewed = !commands.flat().includes('KEEPTTL');
      assert.ok(ttl === weekS ? Number(commands[0]?.[5]) >= weekS * 1_000 : isRenewed, JSON.stringify(commands));
    }
  });

  it('ends a login that logs out during a response that never ends', async () => {
    const logins = expressLogins(memory);
    let closing: Promise<unknown> | undefined;
    const stream: RequestHandler = (req, res, next) => {
      if (req.path !== '/events') return next();
      closing = once(res, 'close');
      res.flushHeaders();
      req.session.destroy(() => res.destroy());
    };
    const browser = (await serve(sessions(), logins, stream))();
    await browser('login/ann');
    await assert.rejects(browser('events'));
    await closing;
    assert.deepEqual(await logins.devicesOf('ann'), []);
  });

  it('keeps the record of a session that its request has replaced by hand', async () => {
    const store = new session.MemoryStore();
    const replace: RequestHandler = (req, _res, next) => {
      const [previousId, data] = [req.sessionID, { ...req.session }];
      req.sessionStore.generate(req);
      Object.assign(req.session, data);
      store.destroy(previousId, next);
    };
    const browser = (await serve(sessions(store), expressLogins({ ...memory, store }), replace))();
    assert.deepEqual([await browser('login/ann'), await browser('user'), await browser('user')], [null, 'ann', 'ann']);
  });
});

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { promisify } from 'node:util';
import type { RequestHandler } from 'express';
import session from 'express-session';
import { expressLogins } from '../src/index.ts';
import { standIn } from '../src/stand-in.ts';
import { memory, sessions, useApplications } from './application.ts';

/** A client of the stand-in that shows its commands, and has no transition records. `fail` may return an error's text. */
function watchedClient(fail: (words: string[]) => string | false = () => false) {
  const [send, commands] = [standIn(), [] as string[][]];
  const sendCommand = async (words: string[]): Promise<unknown> => {
    commands.push(words);
    const error = fail(words);
    if (error) throw new Error(error);
    return words[1]?.includes('login:t') ? 0 : send(...words);
  };
  return { commands, options: { client: { sendCommand }, prefix: 'shop:', log: () => {} } };
}

describe("expressLogins and the sessions' store", () => {
  const { serve } = useApplications();

  it('warns without the option store', () => {
    const warnings: string[] = [];
    for (const store of [undefined, new session.MemoryStore()])
      expressLogins({ ...watchedClient().options, store, log: (message) => warnings.push(message) });
    assert.equal(warnings.length, 1);
    assert.match(warnings[0] ?? '', /option store/);
  });

  it('lets a request reload the login that it has saved, which stays pending', async () => {
    const store = new session.MemoryStore();
    const logins = expressLogins({ ...watchedClient().options, store });
    const browser = (await serve(sessions(store), logins))();
    assert.deepEqual([await browser('reload/ann'), (await logins.devicesOf('ann'))[0]?.isPending], ['ann', true]);
  });

  it('leaves the sessions of another application in the same store alone', async () => {
    const store = new session.MemoryStore();
    const open = async (prefix: string) =>
      (await serve(sessions(store), expressLogins({ ...watchedClient().options, prefix, store })))();
    for (const browser of [await open('shop:'), await open('blog:')]) {
      await browser('login/ann');
      assert.equal(await browser('user'), 'ann');
    }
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
    const browser = (await serve(closeBrowser, sessions(store), expressLogins(memory), destroyOthers))();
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
    const [store, cookies] = [new session.MemoryStore(), [] as unknown[]];
    const logins = expressLogins(watchedClient().options);
    const afterLogin: RequestHandler = (req, res, next) => {
      if (req.path === '/login/ann') return next();
      res.on('finish', () => cookies.push(res.getHeader('set-cookie')));
      logins(req, res, next);
    };
    const browser = (await serve(sessions(store), afterLogin))();
    await browser('login/ann');
    assert.deepEqual(
      [await browser('user'), cookies, await promisify(store.length).call(store)],
      [null, [undefined], 0],
    );
  });

  it("logs nobody out after a failed check, even with unset: 'destroy'", async () => {
    let isDown = false;
    const { options } = watchedClient(([name]) => isDown && name === 'SESSION.CHECK' && 'TRYAGAIN later');
    const store = new session.MemoryStore();
    const browser = (await serve(sessions(store, { unset: 'destroy' }), expressLogins({ ...options, store })))();
    await browser('login/ann');
    isDown = true;
    assert.equal(await browser('user'), 503);
    isDown = false;
    assert.equal(await browser('user'), 'ann');
  });

  it('stops sending KEEPTTL to a proxy that has rejected it', async () => {
    const { commands, options } = watchedClient((words) => words.includes('KEEPTTL') && 'ERR syntax error');
    const store = Object.assign(new session.MemoryStore(), { disableTouch: true });
    const browser = (await serve(sessions(store), expressLogins({ ...options, store })))();
    await browser('login/ann');
    commands.length = 0;
    assert.deepEqual([await browser('user'), await browser('user')], ['ann', 'ann']);
    assert.deepEqual(
      commands.map((words) => words[3]),
      ['KEEPTTL', undefined, undefined],
    );
  });

  it('logs in and out through a proxy that knows no reasons and addresses, and remembers that', async () => {
    const { commands, options } = watchedClient((words) =>
      words[0] === 'SESSION.END'
        ? "ERR unknown command 'SESSION.END'"
        : words.includes('ADDRESS') && 'ERR syntax error',
    );
    const browser = (await serve(sessions(), expressLogins(options)))();
    for (const route of ['login/ann', 'logout']) assert.equal(await browser(route), null);
    const names = commands.map(([name]) => name);
    assert.deepEqual(names, ['SESSION.CREATE', 'SESSION.CREATE', 'SESSION.CHECK', 'SESSION.END', 'DEL', 'DEL']);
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
      return [commands.length, (await logins.devicesOf('ann'))[0]?.addresses];
    };
    Date.now = () => now() + laterMs;
    try {
      await browser('login/ann');
      assert.deepEqual(await pagesFrom('192.0.2.1'), [3, ['192.0.2.1']]);
      assert.deepEqual(await pagesFrom('192.0.2.2'), [4, ['192.0.2.2', '192.0.2.1']]);
      assert.deepEqual(await pagesFrom('192.0.2.3'), [4, ['192.0.2.2', '192.0.2.1']]);
      laterMs = 61_000;
      assert.deepEqual(await pagesFrom('192.0.2.4'), [4, ['192.0.2.4', '192.0.2.2', '192.0.2.1']]);
      assert.deepEqual(await pagesFrom('192.0.2.3'), [4, ['192.0.2.4', '192.0.2.2', '192.0.2.1']]);
      laterMs += 61_000;
      assert.deepEqual(await pagesFrom('192.0.2.3'), [4, ['192.0.2.3', '192.0.2.4', '192.0.2.2']]);
    } finally {
      Date.now = now;
    }
  });

  it('keeps a record for as long as a store with disableTouch and a ttl of its own keeps the session', async () => {
    const weekS = 7 * 86_400;
    for (const ttl of [weekS, () => weekS]) {
      const { commands, options } = watchedClient();
      const store = Object.assign(new session.MemoryStore(), { disableTouch: true, ttl });
      const browser = (await serve(sessions(store), expressLogins(options)))();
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

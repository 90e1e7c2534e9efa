// Tier: short
/** What the conformance test in e2e/src/logins does not reach: options, the stand-in, and mistakes that only Express allows. */
import assert from 'node:assert/strict';
import type { Request, RequestHandler } from 'express';
import session from 'express-session';
import { standIn } from '../src/core/stand-in.ts';
import { expressLogins, type LoginsOptions } from '../src/index.ts';
import { fields, memory, sessions, useApplications } from './application.ts';

describe('expressLogins', () => {
  const { serve, errors } = useApplications();

  it('names a wrong option, without the token', () => {
    const wrong: [object, RegExp][] = [
      [{ url: 'memory://' }, /prefix is required/],
      [{ prefix: 'shop:', url: undefined }, /either the option url or/],
      [{ ...memory, limt: 2 }, /no option limt/],
      [{ ...memory, limit: '2' }, /limit must be a positive integer/],
      [{ ...memory, store: {} }, /must be the store/],
      [{ ...memory, store: undefined }, /store is required/],
      [{ ...memory, user: 'id' }, /must be a function/],
      [{ ...memory, user: undefined }, /user is required/],
      [{ ...memory, url: 'http://:hush@127.0.0.1' }, /^(?!.*hush).*URL must look like/],
      [{ ...memory, url: undefined, client: {} }, /node-redis or ioredis/],
      [
        { ...memory, url: undefined, client: { sendCommand() {}, call() {}, options: { keyPrefix: 'a' } } },
        /no keyPrefix/,
      ],
    ];
    for (const [options, message] of wrong) assert.throws(() => expressLogins(options as LoginsOptions), message);
  });

  it('spares an administrator whose target was logged out during her return, in the stand-in', async () => {
    const [send, device, impersonation] = [
      standIn(true),
      `shop:login:d${'0'.repeat(31)}`,
      `shop:login:i${'0'.repeat(31)}`,
    ];
    await send('SESSION.CREATE', impersonation, 'ann', '{}');
    await send('SESSION.DELUSER', 'ann', 'PREFIX', 'shop:login:');
    await send('SESSION.END', impersonation, 'REASON', 'impersonation-end');
    await send('SESSION.ABANDON', device, 'admin', impersonation, 'ann');
    assert.equal(await send('SESSION.CHECK', device, 'admin'), 1);
  });

  it('keeps a limit, and ends devices, in the stand-in', async () => {
    const logins = expressLogins({ ...memory, limit: 2 });
    const open = await serve(sessions(), logins);
    const [laptop, tablet, phone, bobs] = [open(), open(), open(), open()];
    for (const browser of [laptop, tablet]) for (const route of ['login/ann', 'user']) await browser(route);
    await bobs('login/bob');
    await laptop('user');
    for (const route of ['login/ann', 'user']) await phone(route);
    assert.deepEqual([await laptop('user'), await tablet('user'), await tablet('kinds')], ['ann', null, 401]);
    assert.deepEqual([await phone('others'), await laptop('user'), await phone('user')], [1, null, 'ann']);
    assert.deepEqual([await logins.endAll('ann'), await phone('user')], [1, null]);
    assert.deepEqual(await bobs('end-own'), [true, null]);
    await assert.rejects(logins.endAll({} as never), /text or an integer/);
  });

  it('keeps pending logins and machines outside the limit, in the stand-in', async () => {
    const logins = expressLogins({ ...memory, limit: 1 });
    const open = await serve(sessions(), logins);
    const [laptop, phone, renderer] = [open(), open(), open()];
    const rows = async () => (await logins.devicesOf('ann')).map((one) => [one.isPending, one.isMachine]);
    for (const route of ['login/ann', 'user']) await laptop(route);
    await open()('login/ann');
    for (const route of ['machine/ann', 'user']) await renderer(route);
    assert.deepEqual(await rows(), [
      [false, false],
      [true, false],
      [false, true],
    ]);
    assert.equal(await laptop('user'), 'ann');
    for (const route of ['login/ann', 'user']) await phone(route);
    assert.deepEqual([await laptop('user'), await renderer('user'), (await rows()).length], [null, 'ann', 3]);
  });

  it('evicts no device after a first factor, if the option user waits for the second', async () => {
    const user = (data: object) => Reflect.get(data, 'hasSecondFactor') && Reflect.get(data, 'userId');
    const secondFactor: RequestHandler = (req, _res, next) => {
      if (req.path === '/second-factor') fields(req).hasSecondFactor = true;
      next();
    };
    const open = await serve(sessions(), expressLogins({ ...memory, limit: 1, user }), secondFactor);
    const [laptop, phone] = [open(), open()];
    for (const route of ['login/ann', 'second-factor', 'user']) await laptop(route);
    for (const route of ['login/ann', 'user']) await phone(route);
    assert.deepEqual([await laptop('kinds'), await phone('kinds')], [['device'], 401]);
    for (const route of ['second-factor', 'user']) await phone(route);
    assert.deepEqual([await laptop('kinds'), await phone('kinds')], [401, ['device']]);
  });

  it('fails a login whose limit cannot be found', async () => {
    const logins = expressLogins({ ...memory, limit: async () => 0 });
    const browser = (await serve(sessions(), logins))();
    assert.deepEqual([await browser('login/ann'), await browser('user')], [500, null]);
    assert.match(errors.at(-1) ?? '', /result of the option limit/);
  });

  it('fails a transition without any user', async () => {
    await assert.rejects(expressLogins(memory).beginTransition([], 60), /got no user/);
  });

  it('refuses requests whose sessions are in another store, where it could not check sockets', async () => {
    const browser = (await serve(sessions(new session.MemoryStore()), expressLogins(memory)))();
    assert.equal(await browser('login/ann'), 500);
    assert.match(errors.at(-1) ?? '', /another store/);
  });

  it("reports each change that it makes to a session's ID", async () => {
    const ids: [string, string][] = [];
    const onRegenerate = (req: object, previous: string) => ids.push([previous, (req as Request).sessionID]);
    const browser = (await serve(sessions(), expressLogins({ ...memory, onRegenerate })))();
    for (const route of ['login/ann', 'user', 'others']) await browser(route);
    assert.deepEqual([ids.length, ids[1]?.[0], new Set(ids.flat()).size], [2, ids[0]?.[1], 3]);
  });

  it('gives no new login to a request whose login has ended while it ran', async () => {
    const logins = expressLogins(memory);
    const persistent: RequestHandler = async (req, _res, next) => {
      if (req.path !== '/login/ann' || !fields(req).userId) return next();
      await logins.endAll('ann');
      await req.logins.endOthers().catch(() => next());
    };
    const browser = (await serve(sessions(), logins, persistent))();
    await browser('login/ann');
    assert.deepEqual([await browser('login/ann'), await browser('user'), await logins.endAll('ann')], [401, null, 0]);
  });

  it('deletes the record however the session loses its user', async () => {
    const logins = expressLogins(memory);
    const browser = (await serve(sessions(), logins))();
    for (const route of ['logout', 'destroy']) {
      await browser('login/ann');
      await browser(route);
      assert.equal(await logins.endAll('ann'), 0, route);
    }
  });

  it("takes a login from another user's session for an impersonation, unless it is authenticated", async () => {
    const logins = expressLogins(memory);
    const browser = (await serve(sessions(), logins))();
    await browser('login/ann');
    await browser('login/bob');
    assert.deepEqual([await browser('kinds'), await browser('others')], [['impersonation'], 403]);
    await browser('password/cy');
    assert.deepEqual([await browser('kinds'), await browser('others')], [['device'], 0]);
    assert.deepEqual([await logins.endAll('ann'), await logins.endAll('bob')], [0, 0]);
  });

  it("ties a login from the application's own token to the record that issued it", async () => {
    const [logins, store] = [expressLogins(memory), memory.store];
    const browser = (await serve(sessions(store), logins))();
    const resume = (user: string) => {
      store.clear();
      return browser(`resume/${user}`);
    };
    await browser('remember/ann');
    assert.deepEqual(await resume('bob'), [false, null]);
    assert.deepEqual(await resume('ann'), [true, 'ann']);
    assert.deepEqual([await browser('kinds'), await browser('others')], [['device'], 403]);
    await browser('password/ann');
    assert.deepEqual([await browser('others'), await resume('ann')], [0, [true, 'ann']]);
    assert.deepEqual([await logins.endAll('ann'), await resume('ann')], [1, [false, null]]);
    assert.equal(await logins.endAll('ann'), 0);
  });

  it("spares a refused impersonation's device only if the browser has its cookie", async () => {
    const logins = expressLogins(memory);
    const open = await serve(sessions(), logins);
    const [desk, laptop] = [open(), open()];
    for (const route of ['remember/admin', 'login/ann', 'login/bob', 'login/ann']) await desk(route);
    for (const route of ['login/admin', 'login/ann']) await laptop(route);
    await logins.endAll('ann');
    assert.deepEqual([await desk('user'), await laptop('user')], [null, null]);
    assert.deepEqual([await desk('resume/admin'), await desk('kinds')], [[true, 'admin'], ['device']]);
  });

  it('accepts an ID that the session stores as text', async () => {
    const logins = expressLogins(memory);
    const browser = (await serve(sessions(), logins))();
    assert.deepEqual([await browser('object-id/507f'), await browser('user')], [null, '507f']);
    assert.deepEqual([await logins.endAll('507f'), await browser('user')], [1, null]);
  });

  it('records a login once if a request passes it twice', async () => {
    const logins = expressLogins(memory);
    const browser = (await serve(sessions(), logins, logins))();
    await browser('login/ann');
    assert.deepEqual(await browser('kinds'), ['device']);
  });

  it('gives a request the calls of each of two guards', async () => {
    const customers = expressLogins(memory);
    const staff = expressLogins({ ...memory, prefix: 'staff:', user: (data) => Reflect.get(data, 'staffId') });
    const logIn: RequestHandler = (req, _res, next) => {
      if (req.path !== '/login/ann') return next();
      Object.assign(req.session, { userId: 'ann' });
      customers.of(req).start({ isAuthenticated: true }).then(next, next);
    };
    const browser = (await serve(sessions(), customers, staff, customers, logIn))();
    assert.deepEqual([await browser('login/ann'), await browser('user'), await browser('kinds')], [null, 'ann', 401]);
    assert.deepEqual([await customers.endAll('ann'), await staff.endAll('ann')], [1, 0]);
    assert.throws(() => customers.of({} as never), /has passed this middleware/);
  });

  for (const order of ['first', 'last']) {
    it(`keeps one guard's login if the ${order} guard fails`, async () => {
      const limit = () => Promise.reject(Object.assign(new Error('no plan'), { status: 502 }));
      const staff = expressLogins({ ...memory, prefix: 'staff:', user: (data) => Reflect.get(data, 'staffId'), limit });
      const logIn: RequestHandler = async (req, _res, next) => {
        if (req.path === '/staff') fields(req).staffId = 'bob';
        if (req.path === '/staff') await staff.of(req).start();
        next();
      };
      const guards = order === 'first' ? [staff, expressLogins(memory)] : [expressLogins(memory), staff];
      const browser = (await serve(sessions(), ...guards, logIn))();
      assert.deepEqual([await browser('login/ann'), await browser('staff'), await browser('user')], [null, 502, 'ann']);
    });
  }

  it("keeps what a streaming handler stores while the package changes the session's ID", async () => {
    const { store } = memory;
    const { destroy } = store;
    const stream: RequestHandler = (req, res, next) => {
      if (req.path !== '/events') return void (req.path === '/cart' ? res.json(fields(req).cart ?? null) : next());
      store.destroy = (...words) => {
        fields(req).cart = 'book';
        destroy.apply(store, words);
        res.end('null');
      };
      fields(req).userId = 'ann';
      res.flushHeaders();
    };
    const browser = (await serve(sessions(store), expressLogins(memory), stream))();
    assert.deepEqual([await browser('events'), await browser('user'), await browser('cart')], [null, 'ann', 'book']);
  });

  it('keeps the response of a login whose handler also calls next', async () => {
    const early: RequestHandler = (req, res, next) => {
      if (req.path !== '/early') return next();
      Object.assign(req.session, { userId: 'ann' });
      res.json('welcome');
      next('router');
    };
    const slowStore = memory.store;
    const { set } = slowStore;
    slowStore.set = (...words) => void setTimeout(() => set.apply(slowStore, words), 20);
    const browser = (await serve(sessions(slowStore), expressLogins(memory), early))();
    assert.deepEqual([await browser('early'), await browser('kinds')], ['welcome', ['device']]);
  });

  describe('when an impersonation ends without a return', () => {
    const user = (data: object) =>
      Reflect.get(data, 'userId') && `${Reflect.get(data, 'tenant')}:${Reflect.get(data, 'userId')}`;
    const writes: Record<string, object> = {
      '/login/admin': { tenant: 'north' },
      '/login/ann': { wayBack: 'admin', staffId: 'sue', flash: ['hello'], name: 'Ann' },
      '/password/bob': { name: 'Bob' },
      '/logout': { message: 'goodbye' },
    };
    const write: RequestHandler = (req, res, next) => {
      const { cookie: _, 'holdfast:shop:': _state, ...own } = Object.assign(fields(req), writes[req.path]);
      if (req.path === '/fields') res.json(own);
      else next();
    };
    const remaining = {
      logout: { flash: ['hello'], message: 'goodbye' },
      'password/bob': { flash: ['hello'], name: 'Bob', tenant: 'north', userId: 'bob' },
    };

    for (const [route, expected] of Object.entries(remaining)) {
      it(`keeps only the flash and what ${route} needs, and ends the other guard's login`, async () => {
        const staff = expressLogins({ ...memory, prefix: 'staff:', user: (data) => Reflect.get(data, 'staffId') });
        const browser = (await serve(sessions(), staff, expressLogins({ ...memory, user }), write))();
        for (const step of ['login/admin', 'login/ann', route]) await browser(step);
        assert.deepEqual([await browser('fields'), await staff.devicesOf('sue')], [expected, []]);
      });
    }
  });

  it('records a login whose response is streamed', async () => {
    const browser = (await serve(sessions(), expressLogins(memory)))();
    assert.deepEqual([await browser('stream/ann'), await browser('kinds')], [null, ['device']]);
  });

  it("fails a login that cannot change the session's ID, and requests that reach express-session too late", async () => {
    const streamed = (await serve(sessions(), expressLogins(memory)))();
    await assert.rejects(streamed('late/ann'));
    assert.match(errors.at(-1) ?? '', /response has begun/);
    const misplaced = (await serve(expressLogins(memory), sessions()))();
    assert.equal(await misplaced('user'), 500);
    assert.match(errors.at(-1) ?? '', /after express-session/);
  });
});

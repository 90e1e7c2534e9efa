// Tier: short
/** The return from an impersonation, in an application that only sets the session's user. */
import assert from 'node:assert/strict';
import type { RequestHandler } from 'express';
import { expressLogins } from '../src/index.ts';
import { fields, memory, sessions, useApplications } from './application.ts';

describe('expressLogins, at the return from an impersonation', () => {
  const { serve } = useApplications();
  const staffOptions = () => ({ ...memory, prefix: 'staff:', user: (data: object) => Reflect.get(data, 'staffId') });

  /** `/back` sets the administrator as the user, and then leaves the rest to `finish`. */
  async function impersonating(finish: RequestHandler, ...guards: RequestHandler[]) {
    const logins = expressLogins(memory);
    const back: RequestHandler = (req, res, next) => {
      if (req.path === '/staff') fields(req).staffId = 'sue';
      if (req.path !== '/back') return next();
      fields(req).userId = 'admin';
      return finish(req, res, next);
    };
    const browser = (await serve(sessions(), ...guards, logins, back))();
    for (const route of ['login/admin', 'login/ann']) await browser(route);
    const counts = () => Promise.all(['admin', 'ann'].map(async (user) => (await logins.devicesOf(user)).length));
    return { browser, counts, logins };
  }

  /** Must precede the package, which wraps the store. @returns a function that runs its argument between the next load and its check */
  function interceptLoads(): (act: () => Promise<unknown>) => void {
    const { store } = memory;
    const { get } = store;
    const acts: (() => Promise<unknown>)[] = [];
    store.get = (id, done) => {
      const act = acts.pop();
      get.call(store, id, (error, data) => void Promise.resolve(act?.()).then(() => done(error, data)));
    };
    return (act) => void acts.push(act);
  }

  const returns: Record<string, RequestHandler> = {
    'calls nothing': (_req, res) => void res.json(null),
    'awaits start()': async (req, res) => {
      await req.logins.start();
      res.json(null);
    },
    'does not await start()': (req, res) => {
      void req.logins.start();
      res.json(null);
    },
    'responds while start() runs': (req, res) => {
      void req.logins.start();
      setImmediate(() => res.json(null));
    },
  };
  for (const [how, finish] of Object.entries(returns)) {
    it(`keeps the administrator if a request overlaps a return that ${how}`, async () => {
      const afterNextLoad = interceptLoads();
      const { browser, counts } = await impersonating(finish);
      afterNextLoad(() => browser('back'));
      assert.deepEqual([await browser('user'), await browser('user'), await counts()], ['admin', 'admin', [1, 0]]);
      assert.equal(Object.keys(Reflect.get(memory.store, 'sessions')).length, 1);
    });
  }

  it('keeps the administrator if the target is logged out during the return, in the stand-in', async () => {
    const afterNextLoad = interceptLoads();
    const { browser, counts, logins } = await impersonating(async (_req, res) => {
      await logins.endAll('ann');
      res.json(null);
    });
    afterNextLoad(() => browser('back'));
    assert.deepEqual([await browser('user'), await browser('user'), await counts()], ['admin', 'admin', [1, 0]]);
  });

  it("keeps another guard's login if a request overlaps the return", async () => {
    const afterNextLoad = interceptLoads();
    const staff = expressLogins(staffOptions());
    const { browser } = await impersonating((_req, res) => void res.json(null), staff);
    await browser('staff');
    afterNextLoad(() => browser('back'));
    assert.deepEqual([await browser('user'), await browser('user')], ['admin', 'admin']);
    assert.equal((await staff.devicesOf('sue')).length, 1);
  });

  it('saves the session before it ends the record, so that a refused request finds the return', async () => {
    const { store } = memory;
    const { set } = store;
    const { browser, counts } = await impersonating((_req, res) => void res.json(null));
    const countsAtSave: number[][] = [];
    store.set = (id, data, done) =>
      void counts().then((each) => {
        countsAtSave.push(each);
        set.call(store, id, data, done);
      });
    await browser('back');
    assert.deepEqual(
      [countsAtSave[0], await counts()],
      [
        [1, 1],
        [1, 0],
      ],
    );
  });
});

/** The driver of the JavaScript core. It runs in the test's process, and a plain object stands for express-session's session. */
import type { ServerResponse } from 'node:http';
import { Redis } from 'ioredis';
import type { Device } from '../../../../packages/adapters/express-logins/src/core/devices.ts';
import { LoginsError } from '../../../../packages/adapters/express-logins/src/core/errors.ts';
import { Records } from '../../../../packages/adapters/express-logins/src/core/records.ts';
import { Guard } from '../../../../packages/adapters/express-logins/src/guard.ts';
import type { LoginsOptions } from '../../../../packages/adapters/express-logins/src/options.ts';
import { type Request, SessionLogins } from '../../../../packages/adapters/express-logins/src/session-logins.ts';
import type { State } from '../../../../packages/adapters/express-logins/src/session-state.ts';
import type { Calls, Driver, Reply } from './driver.ts';

type Done = () => void;

const listed = (devices: readonly Device[]) =>
  devices.map((one) => ({ ...one, createdMs: one.createdAt.getTime(), lastUsedMs: one.lastUsedAt.getTime() }));

export function javascriptDriver(): Driver {
  let [client, guard, logins] = [] as unknown as [Redis | undefined, Guard, SessionLogins];
  let req = {} as Request;
  let [tenant, log] = [null as string | null, ''];
  const idOf = (user: unknown) => (tenant === null ? user : `${tenant}:${user}`) as string;
  const write = (fields: object) => Object.assign(req.session as object, fields);
  const newSession = (ttl: number) =>
    Object.assign(
      Object.create({
        save: (done: Done) => done(),
        regenerate(done: Done) {
          Object.assign(req, { session: newSession(ttl), sessionID: 'new' });
          done();
        },
      }),
      { cookie: { originalMaxAge: ttl * 1_000 } },
    );

  const calls: { [Name in keyof Calls]: (...words: Parameters<Calls[Name]>) => unknown } = {
    configure({ url, prefix, limit, lifetime, addresses, ...rest }) {
      client ??= new Redis(url, { enableReadyCheck: false });
      tenant = rest.tenant;
      const options: LoginsOptions = {
        ...{ client, prefix, addresses, lifetime: lifetime ?? undefined },
        store: {} as LoginsOptions['store'],
        user: (session) => Reflect.get(session, 'user') && idOf(Reflect.get(session, 'user')),
        limit: tenant === null ? (limit ?? undefined) : () => limit ?? undefined,
        log: (message) => (log += message),
      };
      guard = new Guard(new Records(options), options);
    },
    request({ user, state }, agent, ip, ttl) {
      const session = Object.assign(newSession(ttl), { user }, state && { [guard.field]: state });
      req = { headers: { 'user-agent': agent }, ip, session, sessionID: 'loaded' } as Request;
      logins = new SessionLogins(req, { cookie() {} } as unknown as ServerResponse, guard);
      return logins.admit();
    },
    logIn(user, isAuthenticated) {
      write({ user });
      return logins.start({ isAuthenticated });
    },
    markAsMachine: () => logins.markAsMachine(),
    logOut() {
      write({ user: null });
      return logins.settle();
    },
    // Express has no hook for a logout, so the package sees only the session's last user.
    logOutAndIn: () => logins.start(),
    confirm: () => logins.confirm(),
    lengthen(ttl) {
      write({ cookie: { originalMaxAge: ttl * 1_000 } });
      return logins.isSettled || logins.settle();
    },
    devices: async () => listed(await logins.devices()),
    devicesOf: async (user) => listed(await guard.records.list(idOf(user))),
    endDevice: (id) => logins.end(id),
    endOthers: () => logins.endOthers(),
    endAll: (user) => guard.records.endAll(idOf(user), 'application'),
    transition: (users, days) => guard.records.beginTransition(users.map(idOf), days * 86_400_000, tenant ?? undefined),
    aged: (state, duration) => ({
      ...(state as State),
      authenticatedMs: (state as State).authenticatedMs - duration * 1_000,
    }),
  };

  return {
    async send([name, ...words]) {
      log = '';
      let outcome: Pick<Reply, 'result' | 'error'>;
      try {
        outcome = { result: await Reflect.apply(calls[name], undefined, words) };
      } catch (error) {
        outcome = { error: { isRefusal: error instanceof LoginsError && error.status < 500, message: String(error) } };
      }
      const session = { user: req.session?.user ?? null, state: req.session?.[guard.field] ?? null };
      return structuredClone({ ...outcome, session, log });
    },
    [Symbol.asyncDispose]: async () => client?.disconnect(),
  };
}

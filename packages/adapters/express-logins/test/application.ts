import { createServer } from 'node:http';
import { promisify } from 'node:util';
import express, { type ErrorRequestHandler, type Request, type RequestHandler, type Response } from 'express';
import session, { type SessionOptions } from 'express-session';
import { Browser } from '../../../../test-kit/src/stores/browser.ts';
import { useServers } from '../../../../test-kit/src/stores/servers.ts';

/** The options of an application with the stand-in. `useApplications` gives each test a new store. */
export const memory = {
  url: 'memory://',
  prefix: 'shop:',
  store: new session.MemoryStore(),
  user: (data: object): unknown => Reflect.get(data, 'userId'),
  log: () => {},
};
export const fields = (req: Request) => req.session as unknown as Record<string, unknown>;

const routes: Record<string, (req: Request, word: string, res: Response) => unknown> = {
  user: (req) => fields(req).userId ?? null,
  login: (req, userId) => void Object.assign(req.session, { userId }),
  async password(req, userId) {
    Object.assign(req.session, { userId });
    await req.logins.start({ isAuthenticated: true });
  },
  stream(req, userId, res) {
    Object.assign(req.session, { userId });
    res.write(' ');
  },
  late(req, userId, res) {
    res.write(' ');
    Object.assign(req.session, { userId });
  },
  machine(req, userId) {
    req.logins.markAsMachine();
    Object.assign(req.session, { userId });
  },
  /** Saves its login before the package records it, as Passport does. */
  async reload(req, userId) {
    Object.assign(req.session, { userId });
    for (const method of ['save', 'reload'] as const) await promisify(req.session[method]).call(req.session);
    return fields(req).userId;
  },
  'object-id': (req, id) => void Object.assign(req.session, { userId: { toJSON: () => id } }),
  async remember(req, userId) {
    Object.assign(req.session, { userId });
    await req.logins.remember(3_600);
  },
  async resume(req, userId) {
    Object.assign(req.session, { userId });
    return [await req.logins.resume(), fields(req).userId ?? null];
  },
  logout: (req) => void delete fields(req).userId,
  destroy: (req) => promisify(req.session.destroy).call(req.session),
  kinds: async (req) => (await req.logins.devices()).map(({ kind }) => kind),
  others: (req) => req.logins.endOthers(),
  async 'end-own'(req) {
    const current = (await req.logins.devices()).find(({ isCurrent }) => isCurrent);
    return [await req.logins.end(current?.id ?? ''), fields(req).userId ?? null];
  },
};

export const sessions = (store = memory.store, options: Partial<SessionOptions> = {}): RequestHandler =>
  session({ store, secret: 'test', resave: false, saveUninitialized: false, ...options });

export function useApplications() {
  const listen = useServers();
  const errors: string[] = [];
  beforeEach(() => {
    memory.store = new session.MemoryStore();
  });

  /** Resolves to a function that opens a browser, which resolves each request to its body, or to the status of an error. */
  async function serve(...middleware: RequestHandler[]) {
    const app = express().use(middleware);
    app.get('/:route{/:word}', async (req, res) => {
      res.end(JSON.stringify((await routes[req.params.route]?.(req, req.params.word ?? '', res)) ?? null));
    });
    app.use(((error, _req, res, _next) => {
      errors.push(error.message);
      if (res.headersSent) res.destroy();
      else res.status(error.status).end();
    }) as ErrorRequestHandler);
    const origin = await listen(createServer(app));
    return () => {
      const browser = new Browser(origin);
      return (path: string) => browser.get(`/${path}`).then(({ status, body }) => (status === 200 ? body : status));
    };
  }

  return { serve, errors };
}

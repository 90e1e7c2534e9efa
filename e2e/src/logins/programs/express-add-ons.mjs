// With `ADD_ONS`, the application also has Socket.IO, a second guard, and logins whose responses begin in other ways than with `res.end`.
import { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';

/** Two megabytes, which is more than the package holds before it asks a writer to wait. */
const largeBody = () => Readable.from(Array.from({ length: 64 }, () => 'x'.repeat(32_768)));

/** Each route logs the user `?name=` in. */
export function loginRoutes(require, logIn) {
  const router = require('express').Router();
  const first = (req, _res, next) => logIn(req, req.query.name).then(() => next(), next);
  const stream = (_req, res) => largeBody().pipe(res.type('text'));
  router.get('/write-head', first, (_req, res) => res.writeHead(302, { location: '/' }).end());
  router.get('/send-file', first, (_req, res) => res.sendFile(fileURLToPath(import.meta.url), { dotfiles: 'allow' }));
  router.get('/piped', first, stream);
  router.get('/compressed-first', first, stream);
  router.get('/compressed-last', require('compression')(), first, stream);

  const trpc = require('@trpc/server').initTRPC.create();
  const login = trpc.procedure.query(({ ctx: { req } }) => logIn(req, req.query.name).then(() => 'welcome'));
  const { createExpressMiddleware } = require('@trpc/server/adapters/express');
  return router.use(
    '/trpc',
    createExpressMiddleware({ router: trpc.router({ login }), createContext: (both) => both }),
  );
}

/** A second guard for members of staff, who have one device and a second factor. Each route replies both guards' users. */
export function staffRoutes(require, store, customers, auth) {
  const staff = require('holdfast/express-logins').expressLogins({
    url: process.env.LOGINS_URL,
    prefix: `${process.env.PREFIX}staff:`,
    store,
    limit: 1,
    user: (session) => session.hasSecondFactor === true && session.staffId,
  });
  const authenticated = (guard, req, next) => guard.of(req).start({ isAuthenticated: true }).then(next, next);
  return require('express')
    .Router()
    .use(staff)
    .get('/customer', (req, _res, next) => {
      auth.setUser(req, req.query.name);
      authenticated(customers, req, next);
    })
    .get('/password', (req, _res, next) => {
      req.session.staffId = req.query.name;
      next();
    })
    .get('/code', (req, _res, next) => {
      req.session.hasSecondFactor = true;
      authenticated(staff, req, next);
    })
    .use((req, res) => res.json([auth.userOf(req) ?? null, req.session.hasSecondFactor ? req.session.staffId : null]));
}

/** Admits only users, and replies to `reload` whether their session is still there. */
export function serveSocketIo(require, server, sessions, userIn) {
  const io = new (require('socket.io').Server)(server, { destroyUpgrade: false });
  io.engine.use(sessions);
  io.use(({ request }, next) => next(userIn(request.session) ? undefined : new Error('log in first')));
  io.on('connection', (socket) =>
    socket.on('reload', (reply) => socket.request.session.reload((error) => reply(!error))),
  );
}

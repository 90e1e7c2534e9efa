// With `ADD_ONS`, the application also has Socket.IO, and logins whose responses begin in other ways than with `res.end`.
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

/** Admits only users, and replies to `reload` whether their session is still there. */
export function serveSocketIo(require, server, sessions, userIn) {
  const io = new (require('socket.io').Server)(server, { destroyUpgrade: false });
  io.engine.use(sessions);
  io.use(({ request }, next) => next(userIn(request.session) ? undefined : new Error('log in first')));
  io.on('connection', (socket) =>
    socket.on('reload', (reply) => socket.request.session.reload((error) => reply(!error))),
  );
}

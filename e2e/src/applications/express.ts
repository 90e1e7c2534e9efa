/** An Express application on any session store. */
import type { RequestListener } from 'node:http';
import express from 'express';
import session, { type Session, type Store } from 'express-session';

declare module 'express-session' {
  interface SessionData {
    user?: string;
    value?: string;
  }
}

/** Without it Express saves after the handler, and answers as if all were well when that fails. */
function saveNow(session: Session, done: (error?: unknown) => void): void {
  // The time to live starts anew only then.
  session.touch().save(done);
}

/** @param onChange is awaited before a change is acknowledged */
export function serveExpress(store: Store, lifetimeMs: number, onChange = async () => {}): RequestListener {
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
    saveNow(req.session, (error) => (error ? next(error) : onChange().then(() => res.json({}), next)));
  });
  app.get('/logout', (req, res, next) => {
    req.session.destroy((error) => (error ? next(error) : res.json({})));
  });
  app.get('/', (req, res) => {
    res.json({ user: req.session.user, values: [req.session.value] });
  });
  app.use(((error, _req, res, _next) => {
    if (!res.headersSent) res.status(503).send(String(error));
  }) as express.ErrorRequestHandler);
  return app;
}

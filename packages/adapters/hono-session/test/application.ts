import { type SessionEnv, useSession } from '@hono/session';
import { Hono } from 'hono';
import { HoldfastSessions, type HoldfastSessionsOptions } from '../src/index.ts';

/** For `e2e/src/outage`. */
export function serveHono(options: HoldfastSessionsOptions): (request: Request) => Response | Promise<Response> {
  const sessions = new HoldfastSessions({ user: ({ user }) => user as string | undefined, ...options });
  const app = new Hono<SessionEnv>();
  app.get('/careless', (context) => {
    void sessions.destroyByUser('nobody');
    return context.json({});
  });
  app.use(sessions.middleware());
  app.use(useSession({ secret: 'a'.repeat(32) }));
  app.get('/login/:user', async (context) => {
    await context.var.session.update({ user: context.req.param('user') });
    return context.json({});
  });
  app.get('/', async (context) => context.json((await context.var.session.get()) ?? {}));
  app.onError((_error, context) => context.json({}, 503));
  return (request) => app.fetch(request);
}

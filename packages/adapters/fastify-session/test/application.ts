import type { RequestListener } from 'node:http';
import fastifyCookie from '@fastify/cookie';
import { fastifySession } from '@fastify/session';
import { fastify } from 'fastify';
import { HoldfastStore, type HoldfastStoreOptions } from '../src/index.ts';

/** For `e2e/src/outage`. */
export async function serveFastify(options: HoldfastStoreOptions): Promise<RequestListener> {
  const store = new HoldfastStore(options);
  const app = fastify();
  app.get('/careless', async () => {
    void store.destroy('nobody');
    void store.set('nobody', { cookie: { originalMaxAge: null } } as never);
    return {};
  });
  await app.register(async (pages) => {
    await pages.register(fastifyCookie);
    await pages.register(fastifySession, {
      store,
      secret: 'a secret with the length of thirty-two characters',
      saveUninitialized: false,
      cookie: { secure: false, maxAge: 600_000 },
    });
    pages.get<{ Params: { user: string } }>('/login/:user', async (request) => {
      request.session.user = request.params.user;
      return {};
    });
    pages.get('/', async ({ session: { user } }) => ({ user }));
  });
  await app.ready();
  return (request, response) => app.routing(request, response);
}

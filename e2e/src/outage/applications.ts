/** Web applications that must live through an outage of the cluster. A store for another library adds its line here. */
import type { RequestListener } from 'node:http';
import type { Client } from '@holdfast/client';
import { serveBetterAuth } from '../../../packages/adapters/better-auth/test/application.ts';
import { serveExpress } from '../../../packages/adapters/express-session/test/application.ts';
import { serveFastify } from '../../../packages/adapters/fastify-session/test/application.ts';
import { serveHono } from '../../../packages/adapters/hono-session/test/application.ts';
import { serveKeyv5, serveKeyv6 } from '../../../packages/adapters/keyv/test/application.ts';
import { serveKoa } from '../../../packages/adapters/koa-session/test/application.ts';
import { createHoldfastSessionStorage } from '../../../packages/adapters/react-router/src/index.ts';
import { serveReactRouter } from '../../../packages/adapters/react-router/test/application.ts';
import type { SessionStoreOptions } from '../../../packages/adapters/session-store/src/index.ts';
import { serveUnstorage } from '../../../packages/adapters/unstorage/test/application.ts';
import { listenerOf } from './fetch-listener.ts';

interface ApplicationOptions extends Pick<SessionStoreOptions, 'onUnavailable' | 'onAvailability'> {
  readonly client: Client;
  readonly prefix: string;
  readonly timeoutMs: number;
}

/**
 * Answers `/login/NAME`, which makes a session; `/`, with `{ "user": NAME }` of the session; and `/careless`, which calls
 * the store and waits for nothing. What fails is answered with a status from 500 on.
 */
type Serve = (options: ApplicationOptions) => RequestListener | Promise<RequestListener>;

export const applications: Readonly<Record<string, Serve>> = {
  express: serveExpress,
  fastify: serveFastify,
  koa: serveKoa,
  hono: (options) => listenerOf(serveHono(options)),
  'react-router': (options) =>
    listenerOf(
      serveReactRouter(createHoldfastSessionStorage({ user: ({ user }) => user as string | undefined, ...options })),
    ),
  'keyv 5': serveKeyv5,
  'keyv 6': serveKeyv6,
  unstorage: serveUnstorage,
  'better-auth': serveBetterAuth,
};

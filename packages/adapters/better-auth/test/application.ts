import type { RequestListener } from 'node:http';
import { betterAuth } from 'better-auth';
import { memoryAdapter } from 'better-auth/adapters/memory';
import { toNodeHandler } from 'better-auth/node';
import { type SecondaryStorageOptions, secondaryStorage } from '../src/index.ts';

const origin = 'http://127.0.0.1:3000';

/**
 * `/login/NAME` signs a user up, `/` answers `{ "user": NAME }`, and all else is for Better Auth's own handler. Nobody
 * catches what Better Auth throws, as with that handler.
 */
export function serveBetterAuth(options: SecondaryStorageOptions): RequestListener {
  const auth = betterAuth({
    database: memoryAdapter({ user: [], session: [], account: [], verification: [] }),
    secret: 'a secret of at least thirty-two characters',
    baseURL: origin,
    emailAndPassword: {
      enabled: true,
      // The real one takes 100 ms of processor time, for good reason.
      password: { hash: async (password) => password, verify: async ({ hash, password }) => hash === password },
    },
    secondaryStorage: secondaryStorage(options),
    rateLimit: {
      enabled: true,
      window: 1,
      customRules: { '/sign-up/email': { window: 1, max: 100 }, '/sign-in/email': { window: 1, max: 100 } },
    },
    telemetry: { enabled: false },
    logger: { disabled: true },
  });
  const own = toNodeHandler(auth);
  return async (request, response) => {
    const [, page, name = ''] = (request.url ?? '/').split('/');
    if (page !== 'login' && page !== '') {
      request.url = `/api/auth/${page?.padEnd(600, '-')}`;
      return own(request, response);
    }
    const send = (path: string, init: RequestInit = {}) => {
      const headers = { 'content-type': 'application/json', origin, cookie: request.headers.cookie ?? '' };
      return auth.handler(new Request(`${origin}/api/auth/${path}`, { ...init, headers }));
    };
    const logIn = async () => {
      const body = JSON.stringify({ email: `${name}@example.com`, password: 'correct horse', name });
      const signedUp = await send('sign-up/email', { method: 'POST', body });
      // The user already exists, perhaps from an attempt that got no session.
      return signedUp.status === 422 ? send('sign-in/email', { method: 'POST', body }) : signedUp;
    };
    const reply = await (page === 'login' ? logIn() : send('get-session'));
    // Some failures are answered without a body.
    const { user } = (JSON.parse((await reply.text()) || '{}') ?? {}) as { user?: { name: string } };
    const cookies = reply.headers.getSetCookie();
    if (cookies.length > 0) response.setHeader('set-cookie', cookies);
    response.writeHead(reply.status).end(JSON.stringify({ user: user?.name }));
  };
}

import { randomUUID } from 'node:crypto';
import type { RequestListener } from 'node:http';

/** The store of a web application, as it calls it. */
export interface UserStore {
  read(key: string): Promise<unknown>;
  write(key: string, user: string): Promise<unknown>;
  /** Calls that the application does not wait for, where the library allows that. */
  careless?(): void;
}

/**
 * `/login/NAME` remembers a visitor by a cookie, `/` answers `{ "user": NAME }`. What fails, and a visitor who is not found,
 * is answered with 503.
 */
export function serveUsers(store: UserStore): RequestListener {
  return async ({ url = '/', headers }, response) => {
    const [, page, name = ''] = url.split('/');
    const key = headers.cookie?.split('=')[1] ?? randomUUID();
    try {
      if (page === 'careless') store.careless?.();
      if (page === 'login' && (await store.write(key, name)) === false) throw new Error('not written');
      const user = await store.read(key);
      if (typeof user !== 'string') throw new Error('not found');
      response.setHeader('set-cookie', `key=${key}`).end(JSON.stringify({ user }));
    } catch (error) {
      response.writeHead(503).end(JSON.stringify({ error: String(error) }));
    }
  };
}

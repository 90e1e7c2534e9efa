import type { CookieJar } from '../applications/site.ts';

type Page = {
  readonly user?: string | null;
  readonly cart?: string | null;
  /** A flash message, which only one page shows. */
  readonly message?: string | null;
};

/**
 * One instance of an application, as a browser sees it. Every method throws if its request fails. A request with a `gate` reads
 * its session, and then waits for that URL before it continues.
 */
export interface Shop {
  /** Changes the ID of an earlier session. */
  logIn(jar: CookieJar, user: string): Promise<unknown>;
  /** @param message is flashed after the logout, if the application can */
  logOut(jar: CookieJar, message?: string): Promise<unknown>;
  read(jar: CookieJar, gate?: string): Promise<Page>;
  /** Makes the application save the session. */
  keep(jar: CookieJar, cart: string, gate?: string): Promise<unknown>;
  /** Requests another route of the application, and resolves to the response's body. */
  get(jar: CookieJar, path: string, gate?: string): Promise<string>;
}

/** The routes of the applications in `programs`. */
export function plainShop(origin: string): Shop {
  const get: Shop['get'] = async (jar, path, gate) =>
    (await jar.fetch(`${origin}/${path}${gate === undefined ? '' : `?${new URLSearchParams({ gate })}`}`)).body;
  return {
    logIn: (jar, user) => get(jar, `login/${user}`),
    logOut: (jar, message) => get(jar, message === undefined ? 'logout' : `logout/${message}`),
    read: async (jar, gate) => JSON.parse(await get(jar, '', gate)),
    keep: (jar, cart, gate) => get(jar, `keep/${cart}`, gate),
    get,
  };
}

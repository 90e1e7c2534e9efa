/** A running application, as a browser sees it. Every method throws if its request fails. */
export interface Site {
  /** Gives a guest a session, with the value `guestValue`. Absent if `logIn` includes whatever precedes a login. */
  arrive?(jar: CookieJar): Promise<unknown>;
  /** Changes the ID of an earlier session. */
  logIn(jar: CookieJar, user: string): Promise<unknown>;
  /** Absent if the application keeps nothing but the login. */
  change?(jar: CookieJar, value: string): Promise<unknown>;
  read(jar: CookieJar): Promise<Page>;
  logOut(jar: CookieJar): Promise<unknown>;
}

interface Page {
  readonly user?: string | null;
  /** The session's value, by each way in which the application can find it. */
  readonly values?: readonly (string | null)[];
}

interface RequestOptions {
  readonly form?: Readonly<Record<string, string>>;
  /** Any other status is a failure. */
  readonly statuses?: readonly number[];
}

/** Longer than any recipe retries, so that no request is still running when its user sends the next one. */
const requestTimeoutMs = 75_000;

/** Keeps and deletes cookies as a browser does, and follows no redirect. */
export class CookieJar {
  readonly #cookies: Map<string, string>;

  constructor(original?: CookieJar) {
    this.#cookies = new Map(original === undefined ? [] : original.#cookies);
  }

  async fetch(url: string, { form, statuses = [200] }: RequestOptions = {}) {
    const response = await fetch(url, {
      headers: { cookie: [...this.#cookies].map((pair) => pair.join('=')).join('; ') },
      redirect: 'manual',
      signal: AbortSignal.timeout(requestTimeoutMs),
      ...(form && { method: 'POST', body: new URLSearchParams(form) }),
    });
    for (const cookie of response.headers.getSetCookie()) {
      const [, name = '', value = ''] = /^([^=]+)=([^;]*)/.exec(cookie) ?? [];
      if (value === '' || /; Max-Age=0/i.test(cookie)) this.#cookies.delete(name);
      else this.#cookies.set(name, value);
    }
    const [{ status, headers }, body] = [response, await response.text()];
    if (!statuses.includes(status)) throw new Error(`${status} ${body.replaceAll(/\s+/g, ' ').slice(0, 100)}`);
    return { status, body, location: headers.get('location') ?? '' };
  }
}

export const guestValue = 'guest';

/** A load balancer without sticky sessions: each request goes to a random instance. */
export function balanced(sites: readonly Site[]): Site {
  const any = (): Site => sites[Math.floor(Math.random() * sites.length)] as Site;
  return {
    ...(any().arrive && { arrive: async (jar) => any().arrive?.(jar) }),
    logIn: (jar, user) => any().logIn(jar, user),
    ...(any().change && { change: async (jar, value) => any().change?.(jar, value) }),
    read: (jar) => any().read(jar),
    logOut: (jar) => any().logOut(jar),
  };
}

/** The routes of the applications in `programs`. */
export function plainSite(origin: string): Site {
  return {
    arrive: (jar) => jar.fetch(`${origin}/keep/${guestValue}`),
    logIn: (jar, user) => jar.fetch(`${origin}/login/${user}`),
    change: (jar, value) => jar.fetch(`${origin}/keep/${value}`),
    read: async (jar) => JSON.parse((await jar.fetch(origin)).body),
    logOut: (jar) => jar.fetch(`${origin}/logout`),
  };
}

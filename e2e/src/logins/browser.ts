import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { text } from 'node:stream/consumers';

const REQUEST_TIMEOUT_MS = 75_000;

export interface Reply {
  readonly status: number;
  readonly body: string;
  /** Its `Set-Cookie` headers. */
  readonly cookies: readonly string[];
  readonly location?: string | undefined;
}

export const FIREFOX = 'Mozilla/5.0 (Windows NT 10.0; Win64; x64; rv:140.0) Gecko/20100101 Firefox/140.0';

/** Keeps and deletes cookies, sends exactly the given headers, and follows no redirect. */
export class Browser {
  readonly cookies = new Map<string, string>();
  readonly headers: Readonly<Record<string, string>>;

  constructor(headers: Readonly<Record<string, string>> = { 'user-agent': FIREFOX }) {
    this.headers = headers;
  }

  /** Another browser with the same cookies, except for the named ones. */
  copy(...without: readonly (string | undefined)[]): Browser {
    const copy = new Browser(this.headers);
    for (const [name, value] of this.cookies) if (!without.includes(name)) copy.cookies.set(name, value);
    return copy;
  }

  /** Sends `POST` if there is a form, and otherwise `GET`. */
  async fetch(url: string, form?: Readonly<Record<string, string>>): Promise<Reply> {
    // With a string as the body, Node.js would encode the headers as UTF-8 too, although they are bytes already.
    const body = form && Buffer.from(`${new URLSearchParams(form)}`);
    const headers = {
      ...this.headers,
      ...(this.cookies.size > 0 && { cookie: [...this.cookies].map((pair) => pair.join('=')).join('; ') }),
      ...(form && { 'content-type': 'application/x-www-form-urlencoded' }),
    };
    // Without keep-alive, no request waits behind a held one in a server that gives each connection to one worker.
    const options = { method: form ? 'POST' : 'GET', headers, agent: false };
    const sent = request(url, { ...options, signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS) }).end(body);
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    const cookies = response.headers['set-cookie'] ?? [];
    for (const cookie of cookies) {
      const [, name = '', value = ''] = /^([^=]+)=([^;]*)/.exec(cookie) ?? [];
      if (value === '' || lifetimeMsOf(cookie) <= 0) this.cookies.delete(name);
      else this.cookies.set(name, value);
    }
    return {
      status: response.statusCode ?? 0,
      body: await text(response),
      cookies,
      location: response.headers.location,
    };
  }
}

/** How long a `Set-Cookie` header keeps its cookie. NaN means until the browser closes. */
export function lifetimeMsOf(cookie: string): number {
  const maxAgeS = /; *max-age=(-?\d+)/i.exec(cookie)?.[1];
  if (maxAgeS !== undefined) return Number(maxAgeS) * 1_000;
  return Date.parse(/; *expires=([^;]+)/i.exec(cookie)?.[1] ?? '') - Date.now();
}

import assert from 'node:assert/strict';
import { Browser, FIREFOX, type Reply } from '../logins/browser.ts';

const REDIRECTS_MAX = 10;
export const SESSION_COOKIE = 'authjs.session-token';

/** A browser that uses Auth.js's routes. */
export class Visitor {
  readonly browser: Browser;
  readonly #base: string;

  /** @param base the URL of Auth.js's routes @param account who the browser is at the provider */
  constructor(base: string, account: string) {
    this.#base = base;
    this.browser = new Browser({ 'user-agent': FIREFOX, 'x-account': account });
  }

  get cookie(): string | undefined {
    return this.browser.cookies.get(SESSION_COOKIE);
  }

  /** Another browser, which has only this one's session cookie. */
  thief(account = 'thief'): Visitor {
    const thief = new Visitor(this.#base, account);
    thief.browser.cookies.set(SESSION_COOKIE, this.cookie ?? assert.fail('there is no session cookie'));
    return thief;
  }

  get(action: string): Promise<Reply> {
    return this.browser.fetch(`${this.#base}/${action}`);
  }

  async post(action: string, form: Readonly<Record<string, string>> = {}): Promise<Reply> {
    const { csrfToken } = JSON.parse((await this.get('csrf')).body);
    return this.browser.fetch(`${this.#base}/${action}`, { csrfToken, ...form });
  }

  /** Follows the redirects through the provider `idp`. Resolves to the response of Auth.js's callback. */
  async trySignIn(): Promise<Reply> {
    let url = this.#base;
    let reply = await this.post('signin/idp');
    for (let count = 0; !url.startsWith(`${this.#base}/callback/`); count += 1) {
      assert.ok(reply.location && count < REDIRECTS_MAX, `${url}: ${reply.status} ${reply.body}`);
      url = new URL(reply.location, url).href;
      reply = await this.browser.fetch(url);
    }
    return reply;
  }

  async signIn(): Promise<this> {
    const reply = await this.trySignIn();
    assert.ok(this.cookie, JSON.stringify(reply));
    return this;
  }

  /** The ID of the session's user. */
  async user(): Promise<string | undefined> {
    const { status, body } = await this.get('session');
    assert.equal(status, 200, body);
    return JSON.parse(body)?.user.id;
  }
}

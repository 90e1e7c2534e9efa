import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { freePort } from '../../../bench/src/free-port.ts';
import { Program } from '../program.ts';
import { clientId } from './identity-provider.ts';
import type { CookieJar, Site } from './user.ts';

/** oauth2-proxy in front of a static page. */
export class Oauth2Proxy extends Program implements Site {
  readonly pauseMs = 400;
  readonly #origin: string;

  /** @param settings of its session store */
  static async start(directory: string, issuer: string, settings: string): Promise<Oauth2Proxy> {
    const port = await freePort();
    const file = join(directory, `oauth2-proxy-${port}.cfg`);
    await writeFile(file, settings);
    const proxy = new Oauth2Proxy(`127.0.0.1:${port}`, issuer, file);
    await proxy.until(() => fetch(`${proxy.#origin}/ping`).catch(() => undefined), 60_000, 100);
    return proxy;
  }

  private constructor(address: string, issuer: string, config: string) {
    const options = {
      config,
      'http-address': address,
      'redirect-url': `http://${address}/oauth2/callback`,
      upstream: 'static://200',
      provider: 'oidc',
      'oidc-issuer-url': issuer,
      'client-id': clientId,
      'client-secret': 'unchecked',
      'email-domain': '*',
      'cookie-secret': randomBytes(16).toString('hex'),
      'cookie-secure': false,
      'request-logging': false,
    };
    const flags = Object.entries(options).map(([name, value]) => `--${name}=${value}`);
    super(['oauth2-proxy', ...flags], { env: { PATH: process.env.PATH } });
    this.#origin = `http://${address}`;
  }

  async logIn(jar: CookieJar): Promise<void> {
    let url = `${this.#origin}/oauth2/start`;
    for (const step of ['start', 'authorization', 'callback']) {
      const response = await jar.fetch(url);
      await response.text();
      assert.equal(response.status, 302, `the ${step} of a login returned ${response.status}`);
      url = response.headers.get('location') ?? '';
    }
  }

  async isLoggedIn(jar: CookieJar): Promise<boolean> {
    const response = await jar.fetch(this.#origin);
    await response.text();
    // 403 is its sign-in page.
    assert.ok(response.status === 200 || response.status === 403, `a page returned ${response.status}`);
    return response.status === 200;
  }
}

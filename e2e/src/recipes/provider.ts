/** An OpenID Connect provider, which signs a browser in as the account in its header `x-account`. */
import assert from 'node:assert/strict';
import { generateKeyPairSync, type KeyObject } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Provider } from 'oidc-provider';
import type { Browser } from '../logins/browser.ts';

export const client = { clientId: 'shop', clientSecret: 'secret' };

export interface Server extends Disposable {
  readonly origin: string;
}

export async function listen(listener: RequestListener): Promise<Server> {
  const server = createServer(listener).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { origin, [Symbol.dispose]: () => server.close().closeAllConnections() };
}

export interface IdentityProvider extends Server {
  readonly privateKey: KeyObject;
  /** Ends the browser's session, and resolves to the logout token that the client got, and its response's status. */
  logOut(browser: Browser, by: 'sid' | 'sub'): Promise<{ token: string; status: number }>;
}

export async function startProvider(redirectUris: string[], logoutUri?: string): Promise<IdentityProvider> {
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2_048 });
  const server = await listen(async (request, response) => {
    if (!request.url?.startsWith('/interaction/')) return provider.callback()(request, response);
    const accountId = String(request.headers['x-account']);
    const grant = new provider.Grant({ accountId, clientId: client.clientId });
    grant.addOIDCScope('openid');
    const consent = { grantId: await grant.save() };
    return provider.interactionFinished(request, response, { login: { accountId }, consent });
  });
  const deliveries: { token: string; status: number }[] = [];
  const provider: Provider = new Provider(server.origin, {
    clients: [
      {
        client_id: client.clientId,
        client_secret: client.clientSecret,
        redirect_uris: redirectUris,
        ...(logoutUri && { backchannel_logout_uri: logoutUri, backchannel_logout_session_required: true }),
      },
    ],
    jwks: { keys: [{ ...privateKey.export({ format: 'jwk' }), kid: 'first' }] },
    cookies: { keys: [crypto.randomUUID()] },
    ttl: { AccessToken: 600, Grant: 600, IdToken: 600, Interaction: 600, Session: 600 },
    findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub }) }),
    features: {
      devInteractions: { enabled: false },
      backchannelLogout: { enabled: true },
      rpInitiatedLogout: { logoutSource: (context, form) => void Object.assign(context, { body: form }) },
    },
    // By default, the provider does not connect to loopback.
    async fetch(url, options) {
      const body = new URLSearchParams(String(options?.body));
      const response = await fetch(url, { method: 'POST', body });
      deliveries.push({ token: body.get('logout_token') ?? '', status: response.status });
      return response;
    },
  });
  return {
    ...server,
    privateKey,
    async logOut(browser, by) {
      const registered = (await provider.Client.find(client.clientId)) ?? assert.fail();
      const { body } = await browser.fetch(`${server.origin}/session/end`);
      const xsrf = /name="xsrf" value="(.+?)"/.exec(body)?.[1] ?? assert.fail(body);
      Object.assign(registered, { backchannelLogoutSessionRequired: by === 'sid' });
      await browser.fetch(`${server.origin}/session/end/confirm`, { xsrf, logout: 'yes' });
      Object.assign(registered, { backchannelLogoutSessionRequired: true });
      return deliveries.pop() ?? assert.fail('the provider sent no logout token');
    },
  };
}

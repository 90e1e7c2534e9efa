import { randomBytes } from 'node:crypto';
import { clientId, defaultIssuer } from './identity-provider.ts';
import type { Site } from './site.ts';

/** Shared by all instances. */
const cookieSecret = randomBytes(16).toString('hex');

/** oauth2-proxy in front of a static page. */
export function oauth2ProxyCommand(address: string, lifetimeS: number, issuer = defaultIssuer): string[] {
  const options = {
    config: 'recipe.toml',
    'http-address': address,
    'redirect-url': `http://${address}/oauth2/callback`,
    upstream: 'static://200',
    provider: 'oidc',
    'oidc-issuer-url': issuer,
    'client-id': clientId,
    'client-secret': 'unchecked',
    'email-domain': '*',
    'cookie-secret': cookieSecret,
    'cookie-secure': false,
    'cookie-expire': `${lifetimeS}s`,
    'request-logging': false,
  };
  return ['oauth2-proxy', ...Object.entries(options).map(([name, value]) => `--${name}=${value}`)];
}

export function oauth2ProxySite(origin: string): Site {
  return {
    async logIn(jar) {
      const { location: authorization } = await jar.fetch(`${origin}/oauth2/start`, { statuses: [302] });
      const { location: callback } = await jar.fetch(authorization, { statuses: [302] });
      await jar.fetch(callback, { statuses: [302] });
    },
    // 403 is its sign-in page.
    read: async (jar) => ({ user: (await jar.fetch(origin, { statuses: [200, 403] })).status === 200 ? 'user' : null }),
    logOut: (jar) => jar.fetch(`${origin}/oauth2/sign_out`, { statuses: [302] }),
  };
}

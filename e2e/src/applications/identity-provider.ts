import { generateKeyPairSync, sign } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';

export const clientId = 'holdfast-test';
/** Fixed, for a runner that has a network namespace of its own. */
export const defaultIssuer = 'http://127.0.0.1:9000';

/**
 * An OpenID Connect provider on loopback that logs in whoever asks, each time as a new subject.
 * @param hasEnded whether a subject's session has ended, so that its tokens are not renewed
 */
export async function startIdentityProvider(
  issuer = defaultIssuer,
  tokenLifetimeS = 86_400,
  hasEnded = (_subject: string): boolean => false,
): Promise<Disposable> {
  const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2_048 });
  const idToken = (sub: string): string => {
    const exp = Math.floor(Date.now() / 1_000) + 86_400;
    const claims = { iss: issuer, aud: clientId, sub, email: 'user@example.test', email_verified: true, exp };
    const parts = [{ alg: 'RS256' }, claims].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'));
    return [...parts, sign('sha256', Buffer.from(parts.join('.')), privateKey).toString('base64url')].join('.');
  };
  const documents: Readonly<Record<string, (subject: string) => object>> = {
    '/.well-known/openid-configuration': () => ({
      issuer,
      authorization_endpoint: `${issuer}/authorize`,
      token_endpoint: `${issuer}/token`,
      jwks_uri: `${issuer}/keys`,
    }),
    '/keys': () => ({ keys: [publicKey.export({ format: 'jwk' })] }),
    '/token': (subject) => ({
      access_token: 'access',
      refresh_token: subject,
      token_type: 'Bearer',
      expires_in: tokenLifetimeS,
      id_token: idToken(subject),
    }),
  };
  const server = createServer(async (request, response) => {
    const { pathname, searchParams } = new URL(request.url ?? '', issuer);
    const form = new URLSearchParams(await text(request).catch(() => ''));
    const refreshed = form.get('refresh_token');
    const document = documents[pathname]?.(refreshed ?? form.get('code') ?? '');
    if (pathname === '/authorize') {
      const query = new URLSearchParams({ code: crypto.randomUUID(), state: searchParams.get('state') ?? '' });
      response.writeHead(302, { location: `${searchParams.get('redirect_uri')}?${query}` }).end();
    } else if (refreshed !== null && hasEnded(refreshed))
      response.writeHead(400, { 'content-type': 'application/json' }).end('{"error":"invalid_grant"}');
    else if (document === undefined) response.writeHead(404).end();
    else response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(document));
  });
  await once(server.listen(Number(new URL(issuer).port), '127.0.0.1'), 'listening');
  return { [Symbol.dispose]: () => void server.close().closeAllConnections() };
}

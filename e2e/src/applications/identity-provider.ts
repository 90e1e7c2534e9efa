import { generateKeyPairSync, sign } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';

export const clientId = 'holdfast-test';
/** Fixed, because the runner has a network namespace of its own. */
const port = 9_000;
export const issuer = `http://127.0.0.1:${port}`;

/** An OpenID Connect provider on loopback that logs in whoever asks. */
export async function startIdentityProvider(): Promise<Disposable> {
  const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2_048 });
  const idToken = (): string => {
    const exp = Math.floor(Date.now() / 1_000) + 86_400;
    const claims = { iss: issuer, aud: clientId, sub: 'user', email: 'user@example.test', email_verified: true, exp };
    const parts = [{ alg: 'RS256' }, claims].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'));
    return [...parts, sign('sha256', Buffer.from(parts.join('.')), privateKey).toString('base64url')].join('.');
  };
  const documents: Readonly<Record<string, () => object>> = {
    '/.well-known/openid-configuration': () => ({
      issuer,
      authorization_endpoint: `${issuer}/authorize`,
      token_endpoint: `${issuer}/token`,
      jwks_uri: `${issuer}/keys`,
    }),
    '/keys': () => ({ keys: [publicKey.export({ format: 'jwk' })] }),
    '/token': () => ({ access_token: 'access', token_type: 'Bearer', expires_in: 86_400, id_token: idToken() }),
  };
  const server = createServer((request, response) => {
    const { pathname, searchParams } = new URL(request.url ?? '', issuer);
    const document = documents[pathname]?.();
    if (pathname === '/authorize') {
      const query = new URLSearchParams({ code: 'code', state: searchParams.get('state') ?? '' });
      response.writeHead(302, { location: `${searchParams.get('redirect_uri')}?${query}` }).end();
    } else if (document === undefined) response.writeHead(404).end();
    else response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(document));
  });
  await once(server.listen(port, '127.0.0.1'), 'listening');
  return { [Symbol.dispose]: () => void server.close().closeAllConnections() };
}

/** An application that runs all recipes, with its identity provider. */
import { text } from 'node:stream/consumers';
import { createStorage } from 'unstorage';
import { type AuthConfig, adapterFor, auth } from './auth-core.ts';
import { loadRecipes, type Recipes } from './manual.ts';
import { requestHeaders } from './next-headers.ts';
import { client, type IdentityProvider, listen, startProvider } from './provider.ts';
import { Visitor } from './visitor.ts';

/** The configurations of Auth.js. `linking` has JWTs and an adapter, and `plain` has no recipe. */
const setups = ['jwt', 'linking', 'database', 'provider', 'plain'] as const;
type Setup = (typeof setups)[number];

type CallbackParameters = Partial<Record<'token' | 'session' | 'user', Record<string, unknown>>>;

export interface Site extends AsyncDisposable {
  readonly recipes: Recipes;
  readonly provider: IdentityProvider;
  readonly configs: Readonly<Record<Setup, AuthConfig>>;
  /** The last link that the provider `mail` of the setup `database` has sent to each address. */
  readonly links: ReadonlyMap<string, string>;
  visitor(setup: Setup, account: string): Visitor;
  /** Resolves to the response's status. */
  postLogoutToken(token: string): Promise<number>;
}

/** @param url of Holdfast's Redis protocol */
export async function startSite(directory: string, url: string): Promise<Site> {
  function route(request: Request): Promise<Response> {
    const name = new URL(request.url).pathname.split('/')[1];
    if (name === 'logout') return recipes.backChannelLogout(request, (sub) => `idp:${sub}`);
    return requestHeaders.run(request.headers, () => auth(request, configs[name as Setup]));
  }
  const server = await listen(async (incoming, outgoing) => {
    const { method = 'GET', url: path } = incoming;
    const headers = incoming.headers as Record<string, string>;
    const body = method === 'POST' ? await text(incoming) : null;
    const request = new Request(server.origin + path, { method, headers, body });
    const response = await route(request).catch((error) => new Response(String(error), { status: 500 }));
    outgoing.writeHead(response.status, [...response.headers].flat()).end(await response.text());
  });
  const logoutUri = `${server.origin}/logout`;
  const callbacks = setups.map((setup) => `${server.origin}/${setup}/callback/idp`);
  const provider = await startProvider(callbacks, logoutUri);
  const secret = crypto.randomUUID();
  const recipes = await loadRecipes(directory, {
    HOLDFAST_URL: url,
    AUTH_SECRET: secret,
    OIDC_ISSUER: provider.origin,
    OIDC_CLIENT_ID: client.clientId,
    OIDC_JWKS_URI: `${provider.origin}/jwks`,
  });
  const configOf = (setup: Setup): AuthConfig => ({
    basePath: `/${setup}`,
    secret,
    trustHost: true,
    providers: [{ id: 'idp', name: 'Provider', type: 'oidc', issuer: provider.origin, ...client }],
    callbacks: {
      // Many applications let the client update its token like this.
      jwt: ({ token, session }: CallbackParameters) => ({ ...token, ...session }),
      session: ({ token, user }: CallbackParameters) => ({ user: { id: user?.id ?? token?.sub } }),
    },
  });
  const adapter = adapterFor(createStorage());
  const links = new Map<string, string>();
  const sendVerificationRequest = ({ identifier, url }: { identifier: string; url: string }) =>
    links.set(identifier, url);
  const database = configOf('database');
  // Once Auth.js has seen a provider of this type, it refuses every configuration without an adapter. It overlooks `options`.
  const mail = { id: 'mail', name: 'Email', options: { type: 'email', sendVerificationRequest } };
  const providers = [database.providers, mail].flat();
  const configs = {
    jwt: recipes.withJwts(configOf('jwt')),
    linking: recipes.withJwts({ ...configOf('linking'), adapter, session: { strategy: 'jwt' } }),
    database: recipes.withDatabase({ ...database, providers, adapter }),
    provider: recipes.withProvider(configOf('provider')),
    plain: configOf('plain'),
  };
  return {
    recipes,
    provider,
    configs,
    links,
    visitor: (setup, account) => new Visitor(`${server.origin}/${setup}`, account),
    async postLogoutToken(token) {
      const response = await fetch(logoutUri, { method: 'POST', body: new URLSearchParams({ logout_token: token }) });
      await response.text();
      return response.status;
    },
    async [Symbol.asyncDispose]() {
      server[Symbol.dispose]();
      provider[Symbol.dispose]();
      await recipes[Symbol.asyncDispose]();
    },
  };
}

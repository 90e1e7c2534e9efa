/** The manual's recipes for Auth.js and tokens in a built Next.js application, through each form of `auth()`. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { ProxyProcess } from '../proxy-process.ts';
import type { Toolchain } from '../toolchains/project.ts';
import { filesOf } from './manual.ts';
import { client, startProvider } from './provider.ts';
import { Visitor } from './visitor.ts';

const application = {
  'auth.js': `import { UnstorageAdapter } from '@auth/unstorage-adapter';
    import NextAuth from 'next-auth';
    import { createStorage } from 'unstorage';
    import files from 'unstorage/drivers/fs-lite';
    import { withLogins as withDatabase } from './lib/auth-adapter.js';
    import { withLogins as withJwts } from './lib/auth-logins.js';
    const config = {
      providers: [{ id: 'idp', name: 'Provider', type: 'oidc', issuer: process.env.ISSUER, ...${JSON.stringify(client)} }],
      callbacks: { session: ({ token, user }) => ({ user: { id: user?.id ?? token.sub } }) },
    };
    const adapter = UnstorageAdapter(createStorage({ driver: files({ base: 'tables' }) }));
    export const { auth, handlers, signOut } = NextAuth(
      process.env.STRATEGY === 'jwt' ? withJwts(config) : withDatabase({ ...config, adapter }),
    );`,
  'proxy.js': `import { auth } from './auth.js';
    export default auth((request) => new Response('<p>' + (request.auth?.user.id ?? 'nobody') + '</p>'));
    export const config = { matcher: '/proxied' };`,
  'app/layout.js': 'export default ({ children }) => <html><body>{children}</body></html>;',
  'app/page.js': `import { auth } from '../auth.js';
    export default async () => <p>{(await auth())?.user.id ?? 'nobody'}</p>;`,
  'app/api/auth/[...nextauth]/route.js': `import { handlers } from '../../../../auth.js';
    export const { GET, POST } = handlers;`,
  'app/wrapped/route.js': `import { auth, signOut } from '../../auth.js';
    export const GET = auth((request) => new Response('<p>' + (request.auth?.user.id ?? 'nobody') + '</p>'));
    export const POST = () => signOut({ redirect: false }).then(() => new Response());`,
  'app/tokens/route.js': `import { authenticateToken, createToken } from '../../lib/api-tokens.js';
    import { currentLogin } from '../../lib/current-login.js';
    import { logIn, refresh } from '../../lib/refresh-tokens.js';
    export async function GET(request) {
      const caller = await currentLogin(request);
      return Response.json({ api: await createToken(caller, 'deploy'), refresh: (await logIn(caller.user)).refresh_token });
    }
    export async function POST(request) {
      const form = await request.formData();
      return Response.json([await authenticateToken(form.get('api')), await refresh(form.get('refresh'))].map(Boolean));
    }`,
};

export const nextAuth: Toolchain = {
  packages: [
    ...['next@16.5.0', 'react@19', 'react-dom@19', 'next-auth@5.0.0-beta.32'],
    ...['@auth/unstorage-adapter@2', 'unstorage@1', 'jose@6', 'redis@6'],
  ],
  async check(project) {
    const files = { ...(await filesOf('docs/using/tokens.md')), ...(await filesOf('docs/using/nextjs.md')) };
    await using proxy = await ProxyProcess.start(project.cluster.addresses);
    const port = await freePort();
    const origin = `http://localhost:${port}`;
    using provider = await startProvider([`${origin}/api/auth/callback/idp`]);
    const key = randomBytes(32).toString('hex');
    const variables = `HOLDFAST_URL=redis://${proxy.address}\nAUTH_URL=${origin}\nAUTH_SECRET=${key}\nJWT_KEY=${key}`;
    await project.write({ ...files, ...application, '.env.local': `${variables}\nISSUER=${provider.origin}\n` });
    await proxy.kill();
    await project.run('next', 'build');
    await proxy.restart();

    const pages = ({ browser }: Visitor) =>
      Promise.all(['/', '/wrapped', '/proxied'].map((path) => browser.fetch(origin + path)));
    async function assertUser(visitor: Visitor, user: string): Promise<void> {
      for (const { body } of await pages(visitor)) assert.equal(/<p>(.*?)<\/p>/.exec(body)?.[1], user, body);
    }

    for (const STRATEGY of ['jwt', 'database']) {
      await using server = project.start(['next', 'start', '--hostname', 'localhost'], { PORT: `${port}`, STRATEGY });
      await server.printed(/Ready/);
      const signIn = () => new Visitor(`${origin}/api/auth`, 'ada').signIn();
      const [visitor, other] = [await signIn(), await signIn()];
      const user = (await visitor.user()) ?? assert.fail();

      await proxy.kill();
      const signOuts = [visitor.post('signout'), visitor.browser.fetch(`${origin}/wrapped`, {})];
      const replies = [...(await Promise.all([visitor.get('session'), ...signOuts])), ...(await pages(visitor))];
      for (const { status, cookies } of replies) assert.deepEqual({ status, cookies }, { status: 500, cookies: [] });
      await proxy.restart();
      await assertUser(visitor, user);

      const thief = visitor.thief();
      await visitor.browser.fetch(`${origin}/wrapped`, {});
      await assertUser(thief, 'nobody');
      await assertUser(other, user);

      const tokens = STRATEGY === 'jwt' && JSON.parse((await other.browser.fetch(`${origin}/tokens`)).body);
      const useTokens = async () => (await thief.browser.fetch(`${origin}/tokens`, tokens)).body;
      if (tokens) assert.equal(await useTokens(), '[true,true]');
      await project.cluster.run('delete', '--user', user);
      await assertUser(other.thief(), 'nobody');
      if (tokens) assert.equal(await useTokens(), '[false,false]');
    }
  },
};

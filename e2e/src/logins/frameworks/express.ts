import { mkdir, readdir, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { PASSWORD } from '../app.ts';
import type { Variant } from '../cases/index.ts';
import type { Framework, Settings, Workspace } from '../framework.ts';
import { inClone } from '../workspace.ts';
import { expressCases, openWebSocket } from './express-cases.ts';
import { removals } from './express-removals.ts';

export const expressProgram = inClone('e2e/src/logins/programs/express.mjs');
const libraries = ['connect-redis', 'express-session', 'ioredis', 'passport', 'passport-local', 'redis', 'ws'];
/** Only the cases of express-cases.ts load them. */
const addOns = ['@trpc/server', 'compression', 'socket.io'];

/** Bundles and minifies only this package, in place of `npm pack`, and links the libraries that the clone has installed. */
async function linkPackage({ shared, source, run }: Workspace, express: string, format: 'esm' | 'cjs'): Promise<void> {
  const folder = join(shared, 'node_modules/holdfast');
  for (const one of [folder, join(shared, 'node_modules/@trpc')]) await mkdir(one, { recursive: true });
  const file = `logins.${format === 'esm' ? 'mjs' : 'cjs'}`;
  const flags = [
    '--bundle',
    '--minify',
    '--platform=node',
    '--packages=external',
    '--tsconfig-raw={}',
    `--format=${format}`,
  ];
  await run(
    [inClone('node_modules/.bin/esbuild'), join(source, 'src/index.ts'), ...flags, `--outfile=${file}`],
    folder,
  );
  await writeFile(join(folder, 'package.json'), JSON.stringify({ exports: { './express-logins': `./${file}` } }));
  const link = (name: string, as: string) =>
    symlink(inClone(`e2e/node_modules/${name}`), join(shared, 'node_modules', as));
  await Promise.all([link(express, 'express'), ...[...libraries, ...addOns].map((name) => link(name, name))]);
}

async function installPackage({ shared, origin, gitUrl, run }: Workspace): Promise<void> {
  if (origin === 'file')
    await run(['npm', 'pack', '--ignore-scripts=false', '--pack-destination', shared], inClone('.'));
  const holdfast = origin === 'file' ? `./${(await readdir(shared))[0]}` : `git+${gitUrl}`;
  await run(['npm', 'install', '--prefix', shared, '--allow-git=root', holdfast, 'express', ...libraries]);
}

/** The options that the manual's sample leaves out. */
function optionsOf({ ADDRESSES, LIMIT, MAX_AGE_S, TENANT }: Settings): string {
  const limit = `${TENANT ? 'async () => ' : ''}${LIMIT || undefined}`;
  return `limit: ${limit}, lifetime: ${MAX_AGE_S || undefined}${ADDRESSES === '0' ? ', addresses: false' : ''}`;
}

/** The test application's logins put the user where Passport does, or into `userId`. */
function userOf({ TENANT }: Settings): string {
  const id = '(session.passport?.user ?? session.userId)';
  return TENANT ? `${id} && '${TENANT}:' + ${id}` : id;
}

/** What the manual's page of devices needs from the application. A user of single sign-on has no password. */
const ACCOUNTS = `
  export const hasPassword = (req) => !(req.user?.id ?? req.session.userId).startsWith('sso');
  export const isPassword = (req, password) => hasPassword(req) && password === '${PASSWORD}';`;

/** @param client the code that makes a client for the package, in place of the option `url` */
function variant(express: string, format: 'esm' | 'cjs', client?: (url: URL) => string): Framework {
  const replacements = (settings: Settings) => {
    const { SESSIONS_URL, LOGINS_URL } = settings;
    const { host, password } = new URL(SESSIONS_URL);
    const hasClient = client !== undefined && LOGINS_URL.startsWith('redis');
    return {
      ...(hasClient && { "url: 'redis://:TOKEN@127.0.0.1:6379'": `client: ${client(new URL(LOGINS_URL))}` }),
      "createClient({ password: 'TOKEN' })": `createClient({ url: '${SESSIONS_URL}' })`,
      'redis://127.0.0.1:6379': `redis://${host}`,
      "password: 'TOKEN'": `password: '${password}'`,
      './sessions.mjs': './recipe.mjs',
      "prefix: 'shop:'": `prefix: 'shop:', ${optionsOf(settings)}`,
      '=> session.user,': `=> ${userOf(settings)},`,
    };
  };
  return {
    source: 'packages/adapters/express-logins',
    prepare: (workspace) =>
      workspace.origin === 'path' ? linkPackage(workspace, express, format) : installPackage(workspace),
    files: {
      'recipe.mjs': ['node-redis', 'express'],
      'logins.mjs': ['express-logins', 'express-authenticated'],
      'devices.mjs': ['express-devices'],
    },
    replacements,
    async command({ directory, settings }) {
      await writeFile(join(directory, 'accounts.mjs'), ACCOUNTS);
      return ['env', `NODE_ENV=${settings.PRODUCTION && 'production'}`, process.execPath, expressProgram];
    },
    transition: (_, users) => [process.execPath, expressProgram, 'transition', ...users],
    cookies: { session: 'connect.sid' },
    requests: { outside: openWebSocket },
  };
}

const ioredis = ({ href }: URL): string => `new (await import('ioredis')).Redis('${href}').on('error', () => {})`;
const ioredisCluster = ({ host, password }: URL): string =>
  `new (await import('ioredis')).Cluster(['${host}'], { redisOptions: { password: '${password}' } }).on('error', () => {})`;
const nodeRedisCluster = ({ host, password }: URL): string =>
  `await (await import('redis')).createCluster({ rootNodes: [{ url: 'redis://${host}' }], defaults: { password: '${password}' } })
    .on('error', () => {}).connect()`;

const OWN_CLIENT = "the application's own cluster client fails to connect, and reports why";
const cluster = { isCluster: true, notApplicable: { 'wrong-url': OWN_CLIENT, 'wrong-token': OWN_CLIENT } };
const passport = { env: { AUTHENTICATION: 'passport' } };

export const expressVariants: Readonly<Record<string, Variant>> = {
  'Express with Passport': {
    ...variant('express', 'esm'),
    ...passport,
    ownCases: expressCases,
    installations: ['file', 'git'],
    isInCi: true,
  },
  'Express 4 with its own login on ioredis': { ...variant('express4', 'cjs', ioredis), ownCases: expressCases },
  // Passport keeps rule 2 and part of rule 9 by itself, so the removals need an application that does not.
  'Express with its own login': { ...variant('express', 'cjs'), ownCases: expressCases, removals },
  'Express on a cluster client of node-redis': { ...variant('express', 'esm', nodeRedisCluster), ...cluster },
  'Express on a cluster client of ioredis': { ...variant('express4', 'esm', ioredisCluster), ...passport, ...cluster },
};

const sharing = variant('express', 'esm', () => "(await import('./recipe.mjs')).client");
/** The package uses the client of the sessions. */
export const expressOnOneConnection: Framework = {
  ...sharing,
  ...passport,
  replacements: (settings) => ({ 'const client': 'export const client', ...sharing.replacements?.(settings) }),
};

import { mkdir, readdir, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Framework, Removal, Settings, Workspace } from '../framework.ts';
import { inClone } from '../workspace.ts';

export const expressProgram = inClone('e2e/src/logins/programs/express.mjs');
const libraries = ['connect-redis', 'express-session', 'ioredis', 'passport', 'passport-local', 'redis'];

/** Bundles only this package, in place of `npm pack`, and links the libraries that the clone has installed. */
async function linkPackage({ shared, source, run }: Workspace, express: string, format: 'esm' | 'cjs'): Promise<void> {
  const folder = join(shared, 'node_modules/holdfast');
  await mkdir(folder, { recursive: true });
  const file = `logins.${format === 'esm' ? 'mjs' : 'cjs'}`;
  const flags = ['--bundle', '--platform=node', '--packages=external', '--tsconfig-raw={}', `--format=${format}`];
  await run(
    [inClone('node_modules/.bin/esbuild'), join(source, 'src/index.ts'), ...flags, `--outfile=${file}`],
    folder,
  );
  await writeFile(join(folder, 'package.json'), JSON.stringify({ exports: { './express-logins': `./${file}` } }));
  const link = (name: string, as: string) =>
    symlink(inClone(`e2e/node_modules/${name}`), join(shared, 'node_modules', as));
  await Promise.all([link(express, 'express'), ...libraries.map((name) => link(name, name))]);
}

async function installPackage({ shared, origin, gitUrl, run }: Workspace): Promise<void> {
  if (origin === 'file')
    await run(['npm', 'pack', '--ignore-scripts=false', '--pack-destination', shared], inClone('.'));
  const holdfast = origin === 'file' ? `./${(await readdir(shared))[0]}` : `git+${gitUrl}`;
  await run(['npm', 'install', '--prefix', shared, '--allow-git=root', holdfast, 'express', ...libraries]);
}

/** @param client the code that makes a client for the package, in place of the option `url` */
function variant(express: string, format: 'esm' | 'cjs', client?: (url: URL) => string): Framework {
  const replacements = ({ SESSIONS_URL, LOGINS_URL, LIMIT, MAX_AGE_S }: Settings) => {
    const { host, password } = new URL(SESSIONS_URL);
    const hasClient = client !== undefined && LOGINS_URL.startsWith('redis');
    return {
      ...(hasClient && { "url: 'redis://:TOKEN@127.0.0.1:6379'": `client: ${client(new URL(LOGINS_URL))}` }),
      "createClient({ password: 'TOKEN' })": `createClient({ url: '${SESSIONS_URL}' })`,
      'redis://127.0.0.1:6379': `redis://${host}`,
      "password: 'TOKEN'": `password: '${password}'`,
      "prefix: 'shop:'": `prefix: 'shop:', limit: ${LIMIT || undefined}, lifetime: ${MAX_AGE_S || undefined}`,
    };
  };
  return {
    source: 'packages/adapters/express-logins',
    prepare: (workspace) =>
      workspace.origin === 'path' ? linkPackage(workspace, express, format) : installPackage(workspace),
    files: {
      'recipe.mjs': ['node-redis', 'express'],
      'logins.mjs': ['express-logins'],
      'devices.mjs': ['express-devices'],
    },
    replacements,
    command: ({ settings }) => [
      'env',
      `NODE_ENV=${settings.PRODUCTION && 'production'}`,
      process.execPath,
      expressProgram,
    ],
    transition: (_, users) => [process.execPath, expressProgram, 'transition', ...users],
    cookies: { session: 'connect.sid' },
  };
}

const session = 'src/session-logins.ts';
const records = 'src/records.ts';
const removal = (name: Removal['case'], what: string, ...edits: Removal['edits']): Removal => ({
  case: name,
  what,
  edits,
});

const removals: readonly Removal[] = [
  removal(
    'rule-1',
    'keeping the record of a repeated login',
    [session, 'login.user === user)', 'false)'],
    [session, 'isAuthenticated ? [] : chain', '[]'],
  ),
  removal('rule-2', 'a new session ID for a new secret', [session, 'hasNewSecret && this.#req', 'false && this.#req']),
  removal('rule-2', 'emptying a refused session', [
    session,
    "await this.#call('regenerate');",
    'delete this.#req.session.userId;',
  ]),
  removal('rule-3', 'failing on an error', [
    session,
    'this.#records.check(login))',
    'this.#records.check(login).catch(() => false))',
  ]),
  removal('rule-4', 'continuing a refused request', [
    session,
    'else await this.#refuse(ended);',
    "else throw new LoginsError('NOT_LOGGED_IN', 'ended');",
  ]),
  removal('rule-5', 'the log of refusals', [session, '(this.#options.log ?? console.warn)(', 'String(']),
  removal('rule-6', 'a new secret', [session, 'await this.#records.renew(login)', 'login']),
  removal('rule-6', 'stopping if the record is gone', [
    records,
    'Number(reply) === 0 ? undefined : renewed',
    'renewed',
  ]),
  removal('rule-6', 'recent authentication', [session, 'if (!this.isConfirmed)', 'if (false)']),
  removal('rule-7', "the administrator's record", [
    session,
    'state.chain.map((login)',
    'state.chain.slice(-1).map((login)',
  ]),
  removal('rule-7', 'a record outside the limit', [
    session,
    'isImpersonation: kept.length > 0',
    'isImpersonation: false',
  ]),
  removal('rule-8', 'ignoring users outside the session', [
    session,
    'const id = session && (',
    'const id = this.#req.user?.id ?? (',
  ]),
  removal('rule-9', 'dropping the session of a failed request', [session, 'this.#req.session = undefined;', '']),
  removal('rule-10', 'cleaning headers', [records, 'agent: cleaned(agent)', "agent: agent ?? ''"]),
  removal('odd-user', 'the check of IDs', [session, 'undefined : userIdOf(id)', 'undefined : String(id)']),
  removal('two-applications', 'the prefix', [records, "'PREFIX', this.#prefix, ...kept", '...kept']),
  removal('rule-11', 'refusing old logins', [
    session,
    'this.#records.check(login))',
    '!login.secret || this.#records.check(login))',
  ]),
  removal('transition', 'ending the transition at a logout', [
    records,
    'if (!login.isImpersonation) await',
    'if (false) await',
  ]),
  removal('transition', 'the refusal of a second run', [records, "if (await this.#send('GET', marker))", 'if (false)']),
];

const ioredis = ({ href }: URL): string => `new (await import('ioredis')).Redis('${href}').on('error', () => {})`;
const ioredisCluster = ({ host, password }: URL): string =>
  `new (await import('ioredis')).Cluster(['${host}'], { redisOptions: { password: '${password}' } }).on('error', () => {})`;
const nodeRedisCluster = ({ host, password }: URL): string =>
  `await (await import('redis')).createCluster({ rootNodes: [{ url: 'redis://${host}' }], defaults: { password: '${password}' } })
    .on('error', () => {}).connect()`;

const OWN_CLIENT = "the application's own cluster client fails to connect, and reports why";
const cluster = { isCluster: true, notApplicable: { 'wrong-url': OWN_CLIENT, 'wrong-token': OWN_CLIENT } };
const passport = { env: { AUTHENTICATION: 'passport' } };

export const expressVariants: Readonly<Record<string, Framework>> = {
  'Express with Passport': { ...variant('express', 'esm'), ...passport, installations: ['file', 'git'], isInCi: true },
  'Express 4 with its own login on ioredis': variant('express4', 'cjs', ioredis),
  // Passport keeps rule 2 and part of rule 9 by itself, so the removals need an application that does not.
  'Express with its own login': { ...variant('express', 'cjs'), removals },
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

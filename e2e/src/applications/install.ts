/** Installs the programs that a test asks for in a cache directory, and checks for their Debian packages. */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Program } from '../program.ts';
import { requirePackages } from '../stress-tests/debian-packages.ts';
import { print } from '../stress-tests/output.ts';

export const cache = join(process.env.XDG_CACHE_HOME ?? join(homedir(), '.cache'), 'holdfast/applications');
export const programs = fileURLToPath(new URL('programs', import.meta.url));
/** Each has an environment of its own in the cache. */
const conda = {
  python: ['python=3.13', 'pip'],
  valkey: ['valkey-server=9'],
  'oauth2-proxy': ['oauth2-proxy=7.15'],
  nginx: ['nginx'],
  dotnet: ['dotnet-sdk=10.0', 'dotnet-aspnetcore=10.0'],
  go: ['go'],
};
const prefixOf = (name: string): string => join(cache, 'environments', name);
export const valkeyBin = join(prefixOf('valkey'), 'bin');
export const dotnet = join(prefixOf('dotnet'), 'lib/dotnet/dotnet');
/** Finds the installed programs. */
export const PATH = [...Object.keys(conda).map((name) => join(prefixOf(name), 'bin')), process.env.PATH].join(':');
export const java = ['java', '-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-Xmx200m', '-cp'].concat(
  `${cache}/java/target/classes:${cache}/java/target/dependency/*`,
);

const debian = {
  hosts: 'haproxy iproute2 nftables systemd',
  java: 'default-jdk-headless maven',
  php: 'mediawiki php-cgi php-cli php-predis php-redis php-sqlite3',
  'python-tenants': 'postgresql',
  rails: 'ruby-rack-attack ruby-railties ruby-redis-actionpack ruby-redis-rack ruby-webrick',
  sidekiq: 'ruby-sidekiq',
};

/** `go` is only the compiler, while the other languages include their libraries. */
export type Need = keyof typeof conda | keyof typeof debian | 'node' | 'go-libraries' | 'python-logins';
/** What the recipes of all languages need, and Valkey for comparison. */
export const recipeNeeds: readonly Need[] = [
  'valkey',
  'node',
  'python',
  'java',
  'go',
  'go-libraries',
  'php',
  'rails',
  'oauth2-proxy',
];

const pypi =
  `celery[redis]==5.7.0 channels==4.3.2 channels-redis==4.3.0 Django==6.1.4 django-redis==7.0.0 Flask-Session==0.8.0
  Flask-Login==0.6.3 kombu==5.7.0 python-redis-lock==4.0.1 redis==8.2.1 rq==3.1.0 taskiq==0.13.0 taskiq-redis==1.2.4`.split(
    /\s+/,
  );
/** What the package for logins is checked and tested with. */
const pypiForLogins = `django-allauth[mfa]==65.23.4 django-stubs==6.1.4 Flask==3.1.3 Flask-WTF==1.3.0 mypy==2.5.0
  Flask-Security==5.9.2 Flask-SocketIO==5.7.3 Flask-SQLAlchemy==3.1.1 fastapi==0.163.2 PyJWT==2.15.1
  ruff==0.17.8 uvicorn==0.58.0`.split(/\s+/);
const scs = 'github.com/alexedwards/scs';
const npm = [
  ...['socket.io@4.8.4', 'socket.io-client@4.8.4', '@socket.io/redis-adapter@8.3.0'],
  ...['connect-redis@7.1.1', 'connect-redis@8.1.0', 'connect-redis@9.0.0', 'connect-redis@10.0.0'].map(aliased),
  ...['connect-redis@11.0.0', 'ioredis@5.11.1', 'ioredis@6.2.0'].map(aliased),
  ...['redis@4.7.1', 'redis@5.8.3', 'redis@6.4.0'].map(aliased),
  ...['@socket.io/redis-streams-adapter@0.3.1', 'bullmq@6.9.0', 'ioredis@5.11.1'],
  ...['bull@4.16.5', 'express@5.3.0', 'express-session@1.19.0', 'rate-limiter-flexible@11.7.1'],
];

/** Installs `redis@5.8.3` as `redis5`. */
function aliased(release: string): string {
  return `${release.replace(/@(\d+).*/, '$1')}@npm:${release}`;
}

/** Runs the command in a folder of the cache, unless its last run there succeeded with the same files of `programs`. */
async function step(folder: string, command: readonly string[]): Promise<void> {
  const stamp = join(cache, `.${createHash('sha256').update(command.join(' ')).digest('hex')}`);
  const hash = createHash('sha256');
  const sources = folder === '' ? [] : readdirSync(join(programs, folder), { recursive: true, withFileTypes: true });
  for (const file of sources.filter((one) => one.isFile())) hash.update(readFileSync(join(file.parentPath, file.name)));
  const version = sources.length === 0 ? '' : hash.digest('hex');
  if (existsSync(stamp) && readFileSync(stamp, 'utf8') === version) return;
  // A build that fails may have removed the previous one's results.
  rmSync(stamp, { force: true });
  print(command.join(' '));
  await new Program(command, { cwd: join(cache, folder), env: { ...process.env, PATH } }).succeeded();
  writeFileSync(stamp, version);
}

export function packagesOf(needs: readonly string[]): string[] {
  const hasJava = (): boolean => ['javac', 'mvn'].every((program) => spawnSync(program, ['--version']).status === 0);
  const lacking = needs.filter((need) => need !== 'java' || !hasJava());
  return Object.entries(debian).flatMap(([need, names]) => (lacking.includes(need) ? names.split(' ') : []));
}

/** Needs micromamba. */
export async function install(needs: readonly Need[]): Promise<void> {
  requirePackages(packagesOf(needs));
  cpSync(programs, cache, { recursive: true });
  // Maven would also compile the sources that an earlier commit has left in the cache.
  for (const file of readdirSync(join(cache, 'java/src'), { recursive: true, encoding: 'utf8' })) {
    if (!existsSync(join(programs, 'java/src', file)))
      rmSync(join(cache, 'java/src', file), { recursive: true, force: true });
  }
  const wanted = new Set<string>(needs);
  if (spawnSync('go', ['version']).status === 0) wanted.delete('go');
  const channel = ['--override-channels', '--channel', 'conda-forge'];
  for (const [name, packages] of Object.entries(conda)) {
    if (wanted.has(name))
      await step('', ['micromamba', 'create', '--yes', '--prefix', prefixOf(name), ...channel, ...packages]);
  }
  const pip = [join(prefixOf('python'), 'bin/python'), '-m', 'pip', 'install'];
  if (needs.includes('python')) await step('', [...pip, ...pypi]);
  if (needs.includes('python-logins')) await step('', [...pip, ...pypiForLogins]);
  if (needs.includes('python-tenants')) await step('', [...pip, 'django-tenants==4.0.1', 'psycopg[binary]==3.3.11']);
  if (needs.includes('node'))
    await step('', ['npm', 'install', '--prefix', cache, '--ignore-scripts', '--legacy-peer-deps', ...npm]);
  if (needs.includes('java')) await step('java', ['mvn', '--batch-mode', 'compile', 'dependency:copy-dependencies']);
  if (!needs.includes('go-libraries')) return;
  await step('go', ['go', 'build', '-mod=mod', '-o', 'send-pipelines', './pipelines']);
  await step('go', ['go', 'build', '-mod=mod', '-o', 'cluster-sessions', './cluster']);
  // The recipe is compiled later, without a network.
  await step('go', ['go', 'build', '-mod=mod', ...['v2', 'goredisstore'].map((name) => `${scs}/${name}`)]);
}

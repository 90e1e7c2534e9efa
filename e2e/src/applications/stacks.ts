/** Applications that know nothing of Holdfast, and how each is started from its recipe. */
import assert from 'node:assert/strict';
import { appendFile, copyFile, readFile, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { expressProgram } from '../logins/frameworks/express.ts';
import { phpApplication, prepareWithoutLogins } from '../logins/frameworks/php.ts';
import { pythonShop } from '../logins/frameworks/python.ts';
import { railsLibrary, railsProgram } from '../logins/frameworks/rails.ts';
import { compileSpringShop, installSpring, springShop } from '../logins/frameworks/spring.ts';
import { Program } from '../program.ts';
import { requirePackages } from '../stress-tests/debian-packages.ts';
import type { EventName } from './events.ts';
import { cache, java, PATH, packagesOf, programs, recipeNeeds } from './install.ts';
import { installMediaWiki, mediaWikiRoot, mediaWikiSite } from './mediawiki.ts';
import { oauth2ProxyCommand, oauth2ProxySite } from './oauth2-proxy.ts';
import { stablePhp } from './php-suites.ts';
import { type Replacements, type Route, recipe } from './recipes.ts';
import { plainSite, type Site } from './site.ts';

export const lifetimeS = 120;

/** A fault of the library, which the runner excuses only if it also occurs on Valkey. */
interface Limitation {
  readonly route: Route;
  /** With `calm`, the library needs no event to fail, so the fault is excused in every event. */
  readonly event: EventName;
  readonly fault: 'requests fail' | 'does not fail over' | 'lock held twice';
}

export interface Stack {
  /** The recipes' code blocks that make up `file`. */
  readonly blocks: readonly string[];
  readonly file: string;
  readonly replacements?: Replacements;
  /** Its routes without the proxy, unless they are `haproxy`, `sentinel` and `defaults`. */
  readonly routes?: readonly Route[];
  /** It cannot use a cluster client, so it lacks the route `cluster`. */
  readonly isStandaloneOnly?: boolean;
  /** It has a database of its own, which a second instance would not share. */
  readonly isSingleInstance?: boolean;
  /** Downloads what `install.ts` does not, because `prepare` has no network. Resolves to a reason if it cannot. */
  readonly install?: () => Promise<string | undefined>;
  readonly prepare?: (directory: string, route: Route) => Promise<void>;
  /** Runs beside `file`, with `PORT`, `LIFETIME_S` and `HELD_URL` in its environment. */
  readonly command: (port: number) => readonly string[];
  readonly site?: (origin: string) => Site;
  /** It serves `/lock`, which requests `HELD_URL` while it holds a lock that its instances share. */
  readonly hasLock?: boolean;
  /** It serves `/count/NAME`, which increments a counter and returns the new value. */
  readonly hasCounter?: boolean;
  /** It serves `/events`, which lists the sessions that it knows to be deleted or expired. */
  readonly hasEvents?: boolean;
  /** The faults that the manual predicts in an outage, for a stack that omits its recipe's handling of errors. */
  readonly inOutage?: readonly string[];
  /** What the manual says that it suffers when any server closes a connection. */
  readonly onClose?: readonly string[];
  /** It waits only this long for a reply, and takes a longer pause for an outage. */
  readonly timeoutMs?: number;
  /** Its recipe retries, which hides the loss of a node from users even without the proxy. */
  readonly isSeamless?: boolean;
  readonly limitation?: Limitation;
}

/** `defaults` is left out if it would repeat `haproxy`. */
export function routesOf({ blocks, isStandaloneOnly, routes = ['haproxy', 'sentinel', 'defaults'] }: Stack): Route[] {
  const isPlain = routes.includes('haproxy') && recipe(blocks, 'haproxy') === recipe(blocks, 'defaults');
  const proxied: Route[] = isStandaloneOnly ? ['proxy'] : ['proxy', 'cluster'];
  return [...proxied, ...routes.filter((route) => route !== 'defaults' || !isPlain)];
}

/** Call it before `onHosts`, whose namespace has no network. It is quick the second time. */
export async function installStacks(): Promise<void> {
  requirePackages(packagesOf(recipeNeeds));
  for (const stack of Object.values<Stack>(stacks)) assert.equal(await stack.install?.(), undefined);
}

const spring = (...blocks: string[]): Stack => ({
  blocks: ['spring', ...blocks],
  file: 'application.properties',
  install: installSpring,
  prepare: (directory) => compileSpringShop(directory),
  command: (port) => [
    ...springShop('classes'),
    `--server.port=${port}`,
    '--spring.profiles.active=failovers',
    `--spring.session.timeout=${lifetimeS}s`,
  ],
  site: (origin) => ({ ...plainSite(origin), read: plainSite(`${origin}/values`).read }),
  hasCounter: true,
});

const python = (name: 'django' | 'flask', ...blocks: string[]): Stack => ({
  blocks: ['redis-py', ...blocks],
  file: 'recipe.py',
  command: () => pythonShop(name),
  hasCounter: true,
});

export const phpServer = (program: string) => (port: number) => [
  ...['env', 'PHP_CLI_SERVER_WORKERS=6'],
  ...['php', '-S', `127.0.0.1:${port}`, resolve(programs, program)],
];

const php = (...blocks: string[]): Stack => ({
  blocks: [...blocks, 'php'],
  file: 'recipe.php',
  command: phpServer('sessions.php'),
});

export const rackup = (program: string) => (port: number) => [
  ...['rackup', '--env', 'production', '--host', '127.0.0.1', '--port', `${port}`],
  resolve(programs, program),
];

export const railsServer = (port: number) => ['env', `RUBYLIB=${railsLibrary}`, ...rackup(railsProgram)(port)];

const rails = (block: string): Stack => ({
  blocks: [block],
  file: 'recipe.rb',
  routes: ['defaults'],
  command: railsServer,
});

/** @param client an alias of `install.ts` */
const express = (release: number, client: string, ...blocks: string[]): Stack => ({
  blocks: [client.startsWith('io') ? 'ioredis' : 'node-redis', 'express', ...blocks],
  file: 'recipe.mjs',
  replacements: {
    ...(release === 7 && { '{ RedisStore }': 'RedisStore' }),
    'const client': 'export const client',
    "'connect-redis'": `'connect-redis${release}'`,
    [`'${client.slice(0, -1)}'`]: `'${client}'`,
  },
  command: () => [process.execPath, expressProgram],
  hasCounter: true,
  onClose: client.startsWith('io') ? [] : ['requests fail'],
});

const lettuce: Limitation = { route: 'sentinel', event: 'freeze', fault: 'does not fail over' };

export const stacks = {
  'Spring Session': { ...spring(), limitation: lettuce },
  'Spring indexed': { ...spring('indexed'), hasEvents: true, limitation: lettuce },
  'Spring on Jedis': spring('jedis'),
  Redisson: {
    blocks: ['redisson'],
    file: 'redisson.yaml',
    command: () => [...java, 'example.RedissonSessions'],
    routes: ['haproxy', 'sentinel'],
    hasLock: true,
    hasCounter: true,
    onClose: ['requests fail'],
    limitation: { route: 'haproxy', event: 'drain', fault: 'requests fail' },
  },
  Django: {
    ...python('django', 'django', 'django-logins', 'django-cache'),
    isStandaloneOnly: true,
    onClose: ['requests fail'],
  },
  'Flask-Session': { ...python('flask', 'flask-client', 'flask', 'flask-logouts'), hasLock: true },
  SCS: {
    blocks: ['scs', 'go-redis'],
    file: 'recipe.go',
    async prepare(directory) {
      await copyFile(join(programs, 'go/sessions/main.go'), join(directory, 'main.go'));
      const build = [
        'go',
        'build',
        '-mod=mod',
        '-o',
        ...['scs', 'main.go', this.file].map((one) => join(directory, one)),
      ];
      await new Program(build, { cwd: join(cache, 'go'), env: { ...process.env, PATH } }).succeeded();
    },
    command: () => ['./scs'],
    hasCounter: true,
  },
  'oauth2-proxy': {
    blocks: ['oauth2-proxy'],
    file: 'recipe.toml',
    routes: ['haproxy', 'defaults'],
    command: (port) => oauth2ProxyCommand(`127.0.0.1:${port}`, lifetimeS),
    site: oauth2ProxySite,
    isSeamless: true,
  },
  phpredis: php('phpredis'),
  'phpredis with locks': {
    ...php('phpredis', 'phpredis-locks'),
    // With this expiry, a lock that a drain left behind would outlast the wait for it.
    replacements: { "expire', 10": "expire', 30" },
    isStandaloneOnly: true,
    hasLock: true,
  },
  'phpredis with the default lock wait': {
    ...php('phpredis', 'phpredis-locks'),
    replacements: { "ini_set('redis.session.lock_": '// ', set_error_handler: '// ' },
    inOutage: ['logged out', 'change lost', 'logout undone', 'lock held twice'],
    routes: [],
    isStandaloneOnly: true,
    hasLock: true,
    limitation: { route: 'proxy', event: 'calm', fault: 'lock held twice' },
  },
  Predis: { ...php('predis'), routes: ['sentinel'] },
  Symfony: {
    blocks: ['symfony'],
    file: 'holdfast.yaml',
    routes: ['defaults'],
    install: stablePhp.install,
    prepare: (directory) => prepareWithoutLogins('symfony', directory),
    command: (port) => phpApplication('symfony', port),
  },
  Laravel: {
    blocks: ['laravel'],
    file: '.env',
    routes: ['defaults'],
    install: stablePhp.install,
    async prepare(directory, route) {
      await writeFile(join(directory, 'redis.txt'), recipe(['laravel-database'], route));
      await prepareWithoutLogins('laravel', directory);
    },
    command: (port) => phpApplication('laravel', port),
    hasLock: true,
    hasCounter: true,
  },
  MediaWiki: {
    blocks: ['mediawiki'],
    file: 'recipe.php',
    replacements: { $wgSessionCacheType: `$wgObjectCacheSessionExpiry = ${lifetimeS};\n$wgSessionCacheType` },
    routes: ['haproxy', 'defaults'],
    isStandaloneOnly: true,
    isSingleInstance: true,
    prepare: installMediaWiki,
    command: (port) => [
      'sh',
      '-c',
      `MW_CONFIG_FILE=$PWD/LocalSettings.php exec php -S 127.0.0.1:${port} -t ${mediaWikiRoot}`,
    ],
    site: mediaWikiSite,
    isSeamless: true,
  },
  Rack: { blocks: ['rack-options', 'rack'], file: 'recipe.ru', command: rackup('config.ru'), hasCounter: true },
  Rails: rails('rails'),
  'Rails on its cache store': {
    ...rails('rails-cache'),
    timeoutMs: 10_000,
  },
  'Express on node-redis 6': express(11, 'redis6'),
  'Express on node-redis 5': express(9, 'redis5'),
  'Express on node-redis 4': { ...express(7, 'redis4'), routes: ['haproxy', 'defaults'] },
  'Express on connect-redis 10': { ...express(10, 'redis6'), routes: ['haproxy', 'defaults'] },
  'Express on ioredis 6': express(8, 'ioredis6'),
  'Socket.IO': {
    ...express(8, 'ioredis5', 'socket.io'),
    prepare: async (directory) =>
      appendFile(join(directory, 'recipe.mjs'), await readFile(join(programs, 'socket-io.mjs'))),
  },
} satisfies Record<string, Stack>;

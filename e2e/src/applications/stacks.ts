/** Applications that know nothing of Holdfast, and how each is started from its recipe. */
import { appendFile, copyFile, readFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Program } from '../program.ts';
import type { EventName } from './events.ts';
import { cache, java, PATH, programs } from './install.ts';
import { installMediaWiki, mediaWikiRoot, mediaWikiSite } from './mediawiki.ts';
import { oauth2ProxyCommand, oauth2ProxySite } from './oauth2-proxy.ts';
import type { Replacements, Route } from './recipes.ts';
import type { Site } from './site.ts';

export const lifetimeS = 120;

/** The runner excuses it only if it also occurs on Valkey. No limitation excuses a loss. */
interface Limitation {
  readonly route: Route;
  readonly event: EventName;
  readonly fault: 'requests fail' | 'does not fail over';
}

export interface Stack {
  /** The recipes' code blocks that make up `file`. */
  readonly blocks: readonly string[];
  readonly file: string;
  readonly replacements?: Replacements;
  /** The only route that it has. */
  readonly route?: Route;
  readonly prepare?: (directory: string) => Promise<void>;
  /** Runs beside `file`, with `PORT`, `LIFETIME_S` and `HELD_URL` in its environment. */
  readonly command: (port: number) => readonly string[];
  readonly site?: (origin: string) => Site;
  /** It serves `/lock`, which requests `HELD_URL` while it holds a lock. */
  readonly hasLock?: boolean;
  /** Its recipe also hides the loss of a node from users. */
  readonly isSeamless?: boolean;
  readonly limitation?: Limitation;
}

const spring = (...blocks: string[]): Stack => ({
  blocks: ['spring', ...blocks],
  file: 'application.properties',
  command: (port) => [
    ...java,
    'example.SpringSessions',
    `--server.port=${port}`,
    '--spring.data.redis.repositories.enabled=false',
    `--spring.session.timeout=${lifetimeS}s`,
  ],
});

const python = (name: string, ...blocks: string[]): Stack => ({
  blocks: ['redis-py', name, ...blocks],
  file: 'recipe.py',
  command: () => ['env', 'PYTHONPATH=.', 'python', join(programs, `${name}_application.py`)],
});

const php = (name: string): Stack => ({
  blocks: [name, 'php'],
  file: 'recipe.php',
  command: (port) => [
    'env',
    'PHP_CLI_SERVER_WORKERS=6',
    'php',
    '-S',
    `127.0.0.1:${port}`,
    join(programs, 'sessions.php'),
  ],
});

const loader = process.execArgv.map((word) => (word.startsWith('./') ? resolve(word) : word));

/** @param client an alias of `install.ts` */
const express = (release: number, client: string, ...blocks: string[]): Stack => ({
  blocks: [client.startsWith('io') ? 'ioredis' : 'node-redis', 'express', ...blocks],
  file: 'recipe.mjs',
  replacements: {
    ...(release === 7 && { '{ RedisStore }': 'RedisStore' }),
    "'connect-redis'": `'connect-redis${release}'`,
    [`'${client.slice(0, -1)}'`]: `'${client}'`,
  },
  command: () => [process.execPath, ...loader, fileURLToPath(new URL('express-main.ts', import.meta.url))],
});

const lettuce: Limitation = { route: 'sentinel', event: 'freeze', fault: 'does not fail over' };

export const stacks = {
  'Spring Session': { ...spring(), limitation: lettuce },
  'Spring indexed': { ...spring('indexed'), limitation: lettuce },
  'Spring on Jedis': spring('jedis'),
  Redisson: {
    blocks: ['redisson'],
    file: 'redisson.yaml',
    command: () => [...java, 'example.RedissonSessions'],
    hasLock: true,
    limitation: { route: 'haproxy', event: 'drain', fault: 'requests fail' },
  },
  Django: python('django', 'django-engine'),
  'Flask-Session': { ...python('flask'), hasLock: true },
  SCS: {
    blocks: ['scs'],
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
  },
  'oauth2-proxy': {
    blocks: ['oauth2-proxy'],
    file: 'recipe.toml',
    route: 'haproxy',
    command: (port) => oauth2ProxyCommand(`127.0.0.1:${port}`, lifetimeS),
    site: oauth2ProxySite,
    isSeamless: true,
  },
  // With this expiry, a lock that a drain left behind would outlast the wait for it.
  phpredis: { ...php('phpredis'), replacements: { "expire', 10": "expire', 30" }, hasLock: true },
  Predis: { ...php('predis'), route: 'sentinel' },
  MediaWiki: {
    blocks: ['mediawiki'],
    file: 'recipe.php',
    replacements: { $wgSessionCacheType: `$wgObjectCacheSessionExpiry = ${lifetimeS};\n$wgSessionCacheType` },
    route: 'haproxy',
    prepare: installMediaWiki,
    command: (port) => [
      'sh',
      '-c',
      `MW_CONFIG_FILE=$PWD/LocalSettings.php exec php -S 127.0.0.1:${port} -t ${mediaWikiRoot}`,
    ],
    site: mediaWikiSite,
    isSeamless: true,
  },
  Rack: {
    blocks: ['rack'],
    file: 'recipe.ru',
    command: (port) => ['rackup', '--host', '127.0.0.1', '--port', `${port}`, join(programs, 'config.ru')],
  },
  'Express on node-redis 6': express(11, 'redis6'),
  'Express on node-redis 5': express(9, 'redis5'),
  'Express on node-redis 4': { ...express(7, 'redis4'), route: 'haproxy' },
  'Express on connect-redis 10': { ...express(10, 'redis6'), route: 'haproxy' },
  'Express on ioredis 6': express(8, 'ioredis6'),
  'Socket.IO': {
    ...express(8, 'ioredis5', 'socket.io'),
    prepare: async (directory) =>
      appendFile(join(directory, 'recipe.mjs'), await readFile(join(programs, 'socket-io.mjs'))),
  },
} satisfies Record<string, Stack>;

/** Applications with real logins, and the parts of the manual that each follows. */

import { appendFile, copyFile, rm, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { cache, PATH } from '../applications/install.ts';
import { installMediaWiki, mediaWikiRoot, mediaWikiSite } from '../applications/mediawiki.ts';
import { phpServer, rackup, railsServer } from '../applications/stacks.ts';
import { expressProgram } from '../logins/frameworks/express.ts';
import { phpApplication, prepareWithoutLogins } from '../logins/frameworks/php.ts';
import { pythonShop } from '../logins/frameworks/python.ts';
import { compileSpringShop, springShop } from '../logins/frameworks/spring.ts';
import { Program } from '../program.ts';
import type { Framework } from './framework.ts';
import { checkLocksAndCache, checkSpringIndex } from './ordinary.ts';
import { plainShop } from './shop.ts';

const program = (name: string): string => fileURLToPath(new URL(`programs/${name}`, import.meta.url));
const run = (command: readonly string[], cwd: string): Promise<void> =>
  new Program(command, { cwd, env: { ...process.env, PATH } }).succeeded();
const everyRace = ['slow write', 'slow read', 'old ID', 'busy'] as const;

/** On the versions of Express, node-redis and connect-redis that this repository depends on. */
const express: Framework = {
  needs: [],
  policy: 'express-policy',
  files: { 'recipe.mjs': ['node-redis', 'express'] },
  async prepare(directory) {
    await rm(join(directory, 'node_modules'));
    await symlink(fileURLToPath(new URL('../../node_modules', import.meta.url)), join(directory, 'node_modules'));
  },
  command: () => ['env', 'RESAVE=true', 'LIFETIME_S=', process.execPath, expressProgram],
  loses: everyRace,
};

const php = (policy: string, ...blocks: string[]): Framework => ({
  needs: ['php'],
  policy,
  files: { 'recipe.php': [...blocks, 'php-logouts', 'php'] },
  command: phpServer(program('sessions.php')),
  loses: ['slow write', 'old ID', 'busy'],
});

const rails = (block: string): Framework => ({
  needs: ['rails'],
  policy: `${block}-policy`,
  files: { 'recipe.rb': [block] },
  command: railsServer,
  loses: ['slow write', 'slow read', 'old ID'],
});

const spring = (...blocks: string[]): Framework => ({
  needs: [],
  policy: 'spring-policy',
  files: { 'application.properties': ['spring', ...blocks] },
  async prepare(directory, sibling) {
    if (sibling !== undefined) return symlink(join(sibling, 'classes'), join(directory, 'classes'));
    await compileSpringShop(directory);
  },
  command: (port) => [...springShop('classes'), `--server.port=${port}`],
  shop: (origin) => ({
    ...plainShop(origin),
    logIn: (jar, username) => jar.fetch(`${origin}/login`, { form: { username, password: 'secret' } }),
  }),
  loses: [],
});

export const frameworks = {
  Express: express,
  'Express on ioredis': {
    needs: ['node'],
    policy: 'express-policy',
    files: { 'recipe.mjs': ['ioredis', 'express'] },
    replacements: { "'connect-redis'": "'connect-redis8'", "'ioredis'": "'ioredis6'" },
    command: () => ['env', 'LIFETIME_S=', process.execPath, expressProgram],
    loses: ['slow write', 'old ID', 'busy'],
  },
  Django: {
    needs: ['python'],
    policy: 'django-policy',
    files: { 'recipe.py': ['django'] },
    command: () => pythonShop('django'),
    loses: ['busy'],
    logsOutInOutage: true,
    checkOtherKeys: checkLocksAndCache,
  },
  Flask: {
    needs: ['python'],
    policy: 'flask-policy',
    files: { 'recipe.py': ['flask-client', 'flask', 'flask-logouts'] },
    command: () => pythonShop('flask'),
    loses: everyRace,
    checkOtherKeys: checkLocksAndCache,
  },
  Rails: rails('rails'),
  // It checks that a session exists before it saves it, so only a busy loop can win, and rarely.
  'Rails on its cache store': { ...rails('rails-cache'), loses: [] },
  Rack: {
    needs: ['rails'],
    policy: 'rack-policy',
    files: { 'recipe.ru': ['rack-options', 'rack'] },
    command: rackup(program('rack.ru')),
    loses: ['slow write', 'slow read', 'old ID'],
    checkOtherKeys: checkLocksAndCache,
  },
  Laravel: {
    needs: [],
    policy: 'laravel-policy',
    files: { '.env': ['laravel', 'laravel-logouts'], 'store.txt': ['laravel-store'] },
    prepare: (directory) => prepareWithoutLogins('laravel', directory),
    command: (port) => phpApplication('laravel', port),
    loses: everyRace,
    checkOtherKeys: checkLocksAndCache,
  },
  Symfony: {
    needs: [],
    policy: 'symfony-policy',
    files: { 'holdfast.yaml': ['symfony'] },
    prepare: (directory) => prepareWithoutLogins('symfony', directory),
    command: (port) => phpApplication('symfony', port),
    loses: ['slow write', 'old ID', 'busy'],
  },
  phpredis: php('phpredis-policy', 'phpredis'),
  // A logout waits for the lock of a slow request.
  'phpredis with locks': {
    ...php('phpredis-policy', 'phpredis', 'phpredis-locks'),
    loses: [],
    lacks: ['slow requests'],
  },
  Predis: php('predis-policy', 'predis-logouts'),
  MediaWiki: {
    needs: ['php'],
    policy: 'mediawiki-policy',
    files: { 'recipe.php': ['mediawiki'] },
    async prepare(directory, sibling) {
      const settings = join(directory, 'LocalSettings.php');
      if (sibling !== undefined) return copyFile(join(sibling, 'LocalSettings.php'), settings);
      await installMediaWiki(directory);
      // The first login replaces the password's hash with a cheap one.
      await appendFile(settings, "\n$wgPasswordConfig['pbkdf2']['cost'] = '10';");
    },
    command: (port) => [
      ...['sh', '-c', 'MW_CONFIG_FILE=$PWD/LocalSettings.php PHP_CLI_SERVER_WORKERS=6 exec php "$@"', 'sh'],
      ...['-S', `127.0.0.1:${port}`, '-t', mediaWikiRoot, program('mediawiki.php')],
    ],
    shop(origin) {
      const { logIn, logOut } = mediaWikiSite(origin);
      return { ...plainShop(origin), logIn, logOut };
    },
    loses: ['slow write', 'old ID'],
    lacks: ['flash'],
    // Concurrent logins would wait for SQLite.
    concurrency: 1,
  },
  Spring: spring(),
  'Spring indexed on Jedis': { ...spring('indexed', 'jedis'), checkOtherKeys: checkSpringIndex },
  SCS: {
    needs: ['go', 'go-libraries'],
    policy: 'scs-policy',
    files: { 'recipe.go': ['scs', 'go-redis'] },
    async prepare(directory) {
      await copyFile(program('scs.go'), join(directory, 'main.go'));
      const paths = ['scs', 'main.go', 'recipe.go'].map((file) => join(directory, file));
      await run(['go', 'build', '-mod=mod', '-o', ...paths], join(cache, 'go'));
    },
    command: () => ['./scs'],
    loses: everyRace,
  },
} satisfies Record<string, Framework>;

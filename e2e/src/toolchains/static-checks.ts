/** Tools that read the package without running it. */
import assert from 'node:assert/strict';
import { packageFolder } from '../package-folder.ts';
import { examplesOf, type Toolchain } from './project.ts';

const adapters = ['express-session', 'fastify-session', 'koa-session', 'hono-session', 'react-router'];
const libraries = ['client', 'session-store', 'keyv', 'unstorage', 'better-auth', 'node', 'backup'];
const pages = [
  ...['web-sessions', 'client', 'events'].map((name) => `docs/using/${name}.md`),
  ...[...adapters, ...libraries].map((name) => `${packageFolder(name)}/README.md`),
];

/** The declarations that the adapters' pages ask TypeScript users to add. */
const declarations = `
  import 'express-session';
  import 'fastify';
  import type { Client } from 'holdfast/client';
  declare module 'express-session' { interface SessionData { visits?: number } }
  declare module 'fastify' { interface Session { visits?: number } }
  declare global { var holdfast: Client | undefined }`;

/** Options from the environment may be undefined, which the default `exactOptionalPropertyTypes` tells from absent. */
const options = `
  import { Client, type ClientOptions, type StoreOptions } from 'holdfast/client';
  import { Keyv5Holdfast } from 'holdfast/keyv';
  import type { NodeConfig } from 'holdfast/node';
  import type { SessionStoreOptions } from 'holdfast/session-store';
  new Client({ nodes: 'localhost', token: process.env.TOKEN });
  new Keyv5Holdfast({ nodes: 'localhost', token: process.env.TOKEN, prefix: process.env.PREFIX });
  type Unset<T> = { [K in keyof T]: {} extends Pick<T, K> ? undefined : T[K] };
  type All = ClientOptions & StoreOptions & SessionStoreOptions;
  export const accept = (a: Unset<All>, b: Unset<NodeConfig>): [All, NodeConfig] => [a, b];`;

export const staticChecks: Readonly<Record<string, Toolchain>> = {
  linters: {
    packages: ['publint@0.3.25', '@arethetypeswrong/cli@0.18.5'],
    async check(project) {
      await project.run('publint', '--strict', project.packed);
      await project.run('attw', '--no-definitely-typed', project.packed);
    },
  },
  typescript: {
    packages: [
      ...['typescript@7.1.2', '@types/node@20', '@types/express@5', '@types/express-session@1', '@types/koa@3'],
      ...['fastify@5', '@fastify/cookie@11', '@fastify/session@11', 'koa-session@7', 'hono@4', '@hono/session@0.2'],
      ...['react-router@7', 'keyv@5', 'unstorage@1', 'better-auth@1.7.32'],
    ],
    async check(project) {
      await project.write({ 'declarations.ts': declarations, 'options.ts': options });
      for (const page of pages) {
        // The other examples are fragments.
        const programs = (await examplesOf(project, page)).filter((code) => code.includes("from 'holdfast"));
        assert.ok(programs.length > 0, page);
        for (const [index, code] of programs.entries()) {
          const typed = code
            .replace(/new \w+\(\); \/\/ in TypeScript: /, '')
            .replace('{ useSession }', '{ type SessionEnv, useSession }');
          await project.write({ [`${page}.${index}.ts`]: typed });
        }
      }
      await project.run('tsc', '--init');
      await project.run('tsc', '--noEmit');
      // Without `skipLibCheck`, so that the package's own declarations must fit the old target.
      const flags = ['--ignoreConfig', '--noEmit', '--strict', '--module', 'nodenext'];
      await project.run('tsc', ...flags, '--target', 'es2017', 'options.ts');
    },
  },
};

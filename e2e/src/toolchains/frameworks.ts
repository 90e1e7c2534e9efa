/** Frameworks that build a server, set up as the manual says, and old versions of those that have adapters. */
import assert from 'node:assert/strict';
import { rename } from 'node:fs/promises';
import { join } from 'node:path';
import { filesOf } from '../recipes/manual.ts';
import { nextAuth } from '../recipes/next-auth.ts';
import { examplesOf, type Toolchain } from './project.ts';

const nitroRoutes = {
  'routes/index.js': `export default defineEventHandler(async () => {
    const id = crypto.randomUUID();
    await useStorage('sessions').setItem(id, 'works');
    return useStorage('sessions').getItem(id);
  });`,
  'routes/prerendered.js': "export { default } from './index.js';",
};

const nextRoutes = {
  'app/layout.js': 'export default ({ children }) => <html><body>{children}</body></html>;',
  'app/page.js': `import { getSession } from '../lib/session.js';
    export default async () => <p>{(await getSession())?.user ?? 'nobody'}</p>;`,
  'app/session/route.js': `import { logIn, logOut } from '../../lib/session.js';
    export const POST = async () => new Response(await logIn('ada'));
    export const DELETE = async () => new Response(await logOut());`,
};

const oldFrameworks = `
  import assert from 'node:assert/strict';
  import { once } from 'node:events';
  import cookies from '@fastify/cookie';
  import fastifySession from '@fastify/session';
  import express from 'express';
  import expressSession from 'express-session';
  import fastify from 'fastify';
  import Koa from 'koa';
  import koaSession from 'koa-session';
  import { Client } from 'holdfast/client';
  import { HoldfastStore as ExpressStore } from 'holdfast/express-session';
  import { HoldfastStore as FastifyStore } from 'holdfast/fastify-session';
  import { HoldfastStore as KoaStore } from 'holdfast/koa-session';
  import { createHoldfastSessionStorage } from 'holdfast/react-router';

  const options = { client: new Client({ nodes: ['127.0.0.1:7400'], allowExitOnIdle: true }), timeoutMs: 60_000 };
  const settings = { secret: 'x'.repeat(32), resave: false, saveUninitialized: false, cookie: { secure: false } };
  const count = ({ session }) => String((session.visits = (session.visits ?? 0) + 1));

  const onExpress = express().use(expressSession({ ...settings, store: new ExpressStore(options) }));
  onExpress.use((request, response) => response.send(count(request)));
  const onFastify = fastify().register(cookies).register(fastifySession, { ...settings, store: new FastifyStore(options) });
  await onFastify.get('/', count).ready();
  const onKoa = new Koa({ keys: [settings.secret] });
  onKoa.use(koaSession({ store: new KoaStore(options) }, onKoa)).use((context) => (context.body = count(context)));

  for (const application of [onExpress, onFastify.server, onKoa]) {
    const server = application.listen(0, '127.0.0.1');
    await once(server, 'listening');
    const url = 'http://127.0.0.1:' + server.address().port;
    const first = await fetch(url);
    assert.equal(await first.text(), '1');
    const cookie = first.headers.getSetCookie().map((one) => one.split(';')[0]).join('; ');
    for (const visits of ['2', '3']) assert.equal(await (await fetch(url, { headers: { cookie } })).text(), visits);
    server.close().closeAllConnections();
  }
  assert.throws(() => createHoldfastSessionStorage(options), /needs React Router 7 or later/);`;

export const frameworks: Readonly<Record<string, Toolchain>> = {
  nitro: {
    packages: ['nitropack@2.14.0'],
    async check(project) {
      const examples = await examplesOf(project, 'docs/reference/stores.md');
      const config = examples.find((code) => code.includes('defineNitroConfig')) ?? '';
      for (const noExternals of [false, true]) {
        const added = `noExternals: ${noExternals}, prerender: { routes: ['/prerendered'], failOnError: true },`;
        await project.write({ ...nitroRoutes, 'nitro.config.ts': config.replace('storage:', `${added} storage:`) });
        await project.run('nitro', 'build');
        // A deployment has only the output, so the server must not find the project's packages.
        const deployed = `${project.folder}-${noExternals ? 'bundled' : 'traced'}`;
        await rename(join(project.folder, '.output'), deployed);
        await project.serve(['node', join(deployed, 'server/index.mjs')], async (origin) => {
          for (const path of ['/', '/prerendered']) assert.equal(await (await fetch(origin + path)).text(), 'works');
        });
      }
    },
  },
  next: {
    packages: ['next@16.5.0', 'react@19', 'react-dom@19'],
    async check(project) {
      await project.write({ ...nextRoutes, ...(await filesOf('docs/using/nextjs.md')) });
      await project.run('next', 'build');
      await project.serve(['next', 'start', '--hostname', '127.0.0.1'], async (origin) => {
        const login = await fetch(`${origin}/session`, { method: 'POST' });
        const headers = { cookie: login.headers.getSetCookie()[0]?.split(';')[0] ?? '' };
        assert.match(await (await fetch(origin, { headers })).text(), /<p>ada</);
        await fetch(`${origin}/session`, { method: 'DELETE', headers });
        assert.match(await (await fetch(origin, { headers })).text(), /<p>nobody</);
      });
    },
  },
  'next-auth': nextAuth,
  'old-frameworks': {
    packages: [
      ...['fastify@4', '@fastify/cookie@9', '@fastify/session@10', 'express@4', 'express-session@1.16'],
      ...['koa@2', 'koa-session@5', 'hono@3', 'react-router@6', 'react@17'],
    ],
    async check(project) {
      await project.write({ 'main.js': oldFrameworks });
      const output = await project.run('node', 'main.js');
      assert.equal(output.match(/HoldfastWarning: .*koa-session.*6\.1/g)?.length, 1, output);
    },
  },
};

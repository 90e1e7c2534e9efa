/** The first code block of each page that introduces the package, in an application like express-session's own example. */
import assert from 'node:assert/strict';
import { mkdtemp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { freePort } from '../../../../test-kit/src/free-port.ts';
import { readFromClone } from '../../applications/recipes.ts';
import { Program } from '../../program.ts';
import { Browser } from '../browser.ts';
import type { Site } from '../site.ts';

const START_TIMEOUT_MS = 180_000;
const pages = ['README.md', 'packages/adapters/express-logins/README.md', 'docs/using/frameworks/express.md'];

const SESSIONS = `
  import session from 'express-session';
  export const store = new session.MemoryStore();`;

const applicationWith = (block: string): string => `
  import express from 'express';
  import session from 'express-session';
  ${block.includes('./sessions.mjs') ? '' : "import { store } from './sessions.mjs';"}
  const app = express().use(session({ store, secret: 'keyboard cat', resave: false, saveUninitialized: true }));
  ${block}
  ${block.includes('app.use') ? '' : 'app.use(logins);'}
  app.get('/', (req, res) => res.json(req.session.user ?? null));
  app.get('/login/:name', (req, res) => req.session.regenerate(() => {
    req.session.user = req.query.object ? { name: req.params.name } : req.params.name;
    if (req.query.remember) req.session.cookie.maxAge = 30 * 86_400_000;
    req.session.save(() => res.redirect('/'));
  }));
  app.listen(process.argv[2], '127.0.0.1');`;

async function firstScreen(site: Site, page: string): Promise<void> {
  const { workspace, settings } = (await site.pair())[0].instance;
  const block = /^```js.*?\n(.*?)^```/ms.exec(readFromClone(page))?.[1] ?? assert.fail(`${page} has no code`);
  const directory = await mkdtemp(join(workspace.shared, 'first-screen-'));
  const code = applicationWith(block.replace(/redis:\/\/[^']+/, settings.LOGINS_URL));
  await writeFile(join(directory, 'sessions.mjs'), SESSIONS);
  await writeFile(join(directory, 'app.mjs'), code);
  const port = await freePort();
  const origin = `http://127.0.0.1:${port}`;
  await using app = new Program([process.execPath, 'app.mjs', `${port}`], { cwd: directory });
  await app.until(() => new Browser().fetch(origin).catch(() => undefined), START_TIMEOUT_MS, 100);

  const [name, laptop, phone] = [`ann-${crypto.randomUUID()}`, new Browser(), new Browser()];
  const users = () => Promise.all([laptop, phone].map(async (one) => JSON.parse((await one.fetch(origin)).body)));
  await Promise.all([laptop.fetch(`${origin}/login/${name}`), phone.fetch(`${origin}/login/${name}?remember=1`)]);
  assert.deepEqual(await users(), [name, name], `${page}: a login failed`);
  const { cluster } = site.servers.store;
  assert.equal((await cluster.run('list', '--user', name)).match(/shop:login:d/g)?.length, 2, `${page}: the list`);
  await site.deleteByCommand(name, 'shop:');
  assert.deepEqual(await users(), [null, null], `${page}: a login outlived its deletion`);

  const refused = await laptop.fetch(`${origin}/login/${name}?object=1`);
  assert.equal(refused.status, 500, `${page}: a user without an ID was logged in`);
  assert.match(refused.body, /option user/);
}

export async function firstScreens(site: Site): Promise<void> {
  for (const page of pages) await firstScreen(site, page);
}

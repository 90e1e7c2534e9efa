/** Runs the built `delete --user` beside Express applications whose users have the same ID. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Client } from '@holdfast/client';
import express from 'express';
import session from 'express-session';
import { expressLogins } from '../../packages/adapters/express-logins/src/index.ts';
import { HoldfastStore } from '../../packages/adapters/express-session/src/index.ts';
import { ClusterProcess } from '../src/cluster-process.ts';
import { Browser } from '../src/logins/browser.ts';
import { addNode } from '../src/redis-node.ts';

type Fields = Record<string, string | undefined>;

describe('delete --user beside several Express applications', () => {
  const servers: Server[] = [];
  let cluster: ClusterProcess;
  let client: Client;
  let url: string;

  before(async () => {
    cluster = await ClusterProcess.start(0);
    url = `redis://127.0.0.1:${(await addNode(cluster)).redisPort}`;
    client = new Client({ nodes: cluster.addresses });
  });
  after(async () => {
    for (const server of servers) server.close();
    await client?.close();
    await cluster?.[Symbol.asyncDispose]();
  });

  /** @param guards the prefix of login records for each of the session's fields that can hold a user */
  async function serve(prefix: string, guards: Readonly<Record<string, string>> = {}): Promise<string> {
    const fieldOf = (name: string) => (data: object) => (data as Fields)[name];
    const store = new HoldfastStore({ client, prefix, user: fieldOf('user') });
    const app = express().use(session({ store, secret: 'secret', resave: false, saveUninitialized: false }));
    for (const [field, prefix] of Object.entries(guards))
      app.use(expressLogins({ url, prefix, store, user: fieldOf(field), log: () => {} }));
    app.get('/login/:field', (req, res) => void res.json(Object.assign(req.session, { [req.params.field]: '42' }).id));
    app.get('/:field', (req, res) => void res.send(fieldOf(req.params.field)(req.session) ?? ''));
    const server = app.listen(0, '127.0.0.1');
    servers.push(server);
    await once(server, 'listening');
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  /** Resolves to a function that tells whether the login continues. */
  async function logIn(origin: string, field = 'user'): Promise<() => Promise<boolean>> {
    const browser = new Browser();
    await browser.fetch(`${origin}/login/${field}`);
    return async () => (await browser.fetch(`${origin}/${field}`)).body === '42';
  }

  it("ends an application's sessions with its login records, and nobody else's", async () => {
    const [shop, blog] = [await serve('sess:', { user: 'shop:', staff: 'shop:staff:' }), await serve('blog:')];
    const deleteUser = (...flags: string[]) => cluster.run('delete', '--user', '42', ...flags);
    const first = await logIn(shop);
    assert.equal(await deleteUser(), '2\n');
    assert.equal(await first(), false);

    const logins = [await logIn(shop), await logIn(shop, 'staff'), await logIn(blog)];
    const states = () => Promise.all(logins.map((continues) => continues()));
    await assert.rejects(deleteUser(), /--prefix blog:\n.*--prefix shop:login:\n.*--prefix shop:staff:\n.*--all/);
    assert.deepEqual(await states(), [true, true, true]);
    await deleteUser('--prefix', 'shop:login:');
    assert.deepEqual(await states(), [false, true, true]);
    await deleteUser('--prefix', 'blog:');
    assert.deepEqual(await states(), [false, true, false]);
  });
});

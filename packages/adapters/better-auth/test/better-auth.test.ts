import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Client } from '@holdfast/client';
import { betterAuth } from 'better-auth';
import { memoryAdapter } from 'better-auth/adapters/memory';
import { createAuthMiddleware } from 'better-auth/api';
import { toNodeHandler } from 'better-auth/node';
import { useLocalCluster } from '../../../../test-kit/src/local-cluster.ts';
import { useVirtualNodes } from '../../../../test-kit/src/stores/virtual-nodes.ts';
import { throughOutage } from '../../key-store/test/outage.ts';
import { secondaryStorage } from '../src/index.ts';

describe('Better Auth over three nodes', () => {
  const nodes = useLocalCluster();

  it('sets, gets, takes once and deletes', async () => {
    const storage = secondaryStorage({ client: nodes.client });
    assert.equal(await storage.get('k'), null);
    await storage.set('k', 'value');
    assert.equal(await storage.get('k'), 'value');
    const taken = await Promise.all(Array.from({ length: 5 }, () => storage.getAndDelete('k')));
    assert.deepEqual(taken.sort(), [null, null, null, null, 'value'].sort());
    await storage.set('k', 'again', 60);
    assert.equal((await nodes.client.meta('auth:k'))?.ttlMs, 60_000);
    await storage.delete('k');
    assert.equal(await storage.get('k'), null);
    await storage.set('k', 'old', 60);
    await storage.set('k', 'over', -5);
    assert.equal(await storage.get('k'), null, 'its time is over already');
  });

  it('keeps the sessions of Better Auth: another process knows them, and a sign-out ends them', async () => {
    const database = memoryAdapter({ user: [], session: [], account: [], verification: [] });
    const secret = 'a secret of at least thirty-two characters';
    const start = (through: Client) =>
      betterAuth({
        database,
        secret,
        baseURL: 'http://127.0.0.1:3000',
        emailAndPassword: { enabled: true },
        secondaryStorage: secondaryStorage({ client: through, prefix: 'app:' }),
        telemetry: { enabled: false },
      });
    const [one, two] = [start(nodes.client), start(nodes.cluster.client([...nodes.cluster.addresses].reverse()))];
    const body = { email: 'ada@example.com', password: 'correct horse', name: 'Ada' };
    const signUp = await one.api.signUpEmail({ body, asResponse: true });
    assert.equal(signUp.status, 200);
    const headers = new Headers({ cookie: signUp.headers.getSetCookie()[0]?.split(';')[0] ?? '' });
    assert.equal((await two.api.getSession({ headers }))?.user.email, 'ada@example.com');
    assert.ok((await nodes.client.count({ prefix: 'app:' })) > 0);
    await two.api.signOut({ headers });
    assert.equal(await one.api.getSession({ headers }), null);
  });

  for (const hasHook of [true, false]) {
    it(`fails a sign-out during an outage, and completes it afterwards, ${hasHook ? 'with' : 'without'} the hook`, async () => {
      const database = memoryAdapter({ user: [], session: [], account: [], verification: [] });
      const start = (timeoutMs: number) => {
        const storage = secondaryStorage({ client: nodes.client, prefix: 'out:', timeoutMs });
        const auth = betterAuth({
          database,
          secret: 'a secret of at least thirty-two characters',
          baseURL: 'http://127.0.0.1:3000',
          emailAndPassword: { enabled: true, password: { hash: async () => 'hash' } },
          secondaryStorage: storage,
          hooks: hasHook ? { after: createAuthMiddleware(storage.confirmSignOut) } : {},
          telemetry: { enabled: false },
          logger: { disabled: true },
        });
        return { auth, storage };
      };
      const [hasty, patient] = [start(150), start(30_000)];
      const signUp = async (name: string) => {
        const body = { email: `${name}@example.com`, password: 'correct horse', name };
        const { headers, response } = await patient.auth.api.signUpEmail({ body, returnHeaders: true });
        const cookie = headers.getSetCookie()[0]?.split(';')[0] ?? '';
        return { token: response.token ?? '', headers: { cookie, origin: 'http://127.0.0.1:3000' } };
      };
      const [ada, bob, eve] = [await signUp('ada'), await signUp('bob'), await signUp('eve')];
      const signOut = ({ auth }: typeof hasty, { headers }: typeof ada) =>
        auth.handler(new Request('http://127.0.0.1:3000/api/auth/sign-out', { method: 'POST', headers }));
      assert.equal((await signOut(patient, eve)).status, 200);

      await nodes.cluster.loseQuorum();
      try {
        const refused = await signOut(hasty, ada);
        assert.deepEqual([refused.status, refused.headers.getSetCookie()], [500, []]);
        await assert.rejects(hasty.auth.api.signOut({ headers: ada.headers }));
        assert.equal(await hasty.auth.api.getSession({ headers: ada.headers }), null);
        await assert.rejects(hasty.storage.delete(bob.token));
        assert.equal(await hasty.storage.get(bob.token), null);
      } finally {
        await nodes.cluster.restart();
      }
      for (const { headers } of [ada, bob, eve]) {
        while ((await patient.auth.api.getSession({ headers })) !== null) await sleep(50);
      }
      await hasty.storage.close();
    });
  }

  describe('behind its own HTTP handler', () => {
    const database = memoryAdapter({ user: [], session: [], account: [], verification: [] });
    const servers: Server[] = [];
    after(() => servers.forEach((server) => void server.close()));

    /** Better Auth as it runs in production, behind its own handler for Node.js. Resolves to its address. */
    async function serve(prefix: string, timeoutMs: number): Promise<string> {
      const auth = betterAuth({
        database,
        secret: 'a secret of at least thirty-two characters',
        baseURL: 'http://127.0.0.1:3000',
        emailAndPassword: { enabled: true },
        secondaryStorage: secondaryStorage({ client: nodes.client, prefix, timeoutMs }),
        rateLimit: { enabled: true, max: 2 },
        telemetry: { enabled: false },
        logger: { disabled: true },
      });
      const server = createServer(toNodeHandler(auth)).listen(0, '127.0.0.1');
      servers.push(server);
      await once(server, 'listening');
      return `http://127.0.0.1:${(server.address() as AddressInfo).port}/api/auth`;
    }

    it('answers and counts a GET for a path of 600 characters', async () => {
      const url = `${await serve('long:', 10_000)}/${'a'.repeat(600)}`;
      const statuses: number[] = [];
      for (let i = 0; i < 3; i += 1) statuses.push((await fetch(url)).status);
      assert.deepEqual(statuses, [404, 404, 429]);
    });

    it('answers requests and limits attempts during an outage, and knows the user afterwards', async () => {
      const [patient, hasty] = [await serve('away:', 10_000), await serve('away:', 150)];
      const body = JSON.stringify({ email: 'eve@example.com', password: 'correct horse', name: 'Eve' });
      const headers = { 'content-type': 'application/json', origin: 'http://127.0.0.1:3000' };
      const signUp = await fetch(`${patient}/sign-up/email`, { method: 'POST', headers, body });
      const cookie = signUp.headers.getSetCookie()[0]?.split(';')[0] ?? '';
      /** Attempts are limited by address. */
      const send = async (url: string, address: string) => {
        const visitor = { cookie, 'x-forwarded-for': address };
        const reply = await fetch(`${url}/get-session`, { headers: visitor });
        return (await reply.json()) as { message?: string; user?: { email: string } };
      };
      const during = await throughOutage(nodes.cluster, async () => (await send(hasty, '192.0.2.1')).message);
      assert.deepEqual([...new Set(during)], ['Failed to get session', 'Too many requests. Please try again later.']);
      assert.equal((await send(patient, '192.0.2.2')).user?.email, 'eve@example.com');
    });

    it('keeps no key after a set or increment with 0 seconds left', async () => {
      const storage = secondaryStorage({ client: nodes.client, prefix: 'over:' });
      await storage.set('token', 'old profile', 60);
      await storage.set('token', 'new profile', 0);
      assert.equal(await storage.get('token'), null);
      assert.deepEqual([await storage.increment('count', 0), await storage.increment('count', 0)], [1, 1]);
      assert.equal(await nodes.client.count({ prefix: 'over:' }), 0);
    });
  });
});

describe('the rate limit of Better Auth', () => {
  const nodes = useVirtualNodes();

  it('counts every increment, within the window that the first one set', async () => {
    const storage = secondaryStorage(nodes.options);
    const sums = await Promise.all(Array.from({ length: 20 }, () => storage.increment('limit', 60)));
    assert.deepEqual(
      sums.sort((a, b) => a - b),
      Array.from({ length: 20 }, (_, i) => i + 1),
    );
    assert.equal(await storage.get('limit'), '20');
    assert.equal(await storage.increment('brief', 2), 1);
    await storage.increment('brief', 60);
    await nodes.sleep(2_100);
    assert.equal(await storage.increment('brief', 60), 1);
  });
});

import assert from 'node:assert/strict';
import type { BetterAuthOptions } from 'better-auth';
import { admin, deviceAuthorization, multiSession, organization, twoFactor } from 'better-auth/plugins';
import { useLocalCluster } from '../../../../test-kit/src/local-cluster.ts';
import { connectedIo } from '../../../cli/test/properties/commands.ts';
import { type SecondaryStorageOptions, secondaryStorage } from '../src/index.ts';
import { Instance, type Login, newDatabase, tokensOf } from './first-screen.ts';

describe('logouts of Better Auth, as its README sets it up', () => {
  const nodes = useLocalCluster();
  const run = (...words: string[]) =>
    connectedIo().run([...words, '--node', nodes.cluster.addresses.join(), '--timeout', '30s']);

  function twoInstances(options: BetterAuthOptions = {}): [Instance, Instance] {
    const own = { database: newDatabase(), ...options };
    return [new Instance(nodes.client, own), new Instance(nodes.cluster.client(), own)];
  }

  it('passes the check of the first screen', async () => {
    const [one, two] = twoInstances();
    const [ann, bob] = [await one.signUp(), await one.signUp()];
    const logins = [ann, await two.logIn(ann, false), ...(await Promise.all([one.logIn(ann), two.logIn(ann)]))];
    const listed = await run('list', '--user', ann.user);
    assert.equal(listed.stdout.trim().split('\n').length, 4);
    for (const { token } of logins) assert.ok(listed.stdout.includes(`auth:${token}`));
    const { exitCode, stdout, stderr } = await run('delete', '--user', ann.user);
    assert.deepEqual({ exitCode, stdout, stderr }, { exitCode: 0, stdout: '4\n', stderr: '' });
    for (const login of logins) assert.equal(await one.accepts(login), false);
    assert.equal(await two.accepts(bob), true);
    const again = await two.logIn(ann);
    assert.deepEqual(await one.listedTokens(again), [again.token]);
  });

  const updates: Record<string, [BetterAuthOptions, (instance: Instance, login: Login) => Promise<unknown>]> = {
    'a change of the profile': [{}, (instance, login) => instance.call('update-user', login, { name: 'Eve' })],
    'a refresh of the expiry': [{ session: { updateAge: 0 } }, (instance, login) => instance.accepts(login)],
    'a change of the active organization': [
      { plugins: [organization()] },
      (instance, login) => instance.call('organization/create', login, { name: 'Acme', slug: 'acme' }),
    ],
  };
  for (const [name, [options, update]] of Object.entries(updates)) {
    it(`drops ${name} whose session is deleted between its read and its write`, async () => {
      for (const isSignOut of [true, false]) {
        const [one, two] = twoInstances(options);
        const end = (login: Login) =>
          isSignOut ? one.call('sign-out', login, {}) : run('delete', '--user', login.user);
        const login = await two.signUp();
        const value = (await two.storage.get(login.token)) ?? '';
        const race = two.beforeWrite(login, () => end(login));
        await update(two, login);
        assert.ok(race.hasRun);
        // The update may have put the token into the list again, which must not pass for a login.
        await two.storage.set(login.token, value, 60);
        assert.equal(await one.accepts(login), false);
      }
    });
  }

  it('refuses to create a session that it has never read, even if a list names it', async () => {
    const [one, two] = twoInstances();
    const ann = await one.signUp();
    const value = (await one.storage.get(ann.token)) ?? '';
    await run('delete', '--user', ann.user);
    await two.logIn(ann);
    await assert.rejects(two.storage.set(ann.token, value, 60), { code: 'VALIDATION' });
    assert.equal(await one.accepts(ann), false);
  });

  it('lists and revokes simultaneous logins', async () => {
    const [one, two] = twoInstances();
    const owner = await one.signUp();
    for (let round = 0; round < 10; round += 1) {
      const logins = await Promise.all([one, one, two, two].map((instance) => instance.logIn(owner)));
      assert.deepEqual(await two.listedTokens(owner), tokensOf([owner, ...logins]));
      await one.call('revoke-other-sessions', owner, {});
      for (const login of logins) assert.equal(await two.accepts(login), false);
    }
    assert.equal(await two.accepts(owner), true);
  });

  it('lists a login that was running during a revocation, and one whose list is lost or outdated', async () => {
    const [one, two] = twoInstances();
    const owner = await one.signUp();
    const { set } = two.storage;
    two.storage.set = async (key, value, ttl) => {
      if (!key.startsWith('active-sessions-')) await one.call('revoke-other-sessions', owner, {});
      return set(key, value, ttl);
    };
    const late = await two.logIn(owner);
    const list = `auth:active-sessions-${owner.user}`;
    await nodes.client.store(list, JSON.stringify([{ token: late.token, expiresAt: 1 }]));
    assert.deepEqual(await one.listedTokens(owner), tokensOf([owner, late]));
    await nodes.client.delete(list);
    await one.call('revoke-sessions', owner, {});
    assert.equal(await nodes.client.count({ user: owner.user }), 0);
  });

  it('keeps the user and the new expiry in an update, and the format of the list', async () => {
    const [one, two] = twoInstances();
    const ann = await one.signUp();
    const other = await one.logIn(ann);
    await nodes.client.touch(`auth:${other.token}`, { ttlMs: 60_000 });
    await two.call('update-user', ann, { name: 'Anna' });
    assert.equal((await one.call<{ user: { name: string } }>('get-session', other)).user.name, 'Anna');
    const metadata = await nodes.client.meta(`auth:${other.token}`);
    assert.equal(metadata?.user, ann.user);
    assert.ok((metadata.ttlMs ?? 0) > 600_000_000);
    const list = await nodes.client.get<string>(`auth:active-sessions-${ann.user}`);
    const keys = ['token', 'expiresAt'];
    assert.deepEqual(JSON.parse(list?.data ?? '').map(Object.keys), [keys, keys]);
  });

  it('keeps applications apart whose users share an ID, even if one prefix begins with the other', async () => {
    const database = newDatabase();
    const start = (prefix: string) =>
      new Instance(nodes.client, { database }, (options) => secondaryStorage({ ...options, prefix }));
    const [shop, staff] = [start('shop:'), start('shop:staff:')];
    const inShop = await shop.signUp();
    const inStaff = await staff.logIn(inShop);
    assert.deepEqual(await shop.listedTokens(inShop), [inShop.token]);
    await shop.call('revoke-sessions', inShop, {});
    assert.deepEqual([await shop.accepts(inShop), await staff.accepts(inStaff)], [false, true]);
  });

  it('serves the plugins that create sessions, and gives each session its user', async () => {
    const plugins = [admin({ defaultRole: 'admin', allowImpersonatingAdmins: true }), multiSession(), twoFactor()];
    const [one, two] = twoInstances({ plugins: [...plugins, deviceAuthorization()] });
    const [ann, bob] = [await one.signUp(), await one.signUp()];
    const replaced = await two.loginIn(await two.send('two-factor/disable', bob, { password: 'correct horse' }));
    const impersonation = await two.loginIn(await two.send('admin/impersonate-user', ann, { userId: bob.user }));
    const client = { client_id: 'tv' };
    const codes = await one.call<{ device_code: string; user_code: string }>('device/code', ann, client);
    await one.call(`device?user_code=${codes.user_code}`, replaced);
    await one.call('device/approve', replaced, { userCode: codes.user_code });
    const grant = { ...client, grant_type: 'urn:ietf:params:oauth:grant-type:device_code', ...codes };
    const { access_token: token } = await two.call<{ access_token: string }>('device/token', { cookie: '' }, grant);
    const { items } = await nodes.client.list({ user: bob.user });
    const ids = tokensOf([replaced, impersonation, { token }]).map((each) => `auth:${each}`);
    assert.deepEqual(items.map(({ id }) => id).sort(), ids);
    await one.call('admin/ban-user', ann, { userId: bob.user });
    assert.equal(await nodes.client.count({ user: bob.user }), 0);
  });

  describe('with an impersonation', () => {
    async function start() {
      const plugins = [admin({ defaultRole: 'admin', allowImpersonatingAdmins: true }), twoFactor()];
      const [one, two] = twoInstances({ plugins });
      const [owner, target] = [await one.signUp(), await one.signUp()];
      const thief = await one.logIn(owner);
      const impersonate = async (login: Login, { user }: Login) =>
        one.loginIn(await one.send('admin/impersonate-user', login, { userId: user }));
      return { one, two, owner, target, thief, impersonate };
    }

    const endings: Record<string, (instance: Instance, owner: Login, thief: Login) => Promise<unknown>> = {
      'a deletion by user': async (_, { user }) => assert.equal((await run('delete', '--user', user)).exitCode, 0),
      'a revocation of all sessions': (instance, owner) => instance.call('revoke-sessions', owner, {}),
      'a revocation of the other sessions': (instance, owner) => instance.call('revoke-other-sessions', owner, {}),
      'a revocation of one session': (instance, owner, { token }) => instance.call('revoke-session', owner, { token }),
    };
    for (const [name, end] of Object.entries(endings)) {
      it(`ends it with the administrator's session, at ${name}`, async () => {
        const { one, two, owner, target, thief, impersonate } = await start();
        const first = await impersonate(thief, target);
        const nested = await impersonate(first, await one.signUp());
        // This replaces the session with a copy that has a new token.
        const body = { password: 'correct horse' };
        const copy = await one.loginIn(await one.send('two-factor/disable', await impersonate(thief, target), body));
        await end(two, owner, thief);
        for (const login of [nested, copy, first]) assert.equal(await two.accepts(login), false);
        assert.equal(await nodes.client.count({ user: target.user }), 1);
      });
    }

    it("keeps it if the administrator's other session ends, and lets her return", async () => {
      const { two, owner, target, thief, impersonate } = await start();
      const impersonation = await impersonate(owner, target);
      await two.call('sign-out', thief, {});
      await two.call('update-user', impersonation, { name: 'Eve' });
      assert.equal(
        (await two.loginIn(await two.send('admin/stop-impersonating', impersonation, {}))).token,
        owner.token,
      );
    });

    it("ends it with any of the administrator's sessions if Better Auth shares no requests, as 1.3 does", async () => {
      const { one, owner, target, thief } = await start();
      const token = 'i'.repeat(32);
      const session = { token, userId: target.user, impersonatedBy: owner.user, expiresAt: new Date(2e12) };
      const shared = Symbol.for('better-auth:global');
      const original = Reflect.get(globalThis, shared);
      Reflect.deleteProperty(globalThis, shared);
      try {
        await one.storage.set(`active-sessions-${target.user}`, JSON.stringify([{ token, expiresAt: 2e12 }]), 60);
        await one.storage.set(token, JSON.stringify({ session }), 60);
      } finally {
        Reflect.set(globalThis, shared, original);
      }
      assert.notEqual(await one.storage.get(token), null);
      await one.call('revoke-session', owner, { token: thief.token });
      assert.equal(await one.storage.get(token), null);
    });

    it("refuses it if the administrator's session ends during the request, or is unknown", async () => {
      const { one, owner, target } = await start();
      const { set } = one.storage;
      one.storage.set = (...call) => run('delete', '--user', owner.user).then(() => set(...call));
      assert.equal((await one.send('admin/impersonate-user', owner, { userId: target.user })).status, 500);
      const { internalAdapter } = await one.auth.$context;
      await assert.rejects(internalAdapter.createSession(target.user, true, { impersonatedBy: owner.user }));
      assert.equal(await nodes.client.count({ user: target.user }), 1);
    });
  });

  for (const session of [{ storeSessionInDatabase: true }, { cookieCache: { enabled: true } }]) {
    it(`cannot end a session with ${Object.keys(session)}, as the README says`, async () => {
      const [one] = twoInstances({ session });
      const ann = await one.signUp();
      assert.equal((await run('delete', '--user', ann.user)).stdout, '1\n');
      assert.equal(await one.accepts(ann), true);
    });
  }

  describe('with a session that has no user', () => {
    async function withoutUser(options: Pick<SecondaryStorageOptions, 'client'> = {}) {
      const [instance] = twoInstances();
      const login = await instance.signUp();
      const id = `auth:${login.token}`;
      await nodes.client.store(id, (await nodes.client.get(id))?.data, { ttlMs: 600_000 });
      return { id, login, storage: secondaryStorage({ client: nodes.client, timeoutMs: 30_000, ...options }) };
    }

    /** A client that runs `act` before each `store`. */
    function interruptedClient(act: (id: string) => Promise<unknown>) {
      const client = nodes.cluster.client();
      const store = client.store.bind(client);
      client.store = (id, ...rest) => act(id).then(() => store(id, ...rest));
      return client;
    }

    it('adds the user in a read, and keeps the expiry', async () => {
      const { id, login, storage } = await withoutUser();
      const before = await nodes.client.get(id);
      assert.equal(await storage.get(login.token), before?.data);
      const after = await nodes.client.meta(id);
      assert.equal(after?.user, login.user);
      assert.ok(Math.abs((after.expiresAt ?? 0) - (before?.metadata.expiresAt ?? 0)) < 30_000);
    });

    it('undoes neither a deletion nor an update by adding the user', async () => {
      const deleted = await withoutUser({ client: interruptedClient((id) => nodes.client.delete(id)) });
      assert.ok(await deleted.storage.get(deleted.login.token));
      assert.equal(await nodes.client.get(deleted.id), undefined);
      const updated = await withoutUser({ client: interruptedClient((id) => nodes.client.store(id, 'newer')) });
      assert.ok(await updated.storage.get(updated.login.token));
      assert.equal((await nodes.client.take(updated.id))?.data, 'newer');
    });
  });
});

/** Runs the code of docs/using/nextjs.md and docs/using/tokens.md on a real node, with Auth.js's core and oidc-provider. */
import assert from 'node:assert/strict';
import { generateKeyPairSync, hash } from 'node:crypto';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { decodeJwt, type JWTPayload, SignJWT, UnsecuredJWT } from 'jose';
import { createClient } from 'redis';
import { sleep, until } from '../../test-kit/src/waiting.ts';
import { ClusterProcess } from '../src/cluster-process.ts';
import { FIREFOX } from '../src/logins/browser.ts';
import { auth, skipCSRFCheck } from '../src/recipes/auth-core.ts';
import type { Login, Recipes } from '../src/recipes/manual.ts';
import { checkOutage } from '../src/recipes/outage.ts';
import { type Site, startSite } from '../src/recipes/site.ts';
import { SESSION_COOKIE, type Visitor } from '../src/recipes/visitor.ts';
import { addNode, type RedisNode } from '../src/redis-node.ts';

describe("the manual's recipes for Auth.js and tokens", () => {
  let cluster: ClusterProcess;
  let node: RedisNode;
  let site: Site;
  let recipes: Recipes;

  before(async () => {
    cluster = await ClusterProcess.start(0);
    node = await addNode(cluster);
    site = await startSite(join(cluster.directory, 'site'), `redis://127.0.0.1:${node.redisPort}`);
    ({ recipes } = site);
  });
  after(async () => {
    await site?.[Symbol.asyncDispose]();
    await cluster?.[Symbol.asyncDispose]();
  });

  const requestOf = ({ cookie }: Visitor, path = '/', init: RequestInit = {}): Request =>
    new Request(`http://shop.example${path}`, {
      ...init,
      headers: { cookie: `${SESSION_COOKIE}=${cookie}`, 'content-type': 'application/json' },
    });

  const usersOf = (...visitors: Visitor[]) => Promise.all(visitors.map((visitor) => visitor.user()));

  async function logIn(user: string): Promise<Login> {
    return (await recipes.authenticate((await recipes.logIn(user, FIREFOX)).access_token)) ?? assert.fail();
  }

  it('refuse a copied JWT, a refresh token and a personal API token after one `delete --user`', async () => {
    const thief = (await site.visitor('jwt', 'ann').signIn()).thief();
    const bystander = await site.visitor('jwt', 'bob').signIn();
    assert.equal(await thief.user(), 'idp:ann');
    const request = requestOf(thief);
    const caller = (await recipes.currentLogin(request)) ?? assert.fail();
    const apiToken = await recipes.createToken(caller, 'deploy');
    const tokens = await recipes.logIn('idp:ann');
    const credentials = () =>
      Promise.all([
        recipes.currentLogin(request),
        recipes.authenticate(tokens.access_token),
        recipes.refresh(tokens.refresh_token),
        recipes.authenticateToken(apiToken),
      ]);
    assert.ok((await credentials()).every(Boolean));

    assert.equal(await cluster.run('delete', '--user', 'idp:ann'), '3\n');
    assert.deepEqual(await credentials(), [null, null, null, null]);
    assert.equal(await thief.user(), undefined);
    assert.equal(thief.cookie, undefined);
    await assert.rejects(recipes.createToken(caller, 'late'), { status: 401 });
    assert.equal(await bystander.user(), 'idp:bob');
  });

  for (const setup of ['jwt', 'linking', 'database'] as const) {
    it(`end a copy of Auth.js's cookie at a sign-out, and no other device (${setup})`, async () => {
      const visitor = await site.visitor(setup, `cleo-${setup}`).signIn();
      const other = await site.visitor(setup, `cleo-${setup}`).signIn();
      const thief = visitor.thief();
      const user = (await thief.user()) ?? assert.fail();
      await visitor.post('signout', { csrfToken: 'forged' });
      assert.equal(await thief.user(), user);
      await visitor.post('signout');
      assert.equal(await thief.user(), undefined);
      assert.equal(await other.user(), user);
      const devices = await recipes.logins.devices(user);
      assert.deepEqual(
        devices.map(({ label }) => label),
        ['Firefox on Windows'],
      );
    });
  }

  for (const setup of ['jwt', 'linking', 'provider'] as const) {
    it(`end a browser's earlier JWT when it signs in again, and no other device (${setup})`, async () => {
      const visitor = await site.visitor(setup, `carl-${setup}`).signIn();
      const other = await site.visitor(setup, `carl-${setup}`).signIn();
      const thief = visitor.thief();
      const user = (await thief.user()) ?? assert.fail();
      await visitor.signIn();
      assert.deepEqual(await usersOf(thief, visitor, other), [undefined, user, user]);
      assert.equal((await recipes.logins.devices(user)).length, 2);
    });
  }

  it("end a browser's earlier database session when it signs in again by email, and no other device", async () => {
    async function signIn(visitor: Visitor, email = 'cass@example.com'): Promise<Visitor> {
      await visitor.post('signin/mail', { email });
      await visitor.browser.fetch(site.links.get(email) ?? assert.fail());
      return visitor;
    }
    const [visitor, other] = [await signIn(site.visitor('database', '')), await signIn(site.visitor('database', ''))];
    const user = (await visitor.user()) ?? assert.fail();
    const thief = visitor.thief();
    await signIn(visitor);
    assert.deepEqual(await usersOf(thief, visitor, other), [undefined, user, user]);
    await signIn(visitor, 'newcomer@example.com');
    assert.equal((await recipes.logins.devices(user)).length, 1);
  });

  it("end a browser's earlier JWT when another user signs in", async () => {
    const thief = (await site.visitor('jwt', 'cora').signIn()).thief();
    const next = await thief.thief('curt').signIn();
    assert.deepEqual(await usersOf(thief, next), [undefined, 'idp:curt']);
  });

  for (const setup of ['linking', 'database'] as const) {
    it(`let no revoked cookie link a thief's account to its user (${setup})`, async () => {
      const visitor = await site.visitor(setup, `dora-${setup}`).signIn();
      const user = (await visitor.user()) ?? assert.fail();
      const linked = await visitor.thief(`early-${setup}`).signIn();
      assert.equal(await linked.user(), user);
      const thief = linked.thief(`late-${setup}`);
      await recipes.logins.endAll(user);
      assert.equal(await linked.user(), undefined);
      assert.notEqual((await (await thief.signIn()).user()) ?? user, user);
    });
  }

  it('refuse a JWT from before the recipe', async () => {
    const { cookie = '' } = await site.visitor('plain', 'emil').signIn();
    const visitor = site.visitor('jwt', 'emil');
    visitor.browser.cookies.set(SESSION_COOKIE, cookie);
    assert.equal(await visitor.user(), undefined);
  });

  it("let no update of a session replace its JWT's user or secret", async () => {
    const visitor = await site.visitor('jwt', 'finn').signIn();
    const body = JSON.stringify({ data: { sub: '', loginSecret: 'chosen', isSignIn: true } });
    const request = requestOf(visitor, '/jwt/session', { method: 'POST', body });
    const response = await auth(request, { ...site.configs.jwt, skipCSRFCheck });
    assert.deepEqual(((await response.json()) as { user: unknown }).user, { id: 'idp:finn' });
    assert.equal(await visitor.user(), 'idp:finn');
  });

  it('accept each kind of token only for its own purpose, and no malformed one', async () => {
    const tokens = await recipes.logIn('gül');
    const login = (await recipes.authenticate(tokens.access_token)) ?? assert.fail();
    const apiToken = await recipes.createToken(login, 'deploy');
    assert.equal((await recipes.authenticateToken(apiToken))?.user, 'gül');
    assert.equal(await recipes.refresh(tokens.access_token), null);
    assert.equal(await recipes.authenticate(tokens.refresh_token), null);
    const withUser = (user: string) => apiToken.replace(/^[^.]+/, Buffer.from(user).toString('base64url'));
    const others = ['bob', '\0', '\n', 'x'.repeat(225), 'x'.repeat(5_000)].map(withUser);
    const invalidText = apiToken.replace(/^[^.]+/, '_'.repeat(300));
    for (const token of [
      undefined,
      '',
      'a.k.b',
      invalidText,
      ...others,
      apiToken.replace(/\..*/, `.${login.secret}`),
    ]) {
      for (const check of [recipes.authenticate, recipes.refresh, recipes.authenticateToken])
        assert.equal(await check(token), null, token);
    }
  });

  it('keep one record through refreshes, and a personal API token through a logout', async () => {
    const first = await recipes.logIn('hana');
    const second = (await recipes.refresh(first.refresh_token)) ?? assert.fail();
    const login = (await recipes.authenticate(second.access_token)) ?? assert.fail();
    assert.equal((await recipes.listDevices(login)).length, 1);
    const apiToken = await recipes.createToken(login, 'deploy');
    await recipes.logins.end(login.user, login.secret);
    for (const { refresh_token } of [first, second]) assert.equal(await recipes.refresh(refresh_token), null);
    assert.ok(await recipes.authenticateToken(apiToken));
  });

  it('list and end tokens with the devices, but not for a login that has ended', async () => {
    const [owner, thief] = [await logIn('ivo'), await logIn('ivo')];
    const [first, second] = [await recipes.createToken(owner, 'first'), await recipes.createToken(thief, 'second')];
    const devices = await recipes.listDevices(owner);
    await recipes.endDevice(owner, devices.find(({ label }) => label === 'first')?.id ?? assert.fail());
    assert.equal(await recipes.authenticateToken(first), null);
    assert.ok(await recipes.authenticateToken(second));

    const { access_token } = await recipes.endOtherDevices(owner);
    const renewed = (await recipes.authenticate(access_token)) ?? assert.fail();
    const [left, ...others] = await recipes.listDevices(renewed);
    assert.deepEqual(others, []);
    for (const ended of [owner, thief]) {
      await assert.rejects(recipes.endDevice(ended, left?.id ?? assert.fail()), { status: 401 });
      await assert.rejects(recipes.endOtherDevices(ended), { status: 401 });
    }
    assert.ok(await recipes.authenticate(access_token));
  });

  describe('for back-channel logout', () => {
    const signIn = (account: string): Promise<Visitor> => site.visitor('provider', account).signIn();
    const now = (): number => Math.floor(Date.now() / 1_000);
    const events = { 'http://schemas.openid.net/event/backchannel-logout': {} };
    const sign = (claims: object, key = site.provider.privateKey): Promise<string> =>
      new SignJWT({ iss: site.provider.origin, aud: 'shop', iat: now(), jti: crypto.randomUUID(), events, ...claims })
        .setProtectedHeader({ alg: 'RS256', kid: 'first' })
        .sign(key);
    const logOut = async (claims: JWTPayload) => assert.equal(await site.postLogoutToken(await sign(claims)), 200);

    /** Resolves to a function that checks the login. */
    async function start(sub: string, sid: string | undefined, iat = now()): Promise<() => Promise<boolean>> {
      const secret = await recipes.startLogin(`idp:${sub}`, { sub, sid, iat });
      return () => recipes.logins.check(`idp:${sub}`, secret);
    }

    async function send<T>(...words: string[]): Promise<T> {
      const redis = await createClient({ url: `redis://127.0.0.1:${node.redisPort}` }).connect();
      return redis.sendCommand<T>(words).finally(() => redis.destroy());
    }

    it('end the logins of one session by `sid`, but no later one at a replay', async () => {
      const [laptop, phone] = [await signIn('jana'), await signIn('jana')];
      const earlier = laptop.thief();
      laptop.browser.cookies.delete(SESSION_COOKIE);
      await laptop.signIn();
      const { token, status } = await site.provider.logOut(laptop.browser, 'sid');
      assert.equal(status, 200);
      assert.deepEqual(await usersOf(laptop, earlier, phone), [undefined, undefined, 'idp:jana']);

      // Some providers give a later login the same sid.
      const sid = String(decodeJwt(token).sid);
      const later = await start('jana', sid, now() + 1);
      assert.equal(await site.postLogoutToken(token), 200);
      assert.equal(await later(), true);

      for (let round = 0; round < 2; round += 1) {
        await logOut({ sub: 'jana', sid });
        assert.deepEqual([await later(), await phone.user()], [false, 'idp:jana']);
      }
    });

    it("end the user's devices if the `sid` is unknown, but her API tokens only without a `sid`", async () => {
      const bystander = await signIn('olga');
      const apiToken = await recipes.createToken(await logIn('idp:nils'), 'deploy');
      for (let round = 0; round < 2; round += 1) {
        const secret = await recipes.logins.start('idp:nils');
        await logOut({ sub: 'nils', sid: 'unrecorded' });
        assert.equal(await recipes.logins.check('idp:nils', secret), false);
      }
      assert.ok(await recipes.authenticateToken(apiToken));
      await logOut({ sub: 'nils' });
      assert.equal(await recipes.authenticateToken(apiToken), null);
      await logOut({ sid: 'unrecorded' });
      assert.equal(await bystander.user(), 'idp:olga');
    });

    for (const sub of ['nora', undefined]) {
      it(`end exactly a session's logins from before and after FLUSHDB, ${sub ? 'with' : 'without'} \`sub\``, async () => {
        const [idle, active] = [`idle-${sub}`, `active-${sub}`];
        const checks = [await start('nora', idle), await start('nora', active), await start('nora', 'kept')];
        await send('FLUSHDB');
        checks.push(await start('nora', active));
        const admitted = () => Promise.all(checks.map((check) => check()));
        await logOut({ sid: active, ...(sub && { sub }) });
        assert.deepEqual(await admitted(), [true, false, true, false]);
        await logOut({ sid: idle, ...(sub && { sub }) });
        assert.deepEqual(await admitted(), [false, false, true, false]);
      });
    }

    it('remember a logout and its token through FLUSHDB', async () => {
      const iat = now();
      const token = await sign({ sid: 'flushed', iat });
      assert.equal(await site.postLogoutToken(token), 200);
      await send('FLUSHDB');
      const [overtaken, later] = [await start('noah', 'flushed', iat), await start('noah', 'flushed', iat + 1)];
      assert.equal(await overtaken(), false);
      assert.equal(await site.postLogoutToken(token), 200);
      assert.equal(await later(), true);
    });

    it('store no secret', async () => {
      const before = await send<string[]>('KEYS', 'shop:oidc-notes:login:*');
      const secret = await recipes.startLogin('idp:otto', { sub: 'otto', sid: 'read', iat: now() });
      const added = (await send<string[]>('KEYS', 'shop:oidc-notes:login:*')).filter((key) => !before.includes(key));
      assert.equal(added.length, 1);
      // GET would count as the note's use, and so change the number of users up to a second later.
      const user = `oidc:${hash('sha256', 'sid:read').slice(0, 31)}`;
      const rows = await send<string[][]>('SESSION.LIST', user, 'WITHVALUES');
      assert.match(`${rows[0]?.[3]}`, /^shop:login:d/);
      assert.ok(!`${added} ${rows}`.includes(secret));
    });

    it('count as no user, and leave no row in the history when they expire', async () => {
      const users = async () => JSON.parse(await cluster.run('count', '--distinct-users', '--json')).users;
      const [usersBefore, keysBefore] = [await users(), await send<string[]>('KEYS', 'shop:*')];
      await start('olaf', 'counted');
      assert.equal(await users(), usersBefore + 1);
      await logOut({ sub: 'olaf', sid: 'counted' });
      assert.equal(await users(), usersBefore);

      const notes: { id: string }[] = JSON.parse(await cluster.run('list', '--prefix', 'shop:oidc', '--json')).items;
      assert.equal(notes.filter(({ id }) => !keysBefore.includes(id)).length, 3);
      // Changing a note's TTL would count as its use, so these copies have a short one from the start.
      for (const [at, { id }] of notes.filter(({ id }) => !keysBefore.includes(id)).entries())
        await send('SESSION.CREATE', id.slice(0, -31) + `${at}`.repeat(31), 'oidc:copy', '1', 'PX', '50');
      await send('SESSION.CREATE', `shop:login:d${'0'.repeat(31)}`, 'oidc:copy', '{}', 'PX', '500');
      const rows = async () => JSON.parse(await cluster.run('history', '--user', 'oidc:copy', '--json')).items;
      await until('the later record has expired', async () =>
        (await rows()).some(({ application }: { application: string }) => application === 'shop:'),
      );
      assert.equal((await rows()).length, 1);
    });

    it('end a login whose logout has overtaken it, but none from another session or a later ID token', async () => {
      const iat = now();
      await logOut({ sid: 'overtaken', iat });
      await logOut({ sub: 'pia', iat });
      const ended = [await start('paul', 'overtaken', iat), await start('pia', undefined, iat - 1)];
      const kept = [await start('paul', 'other', iat), await start('pia', undefined, iat + 1)];
      assert.deepEqual(await Promise.all([...ended, ...kept].map((check) => check())), [false, false, true, true]);
    });

    it('end a login that races its logout', async () => {
      for (let round = 0; round < 20; round += 1) {
        const [sid, iat] = [`racing-${round}`, now()];
        const [check] = await Promise.all([sleep(round).then(() => start('ria', sid, iat)), logOut({ sid })]);
        assert.equal(await check(), false);
      }
    });

    it('end a login that has a new secret, whether its logout comes before or after `addToSession`', async () => {
      for (const sid of ['before', 'after']) {
        const [user, claims] = ['idp:rolf', { sub: 'rolf', sid, iat: now() }];
        const { secret } = await recipes.logins.endOthers(user, await recipes.startLogin(user, claims));
        if (sid === 'before') await logOut(claims);
        await recipes.addToSession(claims, { user, secret });
        if (sid === 'after') await logOut(claims);
        assert.equal(await recipes.logins.check(user, secret), false, sid);
      }
    });

    it('connect only when called, and fail if the server never replies', async () => {
      let connections = 0;
      const silent = createServer((socket) => {
        connections += 1;
        socket.resume();
      });
      await once(silent.listen(0, '127.0.0.1'), 'listening');
      try {
        const url = `redis://127.0.0.1:${(silent.address() as AddressInfo).port}`;
        await using other = await startSite(join(cluster.directory, 'silent'), url);
        assert.equal(await other.postLogoutToken(''), 400);
        assert.equal(connections, 0);
        const added = other.recipes.addToSession({ sub: 'sam', sid: 'silent', iat: now() }, await logIn('sam'));
        await assert.rejects(added, { name: 'LoginsError', status: 503 });
      } finally {
        silent.close();
      }
    });

    it('end all logins by `sub`, but no later one at a replay', async () => {
      const [laptop, phone, bystander] = [await signIn('kim'), await signIn('kim'), await signIn('lea')];
      const { token, status } = await site.provider.logOut(laptop.browser, 'sub');
      assert.deepEqual([status, decodeJwt(token).sid], [200, undefined]);
      assert.deepEqual(await usersOf(laptop, phone, bystander), [undefined, undefined, 'idp:lea']);

      await until('a new ID token is later than the logout', async () => now() > Number(decodeJwt(token).iat));
      await laptop.signIn();
      assert.equal(await site.postLogoutToken(token), 200);
      assert.equal(await laptop.user(), 'idp:kim');
    });

    it('end nothing for a forged, foreign, old or incomplete token', async () => {
      const visitor = await signIn('mia');
      const iat = now();
      const claims: JWTPayload = { iss: site.provider.origin, aud: 'shop', sub: 'mia', iat, jti: 'once', events };
      const wrong = [{ iss: 'https://other.example' }, { aud: 'other' }, { nonce: 'n' }, { events: {} }];
      const untimely = [{ iat: iat - 400 }, { iat: iat + 400 }, { exp: iat - 100 }];
      const missing = ['sub', 'iat', 'jti', 'events'].map((name) => ({ [name]: undefined }));
      const tokens = await Promise.all([
        ...[...wrong, ...untimely, ...missing].map((changes) => sign({ ...claims, ...changes })),
        sign(claims, generateKeyPairSync('rsa', { modulusLength: 2_048 }).privateKey),
        new UnsecuredJWT(claims).encode(),
        '',
      ]);
      for (const token of tokens) assert.equal(await site.postLogoutToken(token), 400, token);
      assert.equal(await visitor.user(), 'idp:mia');
      assert.equal(await site.postLogoutToken(await sign(claims)), 200);
      assert.equal(await visitor.user(), undefined);
    });
  });

  it('fail in an outage, and admit and log out nobody', () =>
    checkOutage(site, async (during) => {
      await node.kill();
      await during().finally(() => node.start());
    }));
});

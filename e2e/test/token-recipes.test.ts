/** Runs the code of docs/using/nextjs.md and docs/using/tokens.md on a real node, with Auth.js's core and oidc-provider. */
import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { join } from 'node:path';
import { decodeJwt, type JWTPayload, SignJWT, UnsecuredJWT } from 'jose';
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

  for (const setup of ['linking', 'database'] as const) {
    it(`let no revoked cookie link a thief's account to its user (${setup})`, async () => {
      const visitor = await site.visitor(setup, `dora-${setup}`).signIn();
      const user = (await visitor.user()) ?? assert.fail();
      assert.equal(await (await visitor.thief(`early-${setup}`).signIn()).user(), user);
      const thief = visitor.thief(`late-${setup}`);
      await recipes.logins.endAll(user);
      assert.equal(await visitor.user(), undefined);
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
    const body = JSON.stringify({ data: { sub: '', loginSecret: 'chosen' } });
    const request = requestOf(visitor, '/jwt/session', { method: 'POST', body });
    const response = await auth(request, { ...site.configs.jwt, skipCSRFCheck });
    assert.deepEqual(((await response.json()) as { user: unknown }).user, { id: 'idp:finn' });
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
    const usersOf = (...visitors: Visitor[]) => Promise.all(visitors.map((visitor) => visitor.user()));

    it('end the logins of one session by `sid`, but no later one at a replay', async () => {
      const [laptop, phone] = [await signIn('jana'), await signIn('jana')];
      const earlier = laptop.thief();
      await laptop.signIn();
      const { token, status } = await site.provider.logOut(laptop.browser, 'sid');
      assert.equal(status, 200);
      assert.deepEqual(await usersOf(laptop, earlier, phone), [undefined, undefined, 'idp:jana']);

      // Some providers give a later login the same sid.
      const secret = await recipes.startLogin('idp:jana', String(decodeJwt(token).sid));
      assert.equal(await site.postLogoutToken(token), 200);
      assert.equal(await recipes.logins.check('idp:jana', secret), true);
    });

    it('end all logins by `sub`, but no later one at a replay', async () => {
      const [laptop, phone, bystander] = [await signIn('kim'), await signIn('kim'), await signIn('lea')];
      const { token, status } = await site.provider.logOut(laptop.browser, 'sub');
      assert.deepEqual([status, decodeJwt(token).sid], [200, undefined]);
      assert.deepEqual(await usersOf(laptop, phone, bystander), [undefined, undefined, 'idp:lea']);

      await laptop.signIn();
      assert.equal(await site.postLogoutToken(token), 200);
      assert.equal(await laptop.user(), 'idp:kim');
    });

    it('end nothing for a forged, foreign, old or incomplete token', async () => {
      const visitor = await signIn('mia');
      const iat = Math.floor(Date.now() / 1_000);
      const events = { 'http://schemas.openid.net/event/backchannel-logout': {} };
      const claims: JWTPayload = { iss: site.provider.origin, aud: 'shop', sub: 'mia', iat, jti: 'once', events };
      const sign = (changes: object, key = site.provider.privateKey) =>
        new SignJWT({ ...claims, ...changes }).setProtectedHeader({ alg: 'RS256', kid: 'first' }).sign(key);
      const wrong = [{ iss: 'https://other.example' }, { aud: 'other' }, { nonce: 'n' }, { events: {} }];
      const untimely = [{ iat: iat - 400 }, { iat: iat + 400 }, { exp: iat - 100 }];
      const missing = ['sub', 'iat', 'jti', 'events'].map((name) => ({ [name]: undefined }));
      const tokens = await Promise.all([
        ...[...wrong, ...untimely, ...missing].map((changes) => sign(changes)),
        sign({}, generateKeyPairSync('rsa', { modulusLength: 2_048 }).privateKey),
        new UnsecuredJWT(claims).encode(),
        '',
      ]);
      for (const token of tokens) assert.equal(await site.postLogoutToken(token), 400, token);
      assert.equal(await visitor.user(), 'idp:mia');
      assert.equal(await site.postLogoutToken(await sign({})), 200);
      assert.equal(await visitor.user(), undefined);
    });
  });

  it('fail in an outage, and admit and log out nobody', () =>
    checkOutage(site, async (during) => {
      await node.kill();
      await during().finally(() => node.start());
    }));
});

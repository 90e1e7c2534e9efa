import assert from 'node:assert/strict';
import { until } from '../../../test-kit/src/waiting.ts';
import type { Site } from './site.ts';
import { SESSION_COOKIE } from './visitor.ts';

/**
 * Asserts that each recipe fails in an outage, and that it admits and logs out nobody.
 * @param inOutage runs its argument while the cluster is unavailable
 */
export async function checkOutage(site: Site, inOutage: (during: () => Promise<void>) => Promise<void>): Promise<void> {
  const { recipes, provider } = site;
  const setups = ['jwt', 'linking', 'database'] as const;
  const signIn = (account: string) => Promise.all(setups.map((setup) => site.visitor(setup, account + setup).signIn()));
  const [staying, leaving] = [await signIn('staying-'), await signIn('leaving-')];
  const users = await Promise.all(staying.map((visitor) => visitor.user()));
  const returning = await site.visitor('jwt', 'returning').signIn();
  const fromProvider = await site.visitor('provider', 'retried').signIn();
  const tokens = await recipes.logIn('patient');
  const login = (await recipes.authenticate(tokens.access_token)) ?? assert.fail();
  const apiToken = await recipes.createToken(login, 'script');
  const doomed = (await recipes.authenticate((await recipes.logIn('doomed')).access_token)) ?? assert.fail();
  const request = new Request('http://shop.example', {
    headers: { cookie: `${SESSION_COOKIE}=${staying[0]?.cookie}` },
  });

  let logoutToken = '';
  await inOutage(async () => {
    const replies = [
      ...staying.map((visitor) => visitor.get('session')),
      ...leaving.map((visitor) => visitor.post('signout')),
      ...[...setups, 'provider' as const].map((setup) => site.visitor(setup, `new-${setup}`).trySignIn()),
      returning.trySignIn(),
    ];
    const calls = [
      recipes.currentLogin(request),
      recipes.logIn('newcomer'),
      recipes.authenticate(tokens.access_token),
      recipes.refresh(tokens.refresh_token),
      recipes.createToken(login, 'another'),
      recipes.authenticateToken(apiToken),
      recipes.listDevices(login),
      recipes.endDevice(doomed, `d${'0'.repeat(31)}`),
      recipes.endOtherDevices(doomed),
      recipes.addToSession({ sub: 'patient', sid: 'patient', iat: 0 }, login),
    ];
    await Promise.all([
      ...replies.map(async (reply) => {
        const { status, body, cookies } = await reply;
        assert.deepEqual({ status, cookies }, { status: 500, cookies: [] });
        assert.match(body, /^LoginsError/);
      }),
      ...calls.map((call) => assert.rejects(call, { name: 'LoginsError', status: 503 })),
      provider.logOut(fromProvider.browser, 'sid').then(({ token, status }) => {
        assert.equal(status, 500);
        logoutToken = token;
      }),
    ]);
  });

  await until('the retried logout succeeds', async () => (await site.postLogoutToken(logoutToken)) === 200, 60_000);
  assert.equal(await fromProvider.user(), undefined);
  assert.deepEqual(await Promise.all(staying.map((visitor) => visitor.user())), users);
  assert.equal(await returning.user(), 'idp:returning');
  assert.ok(await recipes.refresh(tokens.refresh_token));
  assert.ok(await recipes.authenticateToken(apiToken));
  for (const visitor of leaving) {
    const thief = visitor.thief();
    await visitor.post('signout');
    assert.equal(await thief.user(), undefined);
  }
}

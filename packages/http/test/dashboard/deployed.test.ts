/** The dashboard as it is deployed: with tokens and TLS, behind a reverse proxy under a path, and on a phone. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { formatToken, verifierOf } from '@holdfast/protocol';
import type { Page } from 'playwright-core';
import { describeInBrowser } from '../../../../e2e/src/browser.ts';
import { runProgram } from '../../../../e2e/src/program.ts';
import { ownCertificate } from '../../../../test-kit/src/own-certificate.ts';
import { useRedisNode } from '../../../../test-kit/src/redis-node.ts';
import { useTemporaryDirectory } from '../../../../test-kit/src/temporary-directory.ts';
import { ReverseProxy } from './reverse-proxy.ts';

const NAME = 'holdfast.example';
const PHONE_WIDTH = 360;
const addresses = ['1', '2', '3'].map((last) => `2001:db8:85a3:8d3a:1319:8a2e:3705:734${last}`);
const unreachable = () => Promise.reject(new Error('the node is unreachable'));

describeInBrowser('the dashboard, as it is deployed', (browser) => {
  const rootSecret = `a tökén ${randomBytes(16).toString('hex')}`;
  const certificate = ownCertificate(NAME);
  const directory = useTemporaryDirectory('suite');
  const files = { certificateFile: join(directory, 'cert.pem'), keyFile: join(directory, 'key.pem') };
  before(() =>
    Promise.all([writeFile(files.certificateFile, certificate.cert), writeFile(files.keyFile, certificate.key)]),
  );
  const server = useRedisNode({
    auth: 'always',
    token: Buffer.from(rootSecret),
    http: { listen: '127.0.0.1:0', ...files },
  });
  const redis = server.connect({ db: 5, password: rootSecret });
  const pages = {} as Record<'helpdesk' | 'app', Page>;
  let proxy: ReverseProxy;
  let url: string;
  let page: Page;

  before(async () => {
    proxy = new ReverseProxy(server.node.http ?? '', certificate, NAME);
    url = await proxy.listen();
    for (const role of ['helpdesk', 'app'] as const) pages[role] = await newPhone(await createToken(role, role));
    await pages.helpdesk.clock.setSystemTime(Date.now() + 3 * 3_600_000);
  });
  beforeEach(() => {
    proxy.beforeRequest = () => undefined;
  });
  after(() => proxy?.close());

  async function createToken(name: string, role: 'helpdesk' | 'app'): Promise<string> {
    const token = formatToken(name, randomBytes(32));
    const rights = { name, role, prefix: null, db: null, validMs: null };
    await server.node.client().execute({ type: 'create-token', ...rights, ...verifierOf(Buffer.from(token)) });
    return token;
  }

  async function newPhone(password?: string): Promise<Page> {
    const phone = await browser().newPage({
      ignoreHTTPSErrors: true,
      isMobile: true,
      viewport: { width: PHONE_WIDTH, height: 740 },
      ...(password && { httpCredentials: { username: 'anybody', password } }),
    });
    phone.setDefaultTimeout(20_000);
    return phone;
  }

  async function open(role: keyof typeof pages, name: string, query: Record<string, string>): Promise<void> {
    page = pages[role];
    await page.goto(`${url}#/${name}?${new URLSearchParams(query)}`);
  }

  async function logIn(user: string, application: string, db = 5, value = '{}'): Promise<string> {
    const key = `${application}login:d${randomBytes(16).toString('hex').slice(1)}`;
    const tags = ['device:phone', ...addresses.map((address) => `address:${address}`)];
    await server.node.client().store(`\u0010${db}:${key}`, value, { user, tags });
    return key;
  }

  const see = (text: string | RegExp) => page.getByText(text).first().waitFor();
  const click = (name: string) => page.getByRole('button', { name, exact: true }).click();
  const dialog = () => page.getByRole('dialog');
  const confirm = () => dialog().getByRole('button', { name: 'Log out' }).click();
  const sessionsOf = (user: string) => server.node.client().count({ user });
  const fitsPhone = async () => assert.equal(await page.evaluate('document.documentElement.scrollWidth'), PHONE_WIDTH);

  it("logs in at the browser's prompt, and asks again once the token is revoked", async () => {
    await using phone = await newPhone();
    page = phone;
    // These events stand for the prompt. The browser sends one wherever it would ask a person.
    const answers: (string | undefined)[] = [];
    let prompts = 0;
    const session = await page.context().newCDPSession(page);
    session.on('Fetch.requestPaused', ({ requestId }) => {
      session.send('Fetch.continueRequest', { requestId }).catch(() => {});
    });
    session.on('Fetch.authRequired', ({ requestId }) => {
      const password = answers[prompts++];
      const authChallengeResponse = password
        ? ({ response: 'ProvideCredentials', username: 'anybody', password } as const)
        : ({ response: 'CancelAuth' } as const);
      void session.send('Fetch.continueWithAuth', { requestId, authChallengeResponse });
    });
    await session.send('Fetch.enable', { handleAuthRequests: true });

    answers.push('a wrong token', await createToken('leaver', 'app'), undefined, rootSecret);
    await page.goto(url);
    await see('Healthy');
    await fitsPhone();
    await server.node.client().execute({ type: 'revoke-token', name: 'leaver' });
    await see('Your token is no longer valid');
    assert.doesNotMatch(await page.locator('body').innerText(), /Bearer|not responding|cluster status/);
    assert.equal(prompts, 2);
    await click('Log in again');
    await see('a valid Holdfast token as the password');
    await fitsPhone();
    await page.reload();
    await see('Healthy');
    assert.equal(prompts, 4);
  });

  it('names the application of each row, and logs out exactly the one that is shown', async () => {
    const applications = ['shop:', 'shop:eu:', `shop:@${'acme'.repeat(12)}:`, 'blog:'];
    for (const application of applications) await logIn('42', application);
    await logIn('42', 'shop:', 2);
    await open('helpdesk', 'sessions', { user: '42' });
    // This browser's clock is three hours ahead.
    await see(/^5 sessions · last used (now|\d+ s ago)/);
    const places = [...applications.map((each) => `${each} in database 5`), 'shop: in database 2'];
    assert.deepEqual((await page.locator('.devices .badge').allInnerTexts()).sort(), places.sort());
    await fitsPhone();

    await page.getByRole('link', { name: 'shop: in database 5' }).click();
    await see('This user ID has 4 other sessions');
    await click('Log out all of these');
    await confirm();
    await page.getByRole('row', { name: /Ended by helpdesk.*7343.*shop: in database 5/ }).waitFor();
    assert.equal(await sessionsOf('42'), 4);
    assert.doesNotMatch(await page.locator('body').innerText(), /is logged out/);
    await fitsPhone();

    await page.getByRole('link', { name: 'Show all applications' }).click();
    await click('Log out everywhere');
    await confirm();
    assert.equal(await dialog().locator('input:invalid').count(), 1);
    await dialog().getByLabel('of all these applications').check();
    await confirm();
    await see('4 sessions deleted.');
  });

  it('ends all guards of one application at once, but no application that it has not shown', async () => {
    const guards = ['shop:admin:', 'shop:staff-'];
    for (const guard of guards) await logIn('43', guard, 5, JSON.stringify({ guards }));
    await open('helpdesk', 'sessions', { user: '43' });
    await click('Log out everywhere');
    const stranger = await logIn('43', 'blog:');
    await confirm();
    await see(/is not logged out: .* 2 applications: "blog:" in database 5/);
    await redis.del(stranger);
    await confirm();
    await see('2 sessions deleted.');
  });

  it('tells applications without a package apart, and logs out only the chosen one', async () => {
    for (const prefix of ['blog:', 'wiki:'])
      await server.node.client().store(prefix + randomBytes(16).toString('hex'), {}, { user: '44' });
    await open('app', 'sessions', { user: '44' });
    await click('Log out everywhere');
    await dialog().getByText('blog: in database 0, wiki: in database 0').waitFor();
    await dialog().getByLabel('of all these applications').waitFor();
    await page.keyboard.press('Escape');
    await page.getByRole('link', { name: 'blog: in database 0' }).click();
    await click('Log out all of these');
    await confirm();
    await see('1 session deleted.');
    assert.equal(await sessionsOf('44'), 1);
    assert.doesNotMatch(page.url(), /blog/);
  });

  it('leads a helpdesk from a name that only looks right to the user', async () => {
    await logIn('zoé', 'shop:');
    for (const user of ['zoé ', 'zoe\u0301', '\u200bZoé']) {
      await open('helpdesk', 'sessions', { user });
      await page.getByRole('heading', { level: 1, name: /^“.*”$/ }).waitFor();
      await page.getByText('has sessions, and differs only').getByRole('link').click();
      await see(/^1 session ·/);
    }
  });

  it("explains a package's reason, and only quotes a person's", async () => {
    await redis.call('SESSION.END', await logIn('44', 'shop:'), 'REASON', 'replaced');
    await logIn('44', 'shop:');
    await open('helpdesk', 'sessions', { user: '44' });
    await click('Log out phone');
    await page.getByLabel('Reason').fill('replaced');
    await confirm();
    await see('Ended by helpdesk: "replaced"');
    assert.deepEqual(await page.getByText('Another user logged in').allInnerTexts(), [
      'Another user logged in at this browser (by root)',
    ]);
  });

  it('names the user and the address of a logout, and drops it when the page is left', async () => {
    for (const user of ['45', '46']) {
      await logIn(user, 'shop:');
      await open('helpdesk', 'sessions', { user });
    }
    await click('Log out phone');
    assert.match(await dialog().innerText(), /“46”.*shop: in database 5.*2001:db8:.*7341/s);
    await fitsPhone();
    await page.goBack();
    await page.getByRole('heading', { level: 1, name: '45' }).waitFor();
    await dialog().waitFor({ state: 'detached' });
    assert.equal(await sessionsOf('46'), 1);
  });

  it('shows that a logout is waiting or has failed, and keeps its reason and the Refresh button', async () => {
    await logIn('47', 'shop:');
    await open('helpdesk', 'sessions', { user: '47' });
    await click('Log out phone');
    await page.getByLabel('Reason').fill('ticket 4711');
    proxy.beforeRequest = () => see('Waiting for the cluster').then(unreachable);
    await confirm();
    await dialog().getByRole('alert').getByText('may or may not be logged out').waitFor();
    proxy.beforeRequest = () => undefined;
    await confirm();
    await see('Ended by helpdesk: "ticket 4711"');

    proxy.beforeRequest = unreachable;
    await click('Refresh');
    await page.getByRole('alert').waitFor();
    proxy.beforeRequest = () => undefined;
    await click('Refresh');
    await see(/^0 sessions/);
  });

  it('shows the events of a prefix in every database, also those of a disconnection, and who ended a session', async () => {
    const key = await logIn('48', 'news:');
    await open('app', 'events', { prefix: 'news:' });
    await see('No events yet.');
    await logIn('48', 'other:');
    proxy.beforeRequest = unreachable;
    proxy.disconnect();
    await page.getByRole('alert').waitFor();
    await server.node.client().delete(`\u00105:${key}`, { reason: 'x'.repeat(100) });
    const { revision } = await server.node.client().store('marker', 1);
    proxy.beforeRequest = () => undefined;
    await page.getByRole('row', { name: RegExp(`delete.*deleted by \\w+ “x{100}”.* ${revision - 1}$`) }).waitFor();
    assert.equal(await page.locator('tbody tr').count(), 1);
    await fitsPhone();

    await click('Pause');
    await redis.mset(Array.from({ length: 120 }, (_, at) => [`news:${at}`, at]).flat());
    await see('Paused. 120 new events since then, of which the newest 100 are kept.');
    assert.equal(await page.locator('tbody tr').count(), 1);
    await click('Resume');
    await see('These are the newest 100 of 121 events.');
  });

  it('has an example application that asks for the missing token', async () => {
    const main = fileURLToPath(new URL('../../../../examples/first-login/src/main.js', import.meta.url));
    for (const login of ['', ':wrong@']) {
      const env = { REDIS_URL: `redis://${login}127.0.0.1:${server.port}`, PORT: '0' };
      const { code, stderr } = await runProgram([process.execPath, main], { env });
      assert.deepEqual([code, /^Holdfast at \S+ requires a valid token/.test(stderr)], [1, true], stderr);
    }
  });
});

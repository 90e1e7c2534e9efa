/** Spring's add-ons, in an application that Maven builds, and that has only the manual's settings and no Redis of its own. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { cp, readFile, writeFile } from 'node:fs/promises';
import { createServer, get, type IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { freePort } from '../../../../test-kit/src/free-port.ts';
import { temporaryDirectory } from '../../../../test-kit/src/temporary-directory.ts';
import { recipe, replaced } from '../../applications/recipes.ts';
import { type Account, type App, PASSWORD } from '../app.ts';
import { Browser } from '../browser.ts';
import type { Case } from '../cases/index.ts';
import type { Framework, Workspace } from '../framework.ts';
import { DEVICES_MAX, Site } from '../site.ts';
import { inClone, prepareWorkspace } from '../workspace.ts';
import { type Boot, boots, jvm, mvn, redisAt } from './spring-boots.ts';

const NO_JDBC_SESSIONS = 'org.springframework.boot.session.jdbc.autoconfigure.JdbcSessionAutoConfiguration';
const PROVIDER = '/oauth2/authorization/mock';
const BASIC_REQUESTS = 20;

interface Shop {
  readonly site: Site;
  readonly app: App;
  readonly management: string;
}

function accountOf(firstName: string): Account {
  const name = `${firstName}-${crypto.randomUUID().slice(0, 8)}`;
  return { name, id: name };
}

async function logIn({ app }: Shop, username: string, path = 'login', form = {}): Promise<Browser> {
  const browser = new Browser();
  await browser.fetch(`${app.origin}/${path}`, { username, password: PASSWORD, ...form });
  await app.user(browser);
  return browser;
}

/** Follows a redirect to the provider, which knows the browser's user under this name. */
async function signOn(app: App, browser: Browser, name: string, start = `${app.origin}${PROVIDER}`): Promise<void> {
  const { location = '' } = await browser.fetch(start);
  const state = new URL(location).searchParams.get('state') ?? '';
  await app.call(browser, 'login/oauth2/code/mock', { code: name, state });
}

async function replacedPrincipal({ site, app }: Shop, firstName: string): Promise<void> {
  const [external, browser] = [accountOf(firstName), new Browser()];
  const ann = { name: `local-${external.name}`, id: `local-${external.name}` };
  for (const _ of ['first', 'again']) {
    await signOn(app, browser, external.name);
    assert.equal(await app.user(browser), ann.name, 'a handler that replaces the principal locked the user out');
    const letters = (await site.keys(ann)).map((key) => key.at(-32));
    assert.deepEqual([letters, await site.keys(external)], [['d'], []], 'the account needs one device');
  }
  await site.deleteUser(ann);
  assert.equal(await app.user(browser), null, 'a replaced principal outlived its deletion');
}

/** The page of devices, more than ten minutes after the login. */
async function confirmations(shop: Shop): Promise<void> {
  const { app } = shop;
  const endOthers = async (browser: Browser) =>
    new URL((await browser.fetch(`${app.origin}/devices`, {})).location ?? '', app.origin);
  const [{ name }, laptop, phone] = [accountOf('kept'), new Browser(), new Browser()];
  for (const browser of [laptop, phone]) await signOn(app, browser, name);
  await app.call(laptop, 'age');
  const next = await endOthers(laptop);
  assert.deepEqual([next.pathname, await app.user(phone)], [PROVIDER, name], 'single sign-on must confirm');
  await signOn(app, laptop, name, next.href);
  await endOthers(laptop);
  assert.deepEqual([await app.user(laptop), await app.user(phone)], [name, null], 'the provider confirmed nothing');

  const username = accountOf('bob').name;
  const [desk, tablet] = [await logIn(shop, username), await logIn(shop, username)];
  await app.call(desk, 'age');
  const form = await endOthers(desk);
  const { location = '' } = await desk.fetch(form.href, { username, password: 'wrong' });
  assert.match(
    (await desk.fetch(new URL(location, form).href)).body,
    /role="alert"/,
    'a wrong password shows no error',
  );
  await endOthers(desk);
  assert.equal(await app.user(tablet), username, 'a wrong password confirmed');
  await desk.fetch(form.href, { username, password: PASSWORD });
  await endOthers(desk);
  assert.equal(await app.user(tablet), null, 'the password confirmed nothing');
}

async function httpBasic(shop: Shop): Promise<void> {
  const ann = accountOf('ann');
  const browsers = [await logIn(shop, ann.name), await logIn(shop, ann.name)];
  const authorization = `Basic ${btoa(`${ann.name}:${PASSWORD}`)}`;
  for (let count = 0; count < BASIC_REQUESTS; count += 1) await shop.app.call(new Browser({ authorization }), 'api');
  assert.equal((await shop.site.keys(ann)).length, DEVICES_MAX + BASIC_REQUESTS);
  for (const browser of browsers) assert.equal(await shop.app.user(browser), ann.name, 'HTTP Basic evicted a browser');
}

async function opensSocket({ origin }: App, { cookies }: Browser): Promise<boolean> {
  const cookie = [...cookies].map((pair) => pair.join('=')).join('; ');
  const key = { 'sec-websocket-version': '13', 'sec-websocket-key': btoa('0123456789abcdef') };
  const sent = get(`${origin}/socket`, { headers: { cookie, connection: 'Upgrade', upgrade: 'websocket', ...key } });
  const [response] = (await Promise.race([once(sent, 'upgrade'), once(sent, 'response')])) as [IncomingMessage];
  response.socket.destroy();
  return response.statusCode === 101;
}

async function otherWaysIn(shop: Shop): Promise<void> {
  const { site, app, management } = shop;
  const ann = accountOf('ann');
  const phone = await logIn(shop, ann.name, 'login', { 'remember-me': 'on' });
  const restarted = phone.copy('SESSION', 'JSESSIONID');
  assert.equal((await app.call(phone, 'cache')).body, 'CaffeineCacheManager');
  const health = JSON.parse((await restarted.copy().fetch(`${management}/actuator/health`)).body);
  assert.deepEqual([health.status, 'redis' in health.components], ['UP', false], 'the health check has changed');
  const ways = async (): Promise<boolean[]> => [
    await opensSocket(app, phone),
    await opensSocket(app, restarted),
    (await restarted.copy().fetch(`${management}/actuator`)).status === 200,
  ];
  assert.deepEqual(await ways(), [true, true, true]);
  await site.deleteUser(ann);
  assert.deepEqual(await ways(), [false, false, false], 'a deleted login opened a socket or the management port');
}

async function lastingIds(shop: Shop): Promise<void> {
  const [ann, { name }] = [accountOf('ann'), accountOf('anna')];
  const before = await logIn(shop, ann.name);
  await shop.app.call(before, `rename/${name}`);
  const browsers = [before, await logIn(shop, name), await logIn(shop, 'LENA', 'ldap')];
  const users = () => Promise.all(browsers.map((browser) => shop.app.user(browser)));
  assert.deepEqual(await users(), [ann.name, name, 'LENA']);
  for (const id of [`id-${ann.name}`, 'lena']) await shop.site.deleteUser({ name: id, id });
  assert.deepEqual(await users(), [null, null, null], 'another name escaped a deletion');
}

/** A deletion by ID leaves the records under the name, of which one has a new secret, and two share a row. */
async function halfEndedLogins(shop: Shop): Promise<void> {
  const { site, app } = shop;
  const ann = accountOf('ann');
  const [laptop, desk] = [await logIn(shop, ann.name), await logIn(shop, accountOf('admin').name)];
  const counts = async (): Promise<number[]> => JSON.parse((await app.call(desk, `counts/${ann.name}`)).body);
  const script = () => app.call(new Browser({ authorization: `Basic ${btoa(`${ann.name}:${PASSWORD}`)}` }), 'api');
  const [former] = await site.keys(ann);
  await laptop.fetch(`${app.origin}/devices`, {});
  const [key = ''] = await site.keys(ann);
  assert.ok(key !== former && (await site.redis.pttl(key)) > 0, 'the record needs a new key, and its TTL');
  assert.equal(await app.user(laptop), ann.name);
  for (const _ of ['first', 'second']) await script();
  assert.deepEqual(await counts(), [1, 2]);
  await site.deleteUser({ ...ann, id: `id-${ann.name}` });
  assert.deepEqual(await counts(), [], 'an ended login is listed');
  await script();
  assert.deepEqual(await counts(), [1], 'a row counts ended logins');
}

async function maximumSessions(shop: Shop): Promise<void> {
  const ann = accountOf('ann');
  const isIn = async (browser: Browser) => (await shop.app.user(browser)) !== null;
  const add = () => logIn(shop, ann.name, 'single');
  const laptop = await add();
  const [kept] = await shop.site.keys(ann);
  await add();
  assert.ok(!(await isIn(await add())), "Spring's own limit does not hold");
  await shop.site.redis.del((await shop.site.keys(ann)).filter((key) => key !== kept));
  const found = [await isIn(await add()), await isIn(await add()), await isIn(laptop)];
  assert.deepEqual(found, [true, false, true], 'an ended login must free its own place, and no other');
}

/** An OAuth 2 provider whose codes and tokens are the user's name. */
async function startProvider(): Promise<{ readonly flags: readonly string[] } & AsyncDisposable> {
  const server = createServer(async (request, response) => {
    const code = new URLSearchParams(await text(request)).get('code');
    const sub = request.headers.authorization?.split(' ')[1];
    const reply = request.url === '/token' ? { access_token: code, token_type: 'Bearer' } : { sub };
    response.setHeader('content-type', 'application/json').end(JSON.stringify(reply));
  });
  const port = await freePort();
  await once(server.listen(port, '127.0.0.1'), 'listening');
  const flags = [
    ...['authorization', 'token', 'user-info'].map((one) => `provider.mock.${one}-uri=http://127.0.0.1:${port}/${one}`),
    'provider.mock.user-name-attribute=sub',
    'registration.mock.client-id=shop',
    'registration.mock.client-secret=secret',
    'registration.mock.authorization-grant-type=authorization_code',
    'registration.mock.redirect-uri={baseUrl}/login/oauth2/code/mock',
  ].map((setting) => `--spring.security.oauth2.client.${setting}`);
  return { flags, [Symbol.asyncDispose]: async () => server.close().closeAllConnections() };
}

async function build({ shared, source, run }: Workspace, boot: Boot): Promise<void> {
  await run([...mvn, '-Dmaven.test.skip', 'install'], source);
  await cp(inClone('e2e/src/logins/programs/spring-add-ons'), shared, { recursive: true });
  const replacements = {
    "<!-- The manual's dependency -->": recipe(['spring-dependency'], 'proxy'),
    ...boots[boot],
  };
  for (const file of ['pom.xml', 'src/main/java/addons/AddOns.java'].map((name) => join(shared, name)))
    await writeFile(file, replaced(await readFile(file, 'utf8'), replacements));
  const controller = replaced(recipe(['spring-devices'], 'proxy'), { '/oauth2/authorization/google': PROVIDER });
  await writeFile(join(shared, 'src/main/java/addons/DevicesController.java'), `package addons;\n${controller}`);
  await run([...mvn, 'package']);
}

async function addOns({ framework, servers }: Site, boot: Boot): Promise<void> {
  await using directory = await temporaryDirectory();
  await using provider = await startProvider();
  const prepare = (given: Workspace) => build(given, boot);
  const workspace = await prepareWorkspace({ ...framework, prepare }, directory.path, 'path');
  for (const excluded of ['', replaced(NO_JDBC_SESSIONS, boots[boot])]) {
    const port = await freePort();
    const command: Framework['command'] = ({ settings }) => [
      ...[...jvm, '-jar', join(workspace.shared, 'target/add-ons.jar'), ...provider.flags],
      ...['--server.address=127.0.0.1', `--server.port=${settings.PORT}`, `--spring.autoconfigure.exclude=${excluded}`],
      ...['--management.server.address=127.0.0.1', `--management.server.port=${port}`],
      ...['--management.endpoint.health.show-components=always', '--management.health.ldap.enabled=false'],
      `--spring.data.redis.database=${new URL(settings.LOGINS_URL).pathname.slice(1)}`,
      ...[...redisAt(settings.LOGINS_URL), `--holdfast.logins.limit=${DEVICES_MAX}`],
    ];
    await using site = new Site({ ...framework, command, requests: {} }, workspace, servers);
    const app = await site.spawn(() => ({}));
    await app.printed(/Started AddOns/);
    const shop = { site, app, management: `http://127.0.0.1:${port}` };
    await replacedPrincipal(shop, 'saved');
    await replacedPrincipal(shop, 'changed');
    for (const check of [httpBasic, otherWaysIn, lastingIds, halfEndedLogins, maximumSessions, confirmations])
      await check(shop);
  }
}

/** Each installs the starter into Maven's local repository, so it runs alone. */
export const springCases: Readonly<Record<string, Case>> = Object.fromEntries(
  (Object.keys(boots) as Boot[]).map((boot) => [
    `add-ons-${boot}`,
    { run: (site: Site) => addOns(site, boot), isSlow: true, isAlone: true },
  ]),
);

/** What only Express has: readers of its store, and many ways to begin a response. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { setTimeout } from 'node:timers/promises';
import { io, type Socket } from 'socket.io-client';
import { WebSocket } from 'ws';
import { until } from '../../../../test-kit/src/waiting.ts';
import { type Account, type App, PASSWORD } from '../app.ts';
import { Browser, type Reply } from '../browser.ts';
import type { Case } from '../cases/index.ts';
import { DevicesPage } from '../devices-page.ts';
import type { Settings } from '../framework.ts';
import type { Site } from '../site.ts';
import { firstScreens } from './express-first-screens.ts';

const TIMEOUT_MS = 60_000;
const LOGINS_PER_ROUTE = 10;
/** The length of the streamed bodies in express-add-ons.mjs. */
const LARGE_BODY_BYTES = 64 * 32_768;

const cookieOf = ({ cookies }: Browser): string => [...cookies].map((pair) => pair.join('=')).join('; ');
const spawnWith = (site: Site, variable: 'ADD_ONS' | 'DISABLE_TOUCH'): Promise<App> =>
  site.spawn(() => ({ [variable]: '1' }) as Partial<Settings>);

/** The route `/outside`, as a real handshake. */
export async function openWebSocket(browser: Browser, origin: string): Promise<Reply> {
  const socket = new WebSocket(`${origin}/outside`, { headers: { cookie: cookieOf(browser) } });
  const [message] = await once(socket, 'message', { signal: AbortSignal.timeout(TIMEOUT_MS) });
  return { status: 200, body: String(message), cookies: [] };
}

/** Resolves to undefined if the application turns the browser away. */
function openSocketIo({ origin }: App, browser: Browser, transport: string): Promise<Socket | undefined> {
  const extraHeaders = { cookie: cookieOf(browser) };
  const socket = io(origin, { transports: [transport], extraHeaders, reconnection: false, forceNew: true });
  return new Promise((resolve, reject) => {
    socket.on('connect', () => resolve(socket));
    socket.on('connect_error', (error) => {
      socket.close();
      if (error.message === 'log in first') resolve(undefined);
      else reject(error);
    });
  });
}

/** Unlike `listening`, it sends no request. */
async function untilPortIsOpen(app: App): Promise<void> {
  const isOpen = async (): Promise<boolean> => {
    const socket = connect(Number(app.instance.settings.PORT), '127.0.0.1');
    const opened = await once(socket, 'connect').catch(() => undefined);
    socket.destroy();
    return opened !== undefined;
  };
  await until('the application listens', isOpen, TIMEOUT_MS);
}

/** The instance with the sockets never serves a page. */
async function sockets(site: Site): Promise<void> {
  const [first] = await site.pair();
  await using app = await spawnWith(site, 'ADD_ONS');
  const [ann, bob] = [await first.register(), await first.register('bob')];
  const [byWs, byWebSocket, byPolling] = [await first.logIn(ann), await first.logIn(ann), await first.logIn(ann)];
  await site.deleteUser(ann);
  await untilPortIsOpen(app);
  assert.equal(JSON.parse((await openWebSocket(byWs, app.origin)).body).user, null, 'ws admits an ended login');
  for (const [transport, ended] of Object.entries({ websocket: byWebSocket, polling: byPolling })) {
    assert.ok(!(await openSocketIo(app, ended, transport))?.close(), `Socket.IO admits an ended login by ${transport}`);
    const socket = (await openSocketIo(app, await first.logIn(bob), transport)) ?? assert.fail('a login was refused');
    try {
      assert.equal(await socket.timeout(TIMEOUT_MS).emitWithAck('reload'), true, 'a live session cannot be reloaded');
      await site.deleteUser(bob);
      // A poll's request may find the ended login first, and is then served with an empty session.
      assert.equal(await socket.timeout(TIMEOUT_MS).emitWithAck('reload'), false, 'an ended session can be reloaded');
    } finally {
      socket.close();
    }
  }
}

async function responses(site: Site): Promise<string> {
  await using app = await (await spawnWith(site, 'ADD_ONS')).listening();
  const large = ['piped', 'compressed-first', 'compressed-last'];
  const routes = ['trpc/login', 'write-head', 'send-file', ...large];
  for (const route of routes) {
    const ann = await app.register();
    const logIn = async () => {
      const options = { redirect: 'manual', signal: AbortSignal.timeout(TIMEOUT_MS) } as const;
      const response = await fetch(`${app.origin}/${route}?name=${ann.name}`, options);
      const browser = new Browser();
      const cookie = /^connect\.sid=([^;]+)/.exec(response.headers.getSetCookie()[0] ?? '')?.[1];
      if (cookie !== undefined) browser.cookies.set('connect.sid', cookie);
      return { response, body: await response.text(), user: await app.user(browser) };
    };
    for (let count = 0; count < LOGINS_PER_ROUTE; count += 1) {
      const { response, body, user } = await logIn();
      assert.deepEqual([response.status, user], [route === 'write-head' ? 302 : 200, ann.name], `/${route}`);
      assert.equal(response.headers.has('content-encoding'), route.startsWith('compressed'), `/${route}'s encoding`);
      if (large.includes(route)) assert.equal(body.length, LARGE_BODY_BYTES, `/${route} lost a part of its body`);
    }
    assert.equal((await site.keys(ann)).length, LOGINS_PER_ROUTE, `the records of /${route}`);

    using _ = site.fail('SESSION.CREATE', ann);
    const { response, body, user } = await logIn().catch((error: Error) =>
      assert.fail(`/${route} without a record failed: ${error.message}`),
    );
    assert.deepEqual([response.status, user], [503, null], `/${route} without a record`);
    assert.match(JSON.parse(body).error, /Holdfast/, `/${route} must send the error page alone`);
  }
  return `${LOGINS_PER_ROUTE} of ${LOGINS_PER_ROUTE} logins succeed through each of ${routes.join(', ')}`;
}

/** An administrator's page reads and destroys other people's sessions. */
async function storeReaders(site: Site): Promise<void> {
  const [first, second] = await site.pair();
  const ann = await first.register();
  const [laptop, phone] = [await first.logIn(ann), await first.logIn(ann)];
  const idOf = (browser: Browser) => decodeURIComponent(browser.cookies.get('connect.sid') ?? '').split(/[:.]/)[1];
  const isFound = async (browser: Browser): Promise<boolean> =>
    JSON.parse((await second.call(new Browser(), `inspect/${idOf(browser)}`)).body).isFound;
  const before = await second.listOf(ann);
  assert.deepEqual([await isFound(laptop), await isFound(phone)], [true, true], 'a live session cannot be read');
  assert.deepEqual(await second.listOf(ann), before, 'reading a session counted as its use');

  await second.call(new Browser(), `destroy/${idOf(phone)}`);
  assert.equal((await site.keys(ann)).length, 1, 'a destroyed session left its device behind');
  await site.assertIn(laptop, ann, 'a destroyed session ended another device');
  await site.deleteUser(ann);
  assert.equal(await isFound(laptop), false, 'the session of an ended login can be read');
}

/** With `disableTouch`, connect-redis moves a session's expiry only when it saves the session. */
async function fixedExpiry(site: Site): Promise<void> {
  await using app = await (await spawnWith(site, 'DISABLE_TOUCH')).listening();
  const ann = await app.register();
  const browser = await app.addDevice(ann);
  const [key = ''] = await site.keys(ann);
  // A check moves the expiry only once that gains 1% of the TTL.
  await site.redis.call('SESSION.CHECK', key, ann.id, 'PX', TIMEOUT_MS);
  const endMs = async () => Number(await site.redis.call('PEXPIRETIME', key));
  const firstEndMs = await endMs();
  await setTimeout(TIMEOUT_MS / 50);
  assert.equal(await app.user(browser), ann.name);
  // A check that moves the expiry may do so after its reply.
  await setTimeout(TIMEOUT_MS / 100);
  assert.equal(await endMs(), firstEndMs, "a page moved the record's expiry, but not the session's");
  await app.call(browser, 'keep/book');
  assert.ok((await site.redis.pttl(key)) > 86_400_000, 'the record expires before its saved session');
}

/** A customer's login and that of a member of staff share a session, and each has its own record. */
async function twoGuards(site: Site): Promise<void> {
  await using app = await (await spawnWith(site, 'ADD_ONS')).listening();
  const [ann, bob, browser] = [await app.register(), await app.register('bob'), new Browser()];
  const users = async () => JSON.parse((await app.call(browser, 'staff/users')).body);
  await app.call(browser, 'staff/customer', { name: ann.name });
  assert.equal((await app.send(browser, 'staff/code')).status, 500, 'a login without a user must fail');
  assert.deepEqual(await users(), [ann.name, null], "one guard's failure ended the other's login");
  for (const route of ['staff/password', 'staff/code']) await app.call(browser, route, { name: bob.name });
  assert.deepEqual(await users(), [ann.name, bob.name], "one guard's login ended the other's");
  const records = [await site.keys(ann), await site.keys(bob), await site.keys(bob, `${site.prefix}staff:`)];
  assert.deepEqual(
    records.map(({ length }) => length),
    [1, 0, 1],
    'a login was recorded by the wrong guard',
  );
  await site.deleteUser(bob);
  assert.equal((await users())[1], null, "the second guard's login outlived its deletion");
}

/** The user is in the session after the first factor, as with passport-totp. */
async function lateSecondFactor(site: Site): Promise<void> {
  await using app = await (await spawnWith(site, 'ADD_ONS')).listening();
  const [{ name }, owner, other] = [await app.register(), new Browser(), new Browser()];
  const userAfter = async (browser: Browser, ...routes: string[]) => {
    for (const route of routes) await app.call(browser, `staff/${route}`, { name });
    return JSON.parse((await app.call(browser, 'staff/users')).body)[1];
  };
  assert.equal(await userAfter(owner, 'password', 'code'), name);
  assert.deepEqual([await userAfter(other, 'password'), await userAfter(owner)], [null, name], 'a password evicted');
  assert.deepEqual([await userAfter(other, 'code'), await userAfter(owner)], [name, null], 'the limit does not hold');
}

/** The page of devices, when the last authentication is too old. */
async function confirmation(site: Site): Promise<void> {
  const [app] = await site.pair();
  const openAged = async (account: Account, route: string): Promise<DevicesPage> => {
    const browser = new Browser();
    for (const step of [`${route}/${account.name}`, 'age']) await app.call(browser, step, { password: PASSWORD });
    const devices = await DevicesPage.open(app, browser);
    await Promise.all([devices.page.waitForEvent('load'), devices.endOthers.click()]);
    return devices;
  };
  {
    await using devices = await openAged(await app.register('sso'), 'sso');
    assert.equal(
      new URL(devices.page.url()).pathname,
      '/login/sso',
      'a user without a password was not sent to her provider',
    );
  }
  const ann = await app.register();
  const phone = await app.addDevice(ann);
  await using devices = await openAged(ann, 'login');
  const enter = async (password: string): Promise<void> => {
    await devices.page.getByLabel('Password').fill(password);
    await Promise.all([devices.page.waitForEvent('load'), devices.page.getByRole('button').click()]);
  };
  await enter('mistyped');
  assert.match(await devices.page.getByRole('alert').innerText(), /wrong/);
  await enter(PASSWORD);
  await site.assertIn(phone, ann, 'a device ended before the confirmation');
  await devices.press(devices.endOthers);
  await site.assertOut(phone, 'a confirmed password did not allow ending a device');
}

export const expressCases: Readonly<Record<string, Case>> = {
  'first-screen': { run: firstScreens },
  confirmation: { run: confirmation, isSlow: true, needs: 'chromium' },
  sockets: { run: sockets, isSlow: true },
  responses: { run: responses, isSlow: true, needs: 'tap' },
  'store-readers': { run: storeReaders },
  'fixed-expiry': { run: fixedExpiry, isSlow: true },
  guards: { run: twoGuards, isSlow: true },
  'late-second-factor': { run: lateSecondFactor, isSlow: true },
};

import assert from 'node:assert/strict';
import { createCookie, createSession } from 'react-router';
import { absentClient } from '../../../../test-kit/src/stores/absent-client.ts';
import { Browser } from '../../../../test-kit/src/stores/browser.ts';
import { afterRaces, HeldRequests } from '../../../../test-kit/src/stores/races.ts';
import { useVirtualDate, useVirtualNodes } from '../../../../test-kit/src/stores/virtual-nodes.ts';
import {
  createHoldfastSessionStorage,
  type HoldfastSessionStorage,
  type HoldfastSessionStorageOptions,
} from '../src/index.ts';
import { serveReactRouter } from './application.ts';

describe('a React Router session storage', () => {
  const nodes = useVirtualNodes();
  useVirtualDate(nodes);
  let count = 0;

  function open(options: Partial<HoldfastSessionStorageOptions> = {}) {
    const { client } = nodes;
    const prefix = `${++count}:`;
    const defaults = { ...nodes.options, prefix };
    const storage = createHoldfastSessionStorage({ ...defaults, ...options });
    const stored = async () => (await client.list({ prefix })).items.map(({ metadata }) => metadata);
    /** Commits a new session and returns its cookie. */
    const login = async (commit?: { maxAge?: number; expires?: Date }) =>
      cookieOf(await storage.commitSession(createSession({ user: 'ada' }), commit));
    return { ...storage, stored, login };
  }

  const cookieOf = (header: string) => header.split(';')[0] ?? '';

  function serve(storage: HoldfastSessionStorage) {
    const requests = new HeldRequests();
    const fetch = serveReactRouter(storage, (field) => requests.hold(field));
    return { browser: new Browser((path, init) => fetch(new Request(`http://localhost${path}`, init))), requests };
  }

  for (const format of ['fields', 'json'] as const) {
    it(`keeps concurrent changes and a logout, in the format ${format}`, async () => {
      const outcome = await afterRaces(async () => serve(open({ format })));
      assert.deepEqual(outcome, { changed: { user: 'ada', a: 1, b: 1 }, afterLogout: {} });
    });
  }

  it('moves the data to a new ID at login, whose cookie a slow request does not replace', async () => {
    const { getSession, commitSession, regenerateSession, login } = open();
    const before = await login();
    const [slow, unchanged] = await Promise.all([getSession(before), getSession(before)]);
    assert.equal(cookieOf(await commitSession(unchanged)), before);
    const after = cookieOf(await commitSession(await regenerateSession(await getSession(before))));
    slow.set('late', true);
    for (const session of [slow, unchanged]) assert.doesNotMatch(await commitSession(session), /__session/);
    assert.deepEqual([(await getSession(before)).data, (await getSession(after)).data], [{}, { user: 'ada' }]);
  });

  it('does not move a session to a new ID after its logout', async () => {
    const { getSession, destroySession, regenerateSession, login } = open();
    const cookie = await login();
    const slow = await getSession(cookie);
    await destroySession(await getSession(cookie));
    assert.deepEqual((await regenerateSession(slow)).data, {});
  });

  it('never adopts an ID that it does not know, whatever the cookie holds', async () => {
    const cookie = createCookie('id');
    const { getSession, commitSession } = open({ cookie });
    for (const value of ['chosen', 'x'.repeat(3_000), { an: 'object' }, 7, '']) {
      const session = await getSession(await cookie.serialize(value));
      assert.deepEqual([session.id, session.data], ['', {}]);
      assert.match(await cookie.parse(await commitSession(session)), /^[\w-]{32}$/);
    }
    for (const header of [undefined, null, 'id=%%%']) assert.equal((await getSession(header)).id, '');
  });

  it('stores a new session once, however often it is committed, and can destroy it', async () => {
    const { getSession, commitSession, destroySession, stored } = open();
    const session = await getSession();
    const [first, second] = await Promise.all([commitSession(session), commitSession(session)]);
    assert.deepEqual([first, (await stored()).length], [second, 1]);
    assert.match(await destroySession(session), /^__session=;.* Expires=Thu, 01 Jan 1970/);
    await commitSession(session);
    assert.deepEqual(await stored(), []);
  });

  it("keeps what a request changes after its own logout in a new session, without the old one's data", async () => {
    const { getSession, commitSession, destroySession, login } = open();
    const cookie = await login();
    const session = await getSession(cookie);
    await destroySession(session);
    session.flash('message', 'goodbye');
    const next = await getSession(await commitSession(session));
    assert.deepEqual([next.get('message'), next.data], ['goodbye', {}]);
    assert.equal((await getSession(cookie)).id, '');
  });

  it('shows a flash value once', async () => {
    const { getSession, commitSession, login } = open();
    const cookie = await login();
    const seen: unknown[] = [];
    for (const step of ['flash', 'read', 'read']) {
      const session = await getSession(cookie);
      if (step === 'flash') session.flash('message', 'saved');
      else seen.push(session.get('message'));
      await commitSession(session);
    }
    assert.deepEqual(seen, ['saved', undefined]);
  });

  it('refuses a copy of a session, which could undo a logout', async () => {
    const { getSession, commitSession, login } = open();
    const { id, data } = await getSession(await login());
    await assert.rejects(commitSession(createSession(data, id)), { code: 'VALIDATION' });
  });

  it('expires a session with its cookie, and reads do not extend it', async () => {
    const ofCookie = open({ cookie: { maxAge: 60 }, touchAfterMs: 0 });
    const ofCommit = open({ touchAfterMs: 0 });
    for (const [storage, cookie] of [
      [ofCookie, await ofCookie.login()],
      [ofCommit, await ofCommit.login({ maxAge: 60 })],
    ] as const) {
      const [first] = await storage.stored();
      assert.ok(Math.abs(Number(first?.ttlMs) - 60_000) < 1_000, `${first?.ttlMs}`);
      await nodes.sleep(20);
      const session = await storage.getSession(cookie);
      assert.equal((await storage.stored())[0]?.expiresAt, first?.expiresAt);
      await storage.commitSession(session, { expires: new Date(0) });
      assert.deepEqual((await storage.getSession(cookie)).data, {});
    }
  });

  it('restarts the idle time on reads, unless it is told not to', async () => {
    for (const disableTouch of [false, true]) {
      const { getSession, stored, login } = open({ ttlMs: '1m', touchAfterMs: 0, disableTouch });
      const cookie = await login();
      const [first] = await stored();
      await nodes.sleep(20);
      await getSession(cookie);
      const [later] = await stored();
      assert.deepEqual([later?.expiresAt === first?.expiresAt, later?.ttlMs], [disableTouch, 60_000]);
    }
  });

  it("lists a user's devices, and ends one", async () => {
    const { login, getSession, devices, destroyDevice } = open({ user: (session) => session.user as string });
    const [phone, laptop] = [await login(), await login()];
    const listed = await devices('ada', (await getSession(laptop)).id);
    const id = listed.find(({ isCurrent }) => !isCurrent)?.id ?? '';
    assert.deepEqual([await destroyDevice('bob', id), await destroyDevice('ada', id)], [false, true]);
    assert.deepEqual([(await getSession(phone)).data, (await getSession(laptop)).data], [{}, { user: 'ada' }]);
  });

  it('logs a user out everywhere', async () => {
    const { login, destroyByUser, stored } = open({ user: (session) => session.user as string });
    await Promise.all([login(), login()]);
    assert.deepEqual([await destroyByUser('ada'), await stored()], [2, []]);
  });

  it('fails during an outage, instead of logging the user out or pretending to', async () => {
    const { login, getSession } = open();
    const cookie = await login();
    const session = await getSession(cookie);
    const away = open({ client: absentClient });
    await assert.rejects(away.getSession(cookie), { code: 'NO_QUORUM' });
    await assert.rejects(away.destroySession(session), { code: 'NO_QUORUM' });
    away.close();
  });
});

import assert from 'node:assert/strict';
import { createCookie, createSession } from 'react-router';
import { ScriptedClient } from '../../../../test-kit/src/stores/scripted-client.ts';
import { createHoldfastSessionStorage } from '../src/index.ts';

describe('the requests of the React Router storage', () => {
  let client: ScriptedClient;
  beforeEach(() => {
    client = new ScriptedClient();
  });
  const open = (options = {}) => createHoldfastSessionStorage({ ...client.options, ttlMs: 60_000, ...options });

  it('name only the session of a correctly signed cookie', async () => {
    const { commitSession, getSession, destroySession } = open({ cookie: createCookie('id', { secrets: ['secret'] }) });
    const header = await commitSession(createSession());
    assert.match(header, /^id=[^;]+\./);
    assert.match(await open({ cookie: { name: 'other' } }).destroySession(createSession()), /^other=/);
    await destroySession(await getSession(header.replace('id=', 'id=x')));
    await getSession(await destroySession(createSession()));
    assert.deepEqual([(await getSession(header)).data, client.sent], [{ n: 1 }, 'store, getRaw']);
  });

  it('never give a fixed expiry the TTL of an idle timeout, and destroy a session without time left', async () => {
    const { commitSession } = open({ ttlMs: 1_001 });
    for (const leftMs of [999, 1_000, 0])
      await commitSession(createSession(), { expires: new Date(client.clock.wallMs() + leftMs) });
    assert.deepEqual(
      client.calls.map(({ method, options }) => options.ttlMs ?? method),
      [999, 1_002, 'delete'],
    );
  });

  it('include no touch if the cookie has an expiry', async () => {
    await open({ cookie: { maxAge: 60 }, touchAfterMs: 0 }).getSession(await open().commitSession(createSession()));
    assert.equal(client.sent, 'store, getRaw');
    assert.throws(() => open({ disableTouch: 1 }), { code: 'VALIDATION' });
  });

  it('move no data from a copy of an ended session', async () => {
    client.script.push(0);
    assert.deepEqual((await open().regenerateSession(createSession({ n: 1 }, 's'))).data, {});
  });
});

import assert from 'node:assert/strict';
import type { Request } from 'express';
import { ScriptedClient } from '../../../../test-kit/src/stores/scripted-client.ts';
import { HoldfastStore } from '../src/index.ts';
import { data, read } from './session-data.ts';

describe('the requests of the Express store', () => {
  const cases = [
    [{ ttl: () => 0 }, 'delete, delete'],
    [{ ttl: () => 1 }, 'store, touch'],
    [{ disableTTL: true }, 'store, touch'],
  ] as const;
  it('destroy a session only if its TTL has run out', async () => {
    for (const [options, sent] of cases) {
      const client = new ScriptedClient();
      const store = new HoldfastStore({ ...client.options, ...options });
      await store.set('s', {} as never);
      await store.touch('s', {} as never);
      assert.equal(client.sent, sent);
    }
  });

  it('save only the changes of the object that express-session makes from a read', async () => {
    const client = Object.assign(new ScriptedClient(), { data: { cookie: {} } });
    const store = new HoldfastStore(client.options);
    await store.set('s', store.createSession({} as Request, await read(store)));
    assert.equal(client.sent, 'getRaw, save');
  });

  it('write the cookie with a touch, if the session has one', async () => {
    const client = new ScriptedClient();
    const store = new HoldfastStore(client.options);
    for (const session of [{ cookie: {} }, {}]) await store.touch('s', session as never);
    assert.equal(client.sent, 'txn, touch');
  });

  it('list each session with its current expiry', async () => {
    const client = Object.assign(new ScriptedClient(), { data: JSON.parse(JSON.stringify(data())) });
    assert.equal((await new HoldfastStore(client.options).all())[0]?.cookie.expires, new Date(62_000).toISOString());
  });

  for (const [onUnavailable, expected] of [
    ['error', 'unavailable failed available'],
    ['stale-read', 'unavailable available'],
    ['no-session', 'unavailable disconnect failed available connect'],
  ] as const) {
    it(`report an outage with ${onUnavailable} as: ${expected}`, async () => {
      const { options, script, clock } = new ScriptedClient();
      const store = new HoldfastStore({ ...options, onUnavailable });
      const events: string[] = [];
      for (const name of ['unavailable', 'available', 'disconnect', 'connect']) store.on(name, () => events.push(name));
      script.push('NO_QUORUM');
      await store.get('s').catch(() => events.push('failed'));
      await clock.pass(500);
      store.close();
      script.push('NO_QUORUM');
      await assert.rejects(store.destroy('s'));
      assert.equal(events.join(' '), expected);
    });
  }
});

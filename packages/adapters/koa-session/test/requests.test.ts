import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { mock } from 'node:test';
import { untakenDuring } from '../../../../test-kit/src/stores/absent-client.ts';
import { ScriptedClient } from '../../../../test-kit/src/stores/scripted-client.ts';
import { HoldfastStore } from '../src/index.ts';

describe('the requests of the Koa store', () => {
  let client: ScriptedClient;
  let store: HoldfastStore;
  beforeEach(() => {
    client = new ScriptedClient();
    store = new HoldfastStore({ ...client.options, ttlMs: 9_000 });
  });

  it('take the TTL from the cookie or the option, and destroy an expired session', async () => {
    for (const maxAgeMs of [5, 'session', 0]) await store.set('s', {}, maxAgeMs);
    assert.deepEqual(
      client.calls.map(({ method, options }) => options.ttlMs ?? method),
      [5, 9_000, 'delete'],
    );
  });

  const expiries: readonly [string, data: object, metadata: object, leftMs?: number][] = [
    ["the session's, less its margin", { _maxAge: 50_000 }, { lifetimeMs: 70_000 }, 50_000],
    ['the end of the lifetime', { _maxAge: 50_000 }, { lifetimeMs: 61_000 }, 60_000],
    ['absent without a TTL', { _maxAge: 50_000 }, { ttlMs: null }],
    ['absent without a maximum age', {}, {}],
  ];
  for (const [name, data, metadata, leftMs] of expiries) {
    it(`give the cookie an expiry that is ${name}`, async () => {
      Object.assign(client, { data, metadata: { ...client.metadata, ...metadata } });
      assert.equal((await store.get('s'))?._expire, leftMs && client.clock.wallMs() + leftMs);
    });
  }

  it('warn once if koa-session is too old to pass the context', async () => {
    const { mock: warnings } = mock.method(process, 'emitWarning', () => {});
    const counts = [{}, { rolling: true, ctx: {} }, { rolling: true }, { rolling: true }].map((options) => {
      void store.get('s', 1, options);
      return warnings.callCount();
    });
    warnings.restore();
    assert.deepEqual(counts, [0, 0, 1, 1]);
  });

  it("may fail unawaited in the process's first request", async () => {
    const require = createRequire(import.meta.url);
    const path = require.resolve('koa-session');
    const loaded = require.cache[path];
    const session = Object.create({ regenerate: async () => store.destroy('s') });
    const createSession = (_options: object, { context }: { context: object }) => Object.assign(context, { session });
    require.cache[path] = { exports: { createSession }, loaded: true } as NodeJS.Module;
    store = new HoldfastStore(client.options);
    require.cache[path] = loaded;
    await client.clock.pass(0);
    client.script.push('NO_QUORUM');
    assert.deepEqual(
      await untakenDuring(() => {
        void session.regenerate();
        return client.clock.pass(0);
      }),
      [],
    );
  });

  it('may fail unawaited in a bundled session class, and end when the store is closed', async () => {
    const session = Object.create({ regenerate: async () => store.destroy('s') });
    await store.set('s', {}, 5, { ctx: { session } });
    client.script.push('NO_QUORUM');
    assert.deepEqual(
      await untakenDuring(() => {
        void session.regenerate();
        return client.clock.pass(0);
      }),
      [],
    );
    store.close();
    assert.equal(client.clock.pending, 0);
  });
});

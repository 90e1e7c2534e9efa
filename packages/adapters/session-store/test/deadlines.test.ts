// Tier: short
import assert from 'node:assert/strict';
import { RequestError } from '@holdfast/protocol';
import { SlowClient } from '../../../../test-kit/src/stores/slow-client.ts';
import { Deadline } from '../src/deadline.ts';
import { SaveChain, SessionStore } from '../src/index.ts';

describe('calls of a session store that take many requests', () => {
  const calls: Record<string, (store: SessionStore, client: SlowClient) => Promise<number>> = {
    all: async (store) => (await store.all()).length,
    ids: async (store) => (await store.ids()).length,
    count: (store) => store.count(),
    destroyByUser: (store) => store.destroyByUser('ada'),
    clear: (store, client) => store.clear().then(() => 10 - client.ids.size),
  };

  for (const [name, call] of Object.entries(calls)) {
    it(`${name} takes longer than the timeout of one request`, async () => {
      const client = new SlowClient('sess:');
      assert.equal(await call(new SessionStore({ client, user: () => undefined, timeoutMs: 50 }), client), 10);
    });

    it(`${name} rejects if a page times out, and reports no outage`, async () => {
      const client = new SlowClient('sess:');
      client.failingPage = 1;
      const events: boolean[] = [];
      const store = new SessionStore({
        client,
        user: () => undefined,
        onAvailability: (isAvailable) => events.push(isAvailable),
      });
      await assert.rejects(call(store, client), { code: 'TIMEOUT' });
      store.close();
      assert.deepEqual(events, []);
    });
  }
});

describe('the saves of one session object', () => {
  it('send nothing after their deadline, however many wait', async () => {
    let nowMs = 0;
    const clock = { monotonicMs: () => nowMs };
    const timeOut = async ({ timeoutMs }: { readonly timeoutMs: number }): Promise<never> => {
      nowMs += await Promise.resolve(timeoutMs);
      throw new RequestError({ code: 'TIMEOUT', timeoutMs });
    };
    const chain = new SaveChain('s');
    const saves = Array.from({ length: 10 }, () => chain.run(100, () => timeOut, clock));
    const skipped = chain.run(100, () => (options) => timeOut(options).catch(() => undefined), clock);
    await Promise.all([skipped, ...saves.map((save) => assert.rejects(save, { code: 'TIMEOUT' }))]);
    assert.equal(nowMs, 100);
  });
});

describe('a deadline that is derived from another', () => {
  it('is no later, although the clock has fractions of a millisecond', () => {
    for (let nowMs = 0.1; nowMs < 5_000; nowMs += 7.3) {
      const clock = { monotonicMs: () => nowMs };
      const inner = new Deadline(clock, new Deadline(clock, 500).remaining().timeoutMs);
      assert.equal(inner.remaining().timeoutMs, 500);
    }
  });
});

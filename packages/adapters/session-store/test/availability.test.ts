// Tier: short
import assert from 'node:assert/strict';
import { type Failure, RequestError } from '@holdfast/protocol';
import type { ManualClock } from '../../../../test-kit/src/manual-clock.ts';
import { metadata } from '../../../../test-kit/src/metadata.ts';
import type { SessionStore, StoreClient } from '../src/index.ts';
import { ScriptedStore } from './scripted-store.ts';

const noQuorum: Failure = { code: 'NO_QUORUM', problem: 'no majority answers' };

describe('a session store during an outage', () => {
  let failure: Failure | undefined;
  let scope: string;
  let sent: string[];
  let events: boolean[];
  let client: StoreClient;
  let store: SessionStore;
  let clock: ManualClock;

  beforeEach(() => {
    [failure, scope, sent, events] = [noQuorum, 'sess:', [], []];
    const send = (name: string) => async (id: string, options?: { stale?: boolean }) => {
      sent.push(name);
      if (!id.startsWith(scope)) throw new RequestError({ code: 'FORBIDDEN', problem: 'out of scope', hint: '' });
      if (failure !== undefined && options?.stale !== true) throw new RequestError(failure);
      return { id, metadata };
    };
    client = {
      ...Object.fromEntries(['getRaw', 'meta', 'save', 'touch', 'delete'].map((name) => [name, send(name)])),
      store: send('store'),
      listAll: () => ({ next: () => send('list')(scope) }),
      decodeValue: () => ({ user: 'ada' }),
    } as unknown as StoreClient;
    const onAvailability = (isAvailable: boolean) => events.push(isAvailable);
    ({ store, clock } = new ScriptedStore({
      client,
      onUnavailable: 'stale-read',
      touchAfterMs: 0,
      onAvailability,
      user: () => undefined,
    }));
  });
  afterEach(() => store.close());

  async function nextProbe(): Promise<void> {
    sent = [];
    await clock.pass(500);
    assert.ok(sent.includes('meta'));
  }

  for (const prefix of ['sess:', 'sess:eu-']) {
    it(`reports one outage and one recovery with a token for ${prefix}`, async () => {
      scope = prefix;
      await store.read('eu-1');
      await nextProbe();
      assert.deepEqual(events, [false]);
      failure = undefined;
      await nextProbe();
      assert.deepEqual(events, [false, true]);
    });
  }

  it('takes neither a refusal nor a call without a request for a recovery', async () => {
    await store.read('a');
    failure = { code: 'OVERLOADED', problem: 'the client has too many requests' };
    await nextProbe();
    await store.destroyByUser(null as never);
    assert.deepEqual(events, [false]);
  });

  it('reports no second outage for a call that began during the first', async () => {
    await store.read('a');
    let timeOut = (): void => {};
    client.delete = () =>
      new Promise((_, reject) => {
        timeOut = () => reject(new RequestError(noQuorum));
      });
    const late = store.destroy('a');
    failure = undefined;
    await store.save('b', {}, null);
    timeOut();
    await assert.rejects(late);
    assert.deepEqual(events, [false, true]);
  });

  it('skips a touch that is refused for overload only if an outage has been reported meanwhile', async () => {
    const overloaded: Failure = { code: 'OVERLOADED', problem: 'the client has too many requests' };
    failure = overloaded;
    await assert.rejects(store.touch('a', 60_000), { code: 'OVERLOADED' });
    await assert.rejects(store.read('a'), { code: 'OVERLOADED' });
    failure = noQuorum;
    client.touch = async () => {
      await store.read('b');
      throw new RequestError(overloaded);
    };
    await store.touch('a', 60_000);
    assert.deepEqual(events, [false]);
  });

  it('skips touches and saves without changes in stale-read mode, and fails other saves', async () => {
    failure = undefined;
    const { fields, baseline } = (await store.read('a')) ?? assert.fail();
    failure = noQuorum;
    assert.equal(await store.save('a', fields, 60_000, baseline), baseline);
    sent = [];
    assert.equal(await store.save('a', fields, 60_000, baseline), baseline);
    await store.touch('a', 60_000, baseline);
    assert.deepEqual(sent, []);
    await assert.rejects(store.save('a', { user: 'bob' }, 60_000, baseline), { code: 'NO_QUORUM' });
  });

  it('reads stale data at once, and stops probing after a recovery', async () => {
    const test = new ScriptedStore({ onUnavailable: 'stale-read' });
    test.script.push('NO_QUORUM', 'ok', 'ok', 'NO_QUORUM', test.delayed(1_100, 'NO_QUORUM'));
    for (const id of ['a', 'b']) await test.store.read(id);
    assert.deepEqual(test.last, { timeoutMs: 1_500, stale: true });
    await test.clock.pass(1_000);
    await test.save({});
    await test.clock.pass(1_000);
    test.script.push('NO_QUORUM');
    for (const n of [1, 2]) await test.save({ n });
    assert.deepEqual([test.sent, test.clock.pending], ['getRaw, getRaw, getRaw, meta, meta, store, save, save', 0]);
  });

  it('reports an outage once, and neither probes nor reports after it is closed', async () => {
    for (const [closedAtMs, result] of [
      [0, 'ok'],
      [100, 'ok'],
      [550, 'ok'],
      [550, 'NO_QUORUM'],
    ] as const) {
      events = [];
      const test = new ScriptedStore({ onAvailability: (isAvailable) => events.push(isAvailable) });
      test.script.push('ok', test.delayed(10, 'NO_QUORUM'), test.delayed(20, 'NO_QUORUM'), test.delayed(600, result));
      for (const id of ['a', 'b', 'c']) void test.store.read(id);
      await test.clock.pass(closedAtMs);
      test.store.close();
      const { sent } = test;
      await test.clock.pass(2_000);
      assert.deepEqual([test.sent, events], [sent, closedAtMs === 0 ? [] : [false]]);
    }
  });
});

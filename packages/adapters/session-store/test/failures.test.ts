// Tier: short
/** What a store does after each failure of its client. */
import assert from 'node:assert/strict';
import { metadata } from '../../../../test-kit/src/metadata.ts';
import { Creation, Creations } from '../src/creations.ts';
import { outcomeOf, ScriptedStore, user } from './scripted-store.ts';

type Script = ScriptedStore['script'];
const UNKNOWN = 'OUTCOME_UNKNOWN';
/** Another session under the same ID. */
const recreated = { data: { n: 2 }, metadata: { ...metadata, ttlMs: 60_000, expiresAt: 60_002 } };

describe('consecutive saves', () => {
  const cases: readonly ['new' | 'fields' | 'json', Script, outcomes: string, sent: string][] = [
    ['new', ['CLIENT_EXPIRED', 'QUOTA_EXCEEDED'], 'CLIENT_EXPIRED QUOTA_EXCEEDED', 'store, store'],
    ['new', ['RESULT_DROPPED', 'NO_QUORUM'], 'TIMEOUT dropped', 'store, getRaw'],
    ['new', ['RESULT_DROPPED', new Error('bug')], 'bug', 'store, getRaw'],
    ['new', ['RESULT_DROPPED', recreated], 'saved saved', 'store, getRaw, save'],
    ['new', [UNKNOWN, 'NO_QUORUM'], `${UNKNOWN} NO_QUORUM`, 'store, store again'],
    ['new', [UNKNOWN, 'CLIENT_EXPIRED', recreated], `${UNKNOWN} saved`, 'store, store again, getRaw'],
    [
      'new',
      [UNKNOWN, 'CLIENT_EXPIRED', 'NO_QUORUM'],
      `${UNKNOWN} NO_QUORUM saved`,
      'store, store again, getRaw, store again, save',
    ],
    ['fields', [UNKNOWN], `${UNKNOWN} saved saved`, 'save, save again, save, save'],
    ['fields', [UNKNOWN, 'CLIENT_EXPIRED'], `${UNKNOWN} saved`, 'save, save again, save, save'],
    ['fields', [UNKNOWN, 'CONFLICT', 'CONFLICT'], `${UNKNOWN} CONFLICT saved`, 'save, save again, save, save'],
    ['fields', ['RESULT_DROPPED'], 'saved', 'save, getRaw'],
    ['fields', ['RESULT_DROPPED', recreated], 'dropped', 'save, getRaw'],
    ['json', [recreated], 'dropped', 'getRaw'],
    [
      'json',
      ['ok', UNKNOWN, 'ok', 'CONFLICT'],
      `${UNKNOWN} saved`,
      'getRaw, store, getRaw, store again, getRaw, store, getRaw, store',
    ],
  ];
  for (const [kind, script, outcomes, sent] of cases) {
    it(`of a ${kind} session end as ${outcomes} by ${sent}`, async () => {
      const test = kind === 'new' ? new ScriptedStore() : await new ScriptedStore({ format: kind }).read();
      test.script.push(...script);
      for (const [index, outcome] of outcomes.split(' ').entries())
        assert.equal(await test.save({ n: 2 * index }), outcome);
      const events = outcomes.includes('dropped') ? [{ id: 's', conflicts: 0, isDropped: true }] : [];
      assert.deepEqual([test.sent, test.events.filter(({ isDropped }) => isDropped)], [sent, events]);
    });
  }

  it('wait for each other, and a logout by user waits for the last', async () => {
    const test = new ScriptedStore({ user: () => 'ann' });
    test.script.push(test.delayed(10, 'OVERLOADED'), test.delayed(20, 'QUOTA_EXCEEDED'));
    const saves = [test.save({}), test.save({})];
    await test.clock.pass(15);
    void test.store.destroyByUser('ann');
    void test.touch();
    await test.clock.pass(0);
    assert.equal(test.sent, 'store, store');
    await test.clock.pass(5);
    assert.deepEqual(
      [await Promise.all(saves), test.sent],
      [['OVERLOADED', 'dropped'], 'store, store, deleteMatching'],
    );
  });

  it('start at once if none is pending, and otherwise after the last', async () => {
    const test = new ScriptedStore();
    test.script.push('ok', test.delayed(10));
    for (const [n, count] of [
      [1, 1],
      [2, 1],
      [3, 2],
      [4, 4],
    ] as const) {
      void test.save({ n });
      assert.equal(test.calls.length, count);
      if (n > 1) await test.clock.pass(5);
    }
  });

  it('of several new objects with one ID all end at its logout, and are then forgotten', async () => {
    const [creations, failed, pending] = [new Creations(), Promise.reject(), new Promise(() => {})];
    const all = [Promise.resolve(), failed, pending].map((save) => {
      const creation = new Creation('s');
      creations.track(creation, save);
      return creation;
    });
    await all[1]?.saving;
    creations.endSession('s');
    assert.deepEqual(
      all.map(({ isEnded }) => isEnded),
      [false, true, true],
    );
    for (const creation of all) creation.isEnded = false;
    assert.deepEqual([creations.endAll().length, all.map(({ isEnded }) => isEnded)], [1, [false, false, true]]);
  });

  it('of the oldest new session are dropped once 10,000 others have failed', async () => {
    const [creations, failed, saved] = [new Creations(), Promise.reject(), new Creation('saved')];
    const all = Array.from({ length: 10_001 }, (_, index) => new Creation(`${index}`));
    creations.track(saved, Promise.resolve());
    const [retried, loggedOut] = [new Creation('retried'), new Creation('logged out')];
    creations.track(retried, failed);
    await retried.saving;
    creations.track(retried, new Promise(() => {}));
    for (const creation of [...all, loggedOut]) creations.track(creation, failed);
    creations.endSession('logged out');
    await loggedOut.saving;
    creations.endSession('saved');
    assert.deepEqual(
      [saved, retried, ...all].filter(({ isEnded }) => isEnded),
      [all[0]],
    );
  });
});

describe('recreating a session', () => {
  const cases: readonly [string, Script, outcome: string, calls: number][] = [
    ['it is missing', [undefined], 'dropped', 1],
    ['another request has recreated it', [recreated], 'dropped', 1],
    ['it changes after the read', ['ok', { results: [] }], 'saved', 4],
    ['the read fails', ['NO_QUORUM'], 'NO_QUORUM', 1],
    ['the write fails', ['ok', UNKNOWN], UNKNOWN, 2],
    ['the reply is dropped', ['ok', 'RESULT_DROPPED', recreated], 'saved', 3],
    [
      'the reply is dropped and another request has won',
      ['ok', 'RESULT_DROPPED', { data: {}, metadata }],
      'dropped',
      3,
    ],
  ];
  for (const [name, script, outcome, calls] of cases) {
    it(`ends as ${outcome} if ${name}`, async () => {
      const test = new ScriptedStore();
      test.script.push(...script);
      assert.equal(await outcomeOf(test.store.recreate('s', { n: 2 }, null, 'n', (n) => n === 1)), outcome);
      assert.equal(test.calls.length, calls);
    });
  }
});

describe('a login that its limit refuses', () => {
  const open = () => new ScriptedStore({ user, userLimit: { sessions: 2, whenFull: 'reject' }, format: 'json' });

  it("fails after one request, which has the store's prefix", async () => {
    const test = open();
    test.script.push('USER_LIMIT');
    assert.deepEqual([await test.save({ user: 'ann' }), test.sent], ['USER_LIMIT', 'store']);
    assert.deepEqual(test.calls[0]?.options.userLimit, { sessions: 2, whenFull: 'reject', prefix: 'sess:' });
  });

  it('is dropped without an error after its logout', async () => {
    const test = open();
    test.script.push('USER_LIMIT');
    const [ended] = await Promise.all([test.save({ user: 'ann' }), test.store.destroy('s')]);
    assert.deepEqual([ended, test.sent], ['dropped', 'store, delete']);
  });
});

describe('other calls', () => {
  it('accept a touch of a missing session, and a touch or logout whose reply was dropped', async () => {
    const test = await new ScriptedStore().read();
    test.script.push(UNKNOWN, 'RESULT_DROPPED', { metadata: null }, 'RESULT_DROPPED');
    await assert.rejects(test.touch(5), { code: UNKNOWN });
    await test.touch();
    await test.touch(5, 2);
    assert.deepEqual([await test.store.tryDestroy('s'), test.sent], [false, 'touch, touch again, save, delete']);
    const text = new ScriptedStore({ format: 'json' });
    text.script.push(undefined);
    await text.touch(5, 2);
    assert.equal(text.sent, 'getRaw');
  });

  it('skip a touch that an outage has crowded out, but not one that is forbidden', async () => {
    const test = new ScriptedStore({ onUnavailable: 'stale-read' });
    test.script.push('OVERLOADED', 'NO_QUORUM', 'OVERLOADED', 'FORBIDDEN');
    await assert.rejects(test.touch(), { code: 'OVERLOADED' });
    const touches = await Promise.allSettled(['a', 'b', 'c'].map((id) => test.store.touch(id, 5)));
    assert.deepEqual(
      touches.map(({ status }) => status),
      ['fulfilled', 'fulfilled', 'rejected'],
    );
  });

  it('hide no error except an outage, even with stale reads', async () => {
    const test = new ScriptedStore({ onUnavailable: 'stale-read' });
    for (const call of [() => test.store.read('s'), () => test.touch(), () => test.store.count()]) {
      test.script.push('FORBIDDEN');
      await assert.rejects(call(), { code: 'FORBIDDEN' });
    }
  });

  for (const [onUnavailable, timeoutMs] of [
    ['error', 3_000],
    ['stale-read', 1_500],
  ] as const) {
    it(`get ${timeoutMs} ms for a request with ${onUnavailable}, less the time of earlier steps`, async () => {
      const test = await new ScriptedStore({ onUnavailable }).read();
      const deadline = test.store.deadline();
      await test.save({ n: 1 }, 5);
      await test.clock.pass(1_500);
      await test.store.read('s', { deadline });
      await test.clock.pass(1_500);
      await assert.rejects(test.store.read('s', { deadline }), { failure: { code: 'TIMEOUT', timeoutMs: 3_000 } });
      assert.deepEqual(
        test.calls.map(({ options }) => options.timeoutMs),
        [timeoutMs, timeoutMs / 2],
      );
    });
  }
});

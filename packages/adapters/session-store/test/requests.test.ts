// Tier: short
/** What a store sends for each call while nothing fails. */
import assert from 'node:assert/strict';
import { limits } from '@holdfast/protocol';
import { SaveChains, type SessionStoreOptions } from '../src/index.ts';
import { SessionIds } from '../src/session-ids.ts';
import { SkippedTouches } from '../src/skipped-touches.ts';
import { ScriptedStore, user } from './scripted-store.ts';

type Options = Partial<SessionStoreOptions>;

/** Each call with its arguments after the ID, and the options that change the session. */
function requestsOf({ calls }: ScriptedStore): unknown[] {
  return calls.flatMap(({ method, args, options: { timeoutMs, conflict, ownChanges, ...settings } }) => [
    method,
    ...args.slice(1),
    settings,
  ]);
}

describe('a session that was read, with a TTL of a minute,', () => {
  const none = { set: {}, unset: [] };
  const saves: readonly [string, Options, fields: object, ttlMs: number | null, sent: unknown[]][] = [
    ['nothing without a change', { user }, { n: 1 }, 60_600, []],
    ['a changed field', { user }, { n: 2 }, 59_400, ['save', 4, { ...none, set: { n: 2 } }, {}]],
    ['a TTL that differs by over 1%', {}, { n: 1 }, 60_600.5, ['save', 4, none, { ttlMs: 60_601 }]],
    ['at most the largest TTL', {}, { n: 1 }, 1e20, ['save', 4, none, { ttlMs: limits.ttlMsMax }]],
    ['no TTL if it keeps the current one', {}, { n: 1 }, null, ['save', 4, none, {}]],
    ['a new user', { user: () => 'ann' }, { n: 1 }, 60_000, ['save', 4, none, { labels: { user: 'ann' } }]],
    ['a new lifetime', { lifetimeMs: 9 }, { n: 1 }, 60_000, ['save', 4, none, { lifetimeMs: 9 }]],
    [
      'everything with last-write',
      { conflict: 'last-write' },
      { m: 1 },
      60_001,
      ['save', 4, { set: { m: 1 } }, { ttlMs: 60_000 }],
    ],
    [
      'all of a JSON text',
      { format: 'json', user, lifetimeMs: 9 },
      { user: 'a' },
      5,
      ['getRaw', {}, 'store', '{"user":"a"}', { ttlMs: 5, lifetimeMs: 9, user: 'a', ifRevision: 4 }],
    ],
  ];
  for (const [name, options, fields, ttlMs, sent] of saves) {
    it(`saves ${name}`, async () => {
      const test = await new ScriptedStore(options).read();
      assert.deepEqual([await test.save(fields, ttlMs), requestsOf(test), test.events], ['saved', sent, []]);
      assert.equal(test.chain.baseline?.ttlFor(ttlMs ?? 60_000), test.chain.baseline?.ttlMs);
    });
  }

  const touches: readonly [string, Options, ttlMs: number | null, n: number, sent: unknown[]][] = [
    ['nothing while it is fresh', {}, 60_000, 1, []],
    ['a touch once that is due', { touchAfterMs: 0 }, 60_000, 1, ['touch', {}]],
    ['a new TTL', { touchAfterMs: 9_000 }, 61_000, 1, ['touch', { ttlMs: 61_000 }]],
    ['a changed field', {}, null, 2, ['save', 4, { set: { n: 2 } }, {}]],
    ['a new lifetime', { lifetimeMs: 9 }, 5, 1, ['save', 4, {}, { ttlMs: 5, lifetimeMs: 9 }]],
  ];
  for (const [name, options, ttlMs, n, sent] of touches) {
    it(`is touched by sending ${name}`, async () => {
      const test = await new ScriptedStore(options).read();
      await test.touch(ttlMs, n);
      assert.deepEqual([requestsOf(test), test.chain.baseline?.fields], [sent, { n }]);
      if (test.sent === 'save') assert.equal(test.chain.baseline?.ttlMs, ttlMs ?? 60_000);
    });
  }

  it('sends neither its user nor its lifetime unless the store changes them', async () => {
    for (const options of [{}, { user: () => 'ann', lifetimeMs: 9 }]) {
      const test = await new ScriptedStore(options).read({ user: 'ann', lifetimeMs: 9, expiresAt: 1_009 });
      for (const n of [1, 2]) await test.save({ n });
      await test.touch(60_000, 3);
      assert.deepEqual(requestsOf(test), ['save', 4, { ...none, set: { n: 2 } }, {}, 'save', 4, { set: { n: 3 } }, {}]);
    }
  });

  it('keeps its settings when it is rewritten as JSON text', async () => {
    for (const kept of [{ tags: [] }, { ttlMs: 7, lifetimeMs: 9, user: 'ann', tags: ['web'] }]) {
      const test = await new ScriptedStore({ format: 'json' }).read({ ttlMs: null, ...kept });
      test.data = '{"n":2,"theirs":1}';
      await test.save({ n: 2, constructor: 1 }, null);
      assert.deepEqual(requestsOf(test).slice(3), ['{"n":2,"theirs":1,"constructor":1}', { ...kept, ifRevision: 4 }]);
      assert.deepEqual(test.events, []);
    }
  });

  it('builds on the revision of its read until a save replaces it whole', async () => {
    for (const [conflict, name, revision] of [
      ['merge', 'n', 4],
      ['last-write', 'n', 5],
      ['merge', 'n'.repeat(513), 5],
    ] as const) {
      const test = await new ScriptedStore({ conflict }).read();
      test.metadata = { ...test.metadata, revision: 5 };
      await test.save({ [name]: 2 });
      assert.equal(test.chain.baseline?.revision, revision);
    }
  });

  it('reports the expiry of a skipped touch until a real one moves it', async () => {
    const test = await new ScriptedStore().read();
    const leftMs = async () =>
      [await test.store.read('s'), ...(await test.store.all())].map((found) => found?.expiresAt);
    await test.clock.pass(100);
    await test.touch();
    for (const [expiresAt, expected] of [
      [62_000, 62_100],
      [70_000, 70_000],
      [62_000, 62_000],
    ] as const) {
      test.metadata = { ...test.metadata, expiresAt };
      assert.deepEqual(await leftMs(), [test.clock.wallMs() + expected - 2_000, expected]);
    }
    await test.read({ ttlMs: null, expiresAt: null });
    await test.touch(null);
    assert.deepEqual([test.sent, await leftMs()], ['', [null, null]]);
  });

  it('is stored whole under another ID', async () => {
    const test = await new ScriptedStore().read();
    const { baseline } = test.chain;
    for (const base of [baseline, new SaveChains().of({}, 't', baseline)]) await test.store.save('t', {}, null, base);
    assert.deepEqual(requestsOf(test), ['store', {}, {}, 'store', {}, {}]);
  });
});

describe('a session that was not read', () => {
  for (const [format, n, sent] of [
    ['fields', undefined, 'touch'],
    ['fields', 2, 'txn'],
    ['json', undefined, 'touch'],
    ['json', 2, 'getRaw, getRaw, store'],
  ] as const) {
    it(`is touched in the format ${format} by ${sent}, and not after its logout`, async () => {
      const test = new ScriptedStore({ format });
      test.script.push('OVERLOADED');
      await test.save({});
      await test.touch(5, n);
      await test.store.destroy('s');
      await test.touch(5, n);
      assert.equal(test.sent, `store, ${sent}, delete`);
    });
  }

  const byRevision = { type: 'revision', id: 'sess:s', revision: 4 };
  for (const [format, field, guard, data] of [
    ['fields', 'n', { type: 'field', id: 'sess:s', field: 'n', value: 1 }, {}],
    ['fields', 'absent', byRevision, {}],
    ['json', 'n', byRevision, '{}'],
  ] as const) {
    it(`is recreated in the format ${format} if its ${guard.type} is unchanged`, async () => {
      const test = new ScriptedStore({ format });
      await test.store.recreate('s', {}, 5, field, () => true);
      const thenDo = [
        { type: 'delete', ids: ['sess:s'] },
        { type: 'store', id: 'sess:s', data, ttlMs: 5 },
      ];
      assert.deepEqual(test.calls[1]?.args, [{ guards: [guard], thenDo }]);
    });
  }
});

describe("a store's sessions", () => {
  it('are listed by prefix and user, and never for an empty user', async () => {
    const { store, calls } = new ScriptedStore({ prefix: '', user: () => undefined });
    assert.deepEqual([await store.ids(''), await store.destroyByUser('')], [[], 0]);
    await Promise.all([store.ids(), store.ids(7)]);
    assert.deepEqual(
      calls.flatMap(({ args }) => args),
      [{}, { user: '7' }],
    );
  });

  it("are listed as JSON text by the cluster's clock", async () => {
    const other = new ScriptedStore();
    other.data = '{"n":1}';
    const { store, clock } = new ScriptedStore({
      format: 'json',
      client: { ...other.options.client, clusterNowMs: () => 2_000 },
    });
    assert.deepEqual(await store.all(), [{ id: 's', fields: { n: 1 }, expiresAt: clock.wallMs() + 60_000 }]);
  });

  it('are cleared in another Redis database only if the prefix names it', async () => {
    for (const prefix of ['', '\u00101:']) {
      const test = new ScriptedStore({ prefix });
      await test.store.clear();
      assert.equal(test.last.except === undefined, prefix !== '');
    }
  });

  it('have their skipped touches remembered, up to the latest 10,000', () => {
    const skipped = new SkippedTouches();
    for (const id of [...Array(10_000).keys(), 0, 10_000])
      skipped.note({ id: `${id}`, expiresAt: 1, endIfTouched: () => 2 } as never, 1);
    assert.deepEqual(
      ['0', '1', '2'].map((id) => skipped.endOf({ id, expiresAt: 1 })),
      [2, 1, 2],
    );
  });

  it('get hashed IDs on request, or if the cluster would refuse the plain ones', () => {
    const isKept = (id: string) => new SessionIds('', false).of(id) === id;
    assert.deepEqual(['x'.repeat(512), 'x'.repeat(513), '', '\ud83c'].map(isKept), [true, false, false, false]);
    assert.match(new SessionIds('p:', true).of('s'), /^p:[\w-]{43}$/);
  });

  it('have one chain of saves for each object and ID, up to eight IDs, which a new read replaces', async () => {
    const [chains, session] = [new SaveChains(), {}];
    const [first, second] = [...'abcdefghs'].map((id) => chains.of(session, id));
    const baseline = (await new ScriptedStore().read()).chain.baseline ?? assert.fail();
    chains.begin(session, baseline);
    chains.pass({}, session);
    assert.equal(chains.of(session, 's').baseline, baseline);
    assert.deepEqual([chains.of(session, 'b') === second, chains.of(session, 'a') === first], [true, false]);
  });
});

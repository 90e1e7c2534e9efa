// Tier: short
import assert from 'node:assert/strict';
import {
  AccessRows,
  type Command,
  collectionEffect,
  type Effect,
  encodeMemberChanges,
  encodeValue,
  incrementCommand,
  isInScope,
  patchCommand,
  QUOTAS_MAX,
  type QuotaLimits,
  type RequestOf,
  saveCommand,
} from '@holdfast/protocol';
import fc from 'fast-check';
import { recoveredSnapshot, SessionMachine } from '../src/index.ts';
import { audit, type Driven, each, openAtVersion, openMachine, options, store, takeSnapshot } from './harness.ts';
import { backUp, restore } from './restore-harness.ts';
import { TinyEngine } from './tiny-engine.ts';

const scope = { prefix: 'a:', db: 0 };
const emptyBytes = 256 + encodeValue({}).length;

function setQuota(limits: Partial<QuotaLimits>): RequestOf<'set-quota'> {
  return { type: 'set-quota', ...scope, sessionsMax: null, sizeBytesMax: null, evictAfterMs: null, ...limits };
}

async function addBaselines(node: Driven, timeMs = 1): Promise<void> {
  for (const quota of node.machine.quotas.all) {
    if (quota.countingSince !== null)
      node.done(timeMs, await node.machine.quotas.findBaseline(quota, quota.countingSince));
  }
}

async function withQuota(limits: Partial<QuotaLimits>): Promise<Driven> {
  const node = await openAtVersion(4);
  node.done(1, setQuota(limits));
  await addBaselines(node);
  return node;
}

function usageOf({ machine }: Pick<Driven, 'machine'>): [sessions: number, sizeBytes: number][] {
  return machine.quotas.list().map(({ sessions, sizeBytes }) => [sessions, sizeBytes]);
}

function effects(...operations: Effect[]): RequestOf<'effects'> {
  return { type: 'effects', revision: null, operations, causes: [], output: new Uint8Array(0) };
}

function push(id: string, source: string | null, valueBytes: number): Effect {
  const changes = encodeMemberChanges([{ type: 'insert', rank: 0, value: encodeValue('x'.repeat(valueBytes)) }]);
  return collectionEffect(store(id, { data: changes }), 'list', source, 256);
}

const session = (id: string, more: Partial<RequestOf<'store'>> = {}) => store(id, { data: encodeValue({}), ...more });
const bot = (id: string) => session(id, { ttlMs: 1_000_000 });
const remove = (id: string): RequestOf<'delete'> => ({ type: 'delete', ids: [id] });
const txn = (...thenDo: RequestOf<'txn'>['thenDo']): Command => ({ type: 'txn', guards: [], thenDo, elseDo: [] });

/** The refusal leaves nothing behind. */
function assertRefused(node: Driven, command: Command): void {
  const { machine } = node;
  const observe = () => [machine.shardHashes(), machine.revision, machine.stats(), usageOf(node)];
  const before = observe();
  assert.equal(node.failed(2, command).code, 'QUOTA_EXCEEDED', command.type);
  assert.deepEqual(observe(), before);
}

describe('quotas', () => {
  it('need state machine version 4', async () => {
    const failure = (await openAtVersion(3)).failed(1, setQuota({ sessionsMax: 1 }));
    assert.match(JSON.stringify(failure), /NOT_SUPPORTED.*upgrade every member/);
  });

  it('refuse a new key on every write path, and only in their scope', async () => {
    const node = await withQuota({ sessionsMax: 1 });
    node.applyAll(2, [session('a:1'), session('b:1'), session('\u00101:a:1')]);
    const members = [{ name: new Uint8Array(0), value: encodeValue('x'), score: 0 }];
    for (const command of [
      session('a:2'),
      session('\u0011a:\u00ff'),
      incrementCommand('a:2', 'n', { create: true }),
      { type: 'regenerate', id: 'b:1', newId: 'a:2' },
      txn(remove('b:1'), session('a:2')),
      effects(remove('b:1'), session('a:2')),
      effects(push('a:2', null, 10)),
      { type: 'load-members', id: 'a:2', kind: 'list', base: null, ifRevision: null, ttlMs: null, tags: [], members },
    ] satisfies Command[]) {
      assertRefused(node, command);
    }
    node.done(2, session('b:2'));
    await audit(node.machine);
  });

  it('allow whatever does not grow, even above the limit', async () => {
    const node = await withQuota({ sessionsMax: 9 });
    const userLimit = { sessions: 1, whenFull: 'drop-oldest' } as const;
    node.applyAll(2, [session('a:1'), session('a:2', { user: 'u' }), bot('a:3')]);
    node.done(2, setQuota({ sessionsMax: 1, sizeBytesMax: 1 }));
    for (const command of [
      session('a:1'),
      { type: 'touch', id: 'a:1', ttlMs: 50 },
      { type: 'persist', id: 'a:1' },
      { type: 'regenerate', id: 'a:1', newId: `a:${'long'.repeat(40)}` },
      session('a:4', { user: 'u', userLimit }),
      txn(session('a:5'), remove('a:4')),
      effects(session('a:6'), remove('a:5')),
      remove('a:6'),
    ] satisfies Command[]) {
      node.done(3, command);
    }
    assert.deepEqual(usageOf(node), [[2, 2 * emptyBytes]]);
  });

  it('refuse growth past the limit on bytes, with nothing half done', async () => {
    const node = await withQuota({ sizeBytesMax: 1_000 });
    node.applyAll(2, [session('a:1', { user: 'u' }), session('a:2'), effects(push('a:list', null, 10))]);
    const { revision } = node.machine;
    node.done(2, patchCommand('a:2', { set: { f: 1 } }));
    const set = { f: 'x'.repeat(300) };
    const userLimit = { sessions: 1, whenFull: 'drop-oldest' } as const;
    assertRefused(node, patchCommand('a:2', { set }));
    assertRefused(node, saveCommand('a:2', revision, { set }, {}));
    assertRefused(node, store('a:3', { data: encodeValue(set), user: 'u', userLimit }));
    assertRefused(node, effects(push('a:list', 'a:list', 300)));
    assertRefused(node, effects(remove('a:2'), session(`a:${'é'.repeat(300)}`)));
    node.done(2, effects(push('a:list', 'a:list', 100)));
  });

  it("count the effects before them in the leader's overlay", async () => {
    const node = await withQuota({ sessionsMax: 1 });
    const overlay = node.machine.overlay(2);
    assert.equal(overlay.quotaRefusal([session('a:1')]), undefined);
    overlay.apply([session('a:1')]);
    assert.equal(overlay.quotaRefusal([session('a:2')])?.code, 'QUOTA_EXCEEDED');
    overlay.apply([remove('a:1')]);
    assert.equal(overlay.quotaRefusal([session('a:2')]), undefined);
    assert.deepEqual(usageOf(node), [[0, 0]]);
  });

  it('add the existing sessions once, whatever is written during the scan', async () => {
    const node = await openAtVersion(4);
    node.applyAll(1, ['a:1', 'a:2', 'a:3', '\u0011a:\u00ff', 'b:1'].map(bot));
    node.applyAll(1, [setQuota({ sessionsMax: 9 }), remove('a:1')]);
    const [quota] = node.machine.quotas.all;
    assert.ok(quota?.countingSince);
    const scan = node.machine.quotas.findBaseline(quota, quota.countingSince);
    node.applyAll(1, [remove('a:2'), remove('\u0011a:\u00ff'), bot('a:4')]);
    const baseline = await scan;
    assert.deepEqual([node.done(1, baseline), node.done(1, baseline)], [{ isApplied: true }, { isApplied: false }]);
    assert.deepEqual(usageOf(node), [[2, 2 * emptyBytes]]);
    node.applyAll(1, [setQuota({})]);
    node.applyAll(1, [setQuota({ sessionsMax: 9 })]);
    assert.deepEqual(node.done(1, baseline), { isApplied: false });
  });

  it('survive a restart and a snapshot, and count again after a recovery', async () => {
    const node = await withQuota({ sessionsMax: 5, evictAfterMs: 9 });
    node.done(2, bot('a:1'));
    const expected = node.machine.quotas.list();
    assert.deepEqual((await audit(node.machine)).quotas.list(), expected);
    const { meta, chunks } = await takeSnapshot(node.machine);
    const survivor = node.machine.member(1) ?? assert.fail();
    const plan = { meta: { ...meta, index: meta.index + 1 }, survivor, revision: 99, dropSessions: true };
    const stream = recoveredSnapshot(each(chunks), plan, options.hashBytes);
    const recovered = await SessionMachine.install(new TinyEngine(), stream, options);
    assert.deepEqual(recovered.quotas.list(), [{ ...expected[0], sessions: 0, sizeBytes: 0, isCounted: false }]);
    assert.deepEqual((await openMachine(node.engine)).quotas.list(), expected);
  });

  for (const [mode, sessions] of [
    ['merge', 3],
    ['replace', 2],
  ] as const) {
    it(`do not limit a restore that ${mode}s, and count again after it`, async () => {
      const source = await openAtVersion(4);
      source.applyAll(1, ['a:1', 'a:2', 'b:1'].map(bot));
      const node = await withQuota({ sessionsMax: 1 });
      node.done(1, bot('a:3'));
      await restore(node, 1, await backUp(source), mode);
      await addBaselines(node);
      assert.deepEqual(usageOf(node), [[sessions, sessions * emptyBytes]]);
    });
  }

  it('are limited in number', async () => {
    const node = await openAtVersion(4);
    for (let i = 0; i < QUOTAS_MAX; i++) node.done(1, setQuota({ prefix: `${i}:`, sessionsMax: 1 }));
    assert.equal(node.failed(1, setQuota({ sessionsMax: 1 })).code, 'VALIDATION');
    assert.equal((await audit(node.machine)).quotas.list().length, QUOTAS_MAX);
  });

  it('equal a recount and stay within their limits after any writes', async () => {
    const id = fc.constantFrom('a:1', 'a:2', 'a:b:1', 'a:b:2', 'a:b:3', 'c:1', '\u00102:a:1');
    const stored = fc
      .tuple(id, fc.nat(400), fc.option(fc.integer({ min: 1, max: 9 })))
      .map(([key, length, ttlMs]) => store(key, { data: encodeValue({ f: 'x'.repeat(length) }), ttlMs }));
    const part = fc.oneof(stored, id.map(remove));
    const command = fc.oneof(
      part,
      fc
        .array(part, { minLength: 1, maxLength: 4 })
        .chain((parts) => fc.constantFrom(txn(...parts), effects(...parts))),
      fc.tuple(id, fc.option(id), fc.nat(300)).map(([to, from, length]) => {
        const pushed = push(to, from, length);
        return from === null || from === to ? effects(pushed) : effects(remove(from), pushed);
      }),
      fc.tuple(id, fc.nat(400)).map(([key, length]) => patchCommand(key, { set: { g: 'y'.repeat(length) } })),
      fc.tuple(id, id).map(([from, to]): Command => ({ type: 'regenerate', id: from, newId: to })),
      id.map((key): Command => ({ type: 'expire', ids: [key] })),
    );
    const property = fc.asyncProperty(fc.array(command, { maxLength: 40, size: 'max' }), async (commands) => {
      const node = await withQuota({ sessionsMax: 4, sizeBytesMax: 1_800 });
      node.applyAll(1, [setQuota({ prefix: 'a:b:', sessionsMax: 2 }), setQuota({ prefix: '', sizeBytesMax: 2_200 })]);
      for (const [i, each] of commands.entries()) {
        node.apply(2 + i, each);
        const { items } = await node.machine.list({ filter: {}, limit: 100, cursor: null }, 0);
        for (const quota of node.machine.quotas.list()) {
          const own = items.filter((item) => isInScope(quota, item.id));
          const sizeBytes = own.reduce((sum, { metadata }) => sum + 256 + metadata.sizeBytes, 0);
          assert.deepEqual([quota.sessions, quota.sizeBytes], [own.length, sizeBytes]);
          assert.ok(own.length <= (quota.sessionsMax ?? 99) && sizeBytes <= (quota.sizeBytesMax ?? 9_999));
        }
      }
    });
    await fc.assert(property, { numRuns: 60 });
  });
});

describe('quotas with eviction', () => {
  const evict = (...ids: string[]): Command => ({ type: 'evict', ...scope, ids });
  const numbered = (count: number) => Array.from({ length: count }, (_, i) => `a:${i}`);

  it('admit a tenth more anonymous sessions, and keep another tenth for users', async () => {
    const node = await withQuota({ sessionsMax: 20, evictAfterMs: 100 });
    for (const id of numbered(22)) node.done(2, bot(id));
    assertRefused(node, bot('a:bot'));
    node.done(2, session('a:ann', { user: 'ann' }));
    node.done(2, session('a:bob', { user: 'bob' }));
    assertRefused(node, session('a:eve', { user: 'eve' }));
  });

  it('check every condition again when the eviction is applied', async () => {
    const node = await withQuota({ sessionsMax: 9, evictAfterMs: 100 });
    const ids = ['a:read', 'a:user', 'a:forever', 'a:saved', 'b:other', 'a:bot'];
    node.applyAll(2, ids.map(bot));
    const createdRevision = node.machine.get('a:read')?.createdRevision ?? 0;
    const accesses = AccessRows.of([{ id: 'a:read', createdRevision, count: 1, lastAccessedAt: 2 }]);
    node.applyAll(2, [{ type: 'access', accesses }, { ...bot('a:user'), user: 'u' }, session('a:forever')]);
    node.applyAll(3, [bot('a:saved'), bot('a:young')]);
    assert.deepEqual(node.done(102, evict(...ids)), { evicted: 0, left: 0 });
    node.done(102, setQuota({ sessionsMax: 1, evictAfterMs: 100 }));
    assert.deepEqual(node.done(102, evict(...ids, 'a:young', 'a:missing')), { evicted: 1, left: 0 });
    assert.equal(node.machine.get('a:bot'), undefined);
    node.done(200, setQuota({ sessionsMax: 1 }));
    assert.deepEqual(node.done(200, evict('a:young')), { evicted: 0, left: 0 });
  });

  it('stop at nine tenths of the limit', async () => {
    const node = await withQuota({ sessionsMax: 20, evictAfterMs: 100 });
    node.applyAll(2, numbered(22).map(bot));
    assert.deepEqual(node.done(200, evict(...numbered(22))), { evicted: 4, left: 0 });
    assert.equal(node.machine.quotas.list()[0]?.evictedTotal, 4);
  });
});

describe('the size filter of a list', () => {
  it('uses the size of all members of a collection', async () => {
    const node = await openAtVersion(4);
    node.done(1, effects(push('large', null, 5_000)));
    const counts = [
      await node.machine.count({ sizeBytesMin: 5_000 }),
      await node.machine.count({ sizeBytesMax: 4_999 }),
    ];
    assert.deepEqual(counts, [1, 0]);
  });
});

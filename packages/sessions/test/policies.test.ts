// Tier: short
import assert from 'node:assert/strict';
import {
  type Command,
  collectionEffect,
  encodeMemberChanges,
  encodeValue,
  housekeepingDeletion,
  incrementCommand,
  isStaysDeleted,
  POLICIES_MAX,
  prefixOf,
} from '@holdfast/protocol';
import { audit, Driven, openAtVersion, openMachine } from './harness.ts';
import { canCreate, effects, HOUR_MS, remove, set, setPolicy, txn, withPolicy } from './policy-harness.ts';
import { backUp, restore } from './restore-harness.ts';

const oneDevice = { sessions: 1, whenFull: 'drop-oldest' } as const;
const removePolicy = { type: 'remove-policy', pattern: 's:*', db: 0 } as const;
const dropsOf = ({ machine }: Driven) => machine.policies.list(0).map(({ droppedTotal }) => droppedTotal);

async function afterLogout(): Promise<Driven> {
  const node = await withPolicy();
  node.applyAll(1, [set('s:1'), remove('s:1')]);
  return node;
}

describe('a session that is deleted under a policy', () => {
  const deletions: Record<string, (revision: number) => Command> = {
    delete: () => remove('s:1'),
    take: () => ({ type: 'take', id: 's:1' }),
    regenerate: () => ({ type: 'regenerate', id: 's:1', newId: 's:2' }),
    'delete-unchanged': (revision) => ({ type: 'delete-unchanged', sessions: [{ id: 's:1', revision }] }),
    'delete-by-user': () => ({ type: 'delete-by-user', user: 'ann' }),
    'revoke-sessions': () => ({ type: 'revoke-sessions', user: 'ann', prefix: 's:' }),
    'revoke-keys': () => ({ type: 'revoke-keys', user: 'ann', db: 0, prefix: '', exceptId: null }),
    'a device limit': () => set('s:2', { user: 'ann', userLimit: oneDevice }),
    'a transaction': () => txn(remove('s:1'), set('s:1'), remove('s:1')),
    'Redis commands': () => effects(remove('s:1')),
  };
  for (const [name, deletion] of Object.entries(deletions)) {
    it(`stays deleted for the policy's time after ${name}`, async () => {
      const node = await withPolicy();
      node.done(1, set('s:1', { user: 'ann' }));
      node.done(5, deletion(node.machine.revision));
      assert.ok(!canCreate(node, 4 + HOUR_MS, 's:1'));
      assert.ok(canCreate(node, 5 + HOUR_MS, 's:1'));
    });
  }

  // These members need several pages, which must not be left behind.
  const push = encodeMemberChanges(Array(20).fill({ type: 'insert', rank: 0, value: encodeValue('x'.repeat(50)) }));
  const creations: Record<string, Command> = {
    store: set('s:1', { keepTtl: true }),
    'a counter': incrementCommand('s:1', 'hits', { create: true }),
    'a transaction': txn(set('s:1')),
    'pipelined SETs': effects(set('s:1')),
    'a collection': effects(collectionEffect(set('s:1', { data: push }), 'list', null, 256)),
  };
  for (const [name, creation] of Object.entries(creations)) {
    it(`is not created by ${name}, which succeeds and is counted`, async () => {
      const node = await afterLogout();
      const hashes = node.machine.shardHashes();
      node.done(2, creation);
      assert.deepEqual([node.machine.shardHashes(), dropsOf(node)], [hashes, [1]]);
      await audit(node.machine);
    });
  }

  const members = [{ name: new Uint8Array(0), value: encodeValue('x'), score: 0 }];
  const conditional: Record<string, Command> = {
    ifAbsent: set('s:1', { ifAbsent: true }),
    regenerate: { type: 'regenerate', id: 'other', newId: 's:1' },
    'a guard': { ...txn(set('more'), set('s:1')), guards: [{ type: 'absent', id: 's:1' }] },
    'load-members': {
      ...{ type: 'load-members', id: 's:1', kind: 'list', members, tags: [] },
      ...{ base: null, ifRevision: null, ttlMs: null },
    },
  };
  for (const [name, creation] of Object.entries(conditional)) {
    it(`refuses a creation by ${name}, which may be taking a lock`, async () => {
      const node = await afterLogout();
      node.done(1, set('other'));
      const hashes = node.machine.shardHashes();
      const failure = node.failed(2, creation);
      assert.ok(isStaysDeleted(failure));
      assert.match(JSON.stringify(failure), /policy \\"s:\*\\"/);
      assert.deepEqual([node.machine.shardHashes(), dropsOf(node)], [hashes, [0]]);
    });
  }

  it('stays deleted beyond its own expiry, although it was written only once', async () => {
    const node = await withPolicy();
    node.applyAll(1, [set('s:1', { ttlMs: 1_000 }), remove('s:1')]);
    assert.ok(!canCreate(node, HOUR_MS, 's:1'));
  });

  it("does not cost the user's other sessions their place when its write is dropped", async () => {
    const node = await afterLogout();
    node.applyAll(2, [set('s:2', { user: 'ann' }), set('s:1', { user: 'ann', userLimit: oneDevice })]);
    assert.deepEqual([node.machine.get('s:1'), node.machine.get('s:2')?.user], [undefined, 'ann']);
  });

  it('counts no write of a transaction that fails', async () => {
    const node = await afterLogout();
    assert.equal(node.failed(2, txn(set('s:1'), { type: 'persist', id: 's:1' })).code, 'NOT_FOUND');
    assert.deepEqual(dropsOf(node), [0]);
  });

  it('stays deleted after a restart, and on a node that installs a snapshot', async () => {
    const node = await afterLogout();
    node.done(2, set('s:1'));
    await node.machine.flush();
    for (const machine of [await audit(node.machine), await openMachine(node.engine)]) {
      const copy = new Driven(node.engine, machine);
      copy.log.entries.push(...node.log.entries);
      assert.ok(!canCreate(copy, 3, 's:1'));
      assert.deepEqual(dropsOf(copy), [2]);
    }
  });

  it('can be created as soon as the policy is removed or shortened, or its tombstone is cut off', async () => {
    const cutoff = { type: 'drop-tombstones', revision: 100, timeMs: 1 } as const;
    for (const change of [removePolicy, setPolicy('s:*', 10), cutoff]) {
      const node = await afterLogout();
      node.done(20, change);
      assert.ok(canCreate(node, 20, 's:1'), change.type);
    }
  });

  it('stays deleted for no longer and no shorter if a write to it is dropped during a restore', async () => {
    const node = await withPolicy();
    node.done(1, set('s:1'));
    const chunks = await backUp(node);
    node.done(2, remove('s:1'));
    node.done(3, { type: 'restore-begin', restoreId: 'r', mode: 'replace', deletedAfter: null });
    node.done(3, set('s:1'));
    for (const [number, chunk] of chunks.entries())
      node.done(3, { type: 'restore-chunk', restoreId: 'r', number, chunk });
    node.done(3, { type: 'restore-commit', restoreId: 'r', chunks: chunks.length });
    assert.ok(!canCreate(node, HOUR_MS + 1, 's:1'));
    assert.ok(canCreate(node, HOUR_MS + 2, 's:1'));
  });

  it('is restored on request, and can then be written, replaced, and created after its expiry', async () => {
    const node = await withPolicy();
    node.done(1, set('s:1', { ttlMs: 100 }));
    const backup = await backUp(node);
    node.done(2, remove('s:1'));
    await restore(node, 3, backup, 'merge');
    node.applyAll(4, [txn(remove('s:1'), set('s:1')), set('s:1', { ttlMs: 10 })]);
    assert.equal(node.machine.get('s:1')?.ttlMs, 10);
    node.done(50, set('s:1', { ifAbsent: true }));
    assert.deepEqual(dropsOf(node), [0]);
  });
});

describe('a policy', () => {
  const quota = {
    type: 'set-quota',
    prefix: 's:',
    db: 0,
    sessionsMax: 1,
    sizeBytesMax: null,
    evictAfterMs: 1,
  } as const;
  const noLogouts: Record<string, Command[]> = {
    'deleting a missing key': [remove('s:1')],
    expiry: [set('s:1', { ttlMs: 1 }), { type: 'expire', ids: ['s:1'] }],
    'expiry after a shortened TTL': [set('s:1', { ttlMs: HOUR_MS }), set('s:1', { ttlMs: 1 }), remove('s:1')],
    eviction: [
      ...[quota, set('s:1', { ttlMs: HOUR_MS }), set('s:2', { ttlMs: HOUR_MS })],
      ...[{ type: 'evict', prefix: 's:', db: 0, ids: ['s:1'] } as const, { ...quota, sessionsMax: 9 }],
    ],
    "an import's deletion": [set('s:1'), txn(...housekeepingDeletion('s:1', null))],
    'a deletion before it was set': [removePolicy, set('s:1'), remove('s:1'), setPolicy()],
  };
  for (const [name, commands] of Object.entries(noLogouts)) {
    it(`takes ${name} for no logout`, async () => {
      const node = await withPolicy();
      for (const [at, command] of commands.entries()) node.done(10 * (at + 1), command);
      assert.equal(node.machine.get('s:1'), undefined);
      assert.ok(canCreate(node, 100, 's:1'));
    });
  }

  it('lets one command replace a session', async () => {
    for (const inOneCommand of [txn, effects]) {
      const node = await withPolicy();
      node.applyAll(1, [set('s:1'), inOneCommand(remove('s:1'), set('s:1', { ttlMs: 5 }))]);
      assert.equal(node.machine.get('s:1')?.ttlMs, 5);
      node.done(10, { type: 'evict', prefix: '', db: 0, ids: [] });
      node.done(10, { type: 'expire', ids: ['s:1'] });
      assert.ok(canCreate(node, 10, 's:1'));
    }
  });

  it('covers only matching keys of its database', async () => {
    const node = await withPolicy();
    for (const id of ['t:1', `${prefixOf(1)}s:1`]) {
      node.applyAll(1, [set(id), remove(id)]);
      assert.ok(canCreate(node, 1, id));
    }
  });

  it('yields to one that keeps the key deleted for longer', async () => {
    const node = await afterLogout();
    node.applyAll(1, [setPolicy('s:1', 10), setPolicy('*', 2 * HOUR_MS)]);
    assert.ok(!canCreate(node, 2 * HOUR_MS, 's:1'));
    const counts = node.machine.policies.list(0).map(({ pattern, droppedTotal }) => `${pattern} ${droppedTotal}`);
    assert.deepEqual(counts, ['* 1', 's:* 0', 's:1 0']);
  });

  it('reports a write that is dropped long after the deletion, and keeps its counts when it is changed', async () => {
    const node = await afterLogout();
    node.done(300_000, set('s:1'));
    assert.equal(node.machine.policies.list(400_000)[0]?.lateDropAgeMs, null);
    node.done(300_001, set('s:1'));
    assert.deepEqual(node.done(300_001, setPolicy('s:*', 2 * HOUR_MS)), { existed: true });
    assert.deepEqual(node.machine.policies.list(400_001), [
      { pattern: 's:*', db: 0, stayDeletedMs: 2 * HOUR_MS, droppedTotal: 2, lateDropAgeMs: 100_000 },
    ]);
  });

  it('is one of a limited number', async () => {
    const node = await withPolicy();
    for (let i = 1; i < POLICIES_MAX; i += 1) node.done(1, setPolicy(`app${i}:*`));
    assert.match(JSON.stringify(node.failed(1, setPolicy('more:*'))), /limit of 32 policies/);
    node.done(1, setPolicy('s:*', 5));
    assert.deepEqual(node.done(1, removePolicy), { existed: true });
    assert.deepEqual(node.done(1, removePolicy), { existed: false });
    node.done(1, setPolicy('more:*'));
    await audit(node.machine);
  });

  it('needs version 9', async () => {
    assert.equal((await openAtVersion(8)).failed(1, setPolicy()).code, 'NOT_SUPPORTED');
  });
});

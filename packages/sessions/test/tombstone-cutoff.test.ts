// Tier: short
import assert from 'node:assert/strict';
import { positionOfOtherCluster, REVISION_OF_OTHER_CLUSTER, type SessionMachine } from '../src/index.ts';
import { type Driven, openAtVersion, openMachine, store, takeSnapshot } from './harness.ts';
import { backUp, restore } from './restore-harness.ts';

const CENTURY_MS = 36_500 * 86_400_000;
const drop = (revision: number, timeMs = 1) => ({ type: 'drop-tombstones', revision, timeMs }) as const;
const begin = (deletedAfter: number) =>
  ({ type: 'restore-begin', restoreId: 'r', mode: 'merge', deletedAfter }) as const;
const commit = { type: 'restore-commit', restoreId: 'r', chunks: 0 } as const;

function churn(node: Driven, count: number): void {
  for (let i = 1; i <= count; i += 1) {
    const id = `${(i * 7_919) % 10_007}`.padEnd(100, 'k');
    node.applyAll(i, [store(id, { ttlMs: CENTURY_MS }), { type: 'delete', ids: [id] }]);
  }
}

async function compact(machine: SessionMachine): Promise<void> {
  while (machine.needsCompaction) await machine.compact();
}

describe('a cutoff of tombstones', () => {
  for (const restarts of [false, true]) {
    it(`frees the older half, whatever their expiry${restarts ? ', after a restart' : ''}`, async () => {
      const blocks = { segmentBytes: 4_096, blockBytes: 512 };
      const node = await openAtVersion(8, { blocks });
      churn(node, 1_000);
      await node.machine.flush();
      const { storedBytes } = node.machine.tombstoneUsage;
      const { revision, timeMs } = node.machine.tombstoneSpace.median() ?? assert.fail();
      assert.ok(timeMs > 350 && timeMs < 650 && revision === 2 * timeMs, `${revision} at ${timeMs}`);
      node.done(1_000, drop(revision, timeMs));
      await compact(node.machine);
      assert.equal(node.machine.tombstoneUsage.count, 1_000, 'replay needs them until the next checkpoint');
      const before = await takeSnapshot(node.machine);
      const machine = restarts ? await openMachine(node.engine, { blocks }) : node.machine;
      assert.ok(machine.tombstoneSpace.isReclaiming);
      await compact(machine);
      assert.deepEqual([machine.tombstoneUsage.count, machine.tombstoneSpace.isReclaiming], [1_000 - timeMs, false]);
      assert.ok(machine.tombstoneUsage.storedBytes < 0.7 * storedBytes);
      assert.deepEqual(await takeSnapshot(machine), before);
    });
  }

  it('puts exactly the earlier backups in doubt, and never moves back', async () => {
    const node = await openAtVersion(8);
    churn(node, 10);
    node.applyAll(10, [drop(10, 5), drop(4, 2)]);
    const { restores } = node.machine;
    assert.deepEqual(
      [9, 10].map((revision) => restores.isInDoubt({ revision, index: 1 })),
      [true, false],
    );
    assert.deepEqual(
      [undefined, 5, 6].map((timeMs) => restores.isInDoubt(positionOfOtherCluster, timeMs)),
      [true, true, false],
    );
    assert.ok(!('cutoffMs' in restores.outcome('r', positionOfOtherCluster, true)), 'older clients cannot decode it');
  });

  for (const version of [7, 8]) {
    it(`does not silently undo a TTL that was shortened at version ${version}, under a reused ID`, async () => {
      const node = await openAtVersion(version);
      node.applyAll(1, [store('s', { ttlMs: CENTURY_MS }), { type: 'delete', ids: ['s'] }, store('s', { user: 'u' })]);
      const [chunks, { revision }] = [await backUp(node), node.machine];
      node.done(2_000, { type: 'touch', id: 's', ttlMs: 2_000 });
      node.done(2_000, { type: 'update-member', nodeId: 1, name: 'n1', address: 'a', machineVersion: 8 });
      node.done(2_000, { type: 'set-version', version: 8 });
      node.done(2_000, drop(revision));
      node.done(9_000, { type: 'expire', ids: ['s'] });
      assert.equal(node.machine.restores.isInDoubt({ revision, index: 1 }), version === 7);
      if (version === 8) assert.equal((await restore(node, 9_000, chunks, 'merge', revision)).skippedDeleted, 1);
    });
  }

  for (const version of [7, 8]) {
    it(`keeps the time of a deletion when the ID is reused and its TTL shortened, at version ${version}`, async () => {
      const other = await openAtVersion(version);
      other.done(1_000, store('older'));
      other.done(3_000, store('newer'));
      const node = await openAtVersion(version);
      for (const id of ['older', 'newer']) node.applyAll(2_000, [store(id), { type: 'delete', ids: [id] }]);
      for (const id of ['older', 'newer'])
        node.applyAll(4_000, [store(id, { ttlMs: CENTURY_MS }), { type: 'touch', id, ttlMs: 60_000 }]);
      await node.machine.flush();
      const outcome = await restore(node, 5_000, await backUp(other), 'replace', REVISION_OF_OTHER_CLUSTER);
      assert.deepEqual([outcome.skippedDeleted, node.machine.get('newer')?.createdAt], [1, 3_000]);
    });
  }

  it('is not dated by a deletion that precedes a shortened TTL', async () => {
    const node = await openAtVersion(8);
    node.applyAll(1, [store('s'), { type: 'delete', ids: ['s'] }, store('s', { ttlMs: CENTURY_MS })]);
    node.done(5_000, { type: 'touch', id: 's', ttlMs: 60_000 });
    await node.machine.flush();
    assert.deepEqual(node.machine.tombstoneSpace.median(), { revision: node.machine.revision, timeMs: 5_000 });
  });

  it('fails an open restore only if that needs the tombstones', async () => {
    for (const [commands, succeeds] of [
      [[begin(10), drop(10)], true],
      [[begin(9), drop(10)], false],
      [[begin(10), drop(10), begin(9)], false],
      [[drop(10), begin(9)], true],
    ] as const) {
      const node = await openAtVersion(8);
      churn(node, 10);
      for (const command of commands) node.done(10, command);
      assert.equal(node.apply(10, commit).ok, succeeds, JSON.stringify(commands));
    }
  });

  it('is ignored in the entry that commits a restore', async () => {
    const node = await openAtVersion(8);
    churn(node, 10);
    node.done(10, begin(2));
    node.applyAll(10, [commit, drop(10)]);
    assert.equal(node.machine.restores.cutoff, undefined);
  });
});

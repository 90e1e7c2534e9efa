// Tier: short
import assert from 'node:assert/strict';
import type { SessionMachine } from '@holdfast/sessions';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { TombstoneKeeper } from '../src/maintenance/tombstone-keeper.ts';
import type { SystemCommands } from '../src/writes/system-commands.ts';

const MIB = 1_048_576;

describe('a disk that fills beside 8 GiB of tables, whose margin is 512 MiB', () => {
  let clock: ManualClock;
  let keeper: TombstoneKeeper;
  let tombstoneBytes: number;
  let spareBytes: number;
  /** The log that is kept for a backup. Compacting it takes two seconds. */
  let logBytes: number;
  let isLogBusy: boolean;
  let cutoffs: number;
  let tableBytes: number;
  let cutoff: { revision: number; timeMs: number } | undefined;
  let reported: string;
  let node: { voters: number[]; hasTemporaryData: boolean; isSendingState: boolean };
  let memory: { usedBytes: number; limitBytes: number };

  beforeEach(() => {
    [clock, tombstoneBytes, logBytes, isLogBusy, cutoffs] = [new ManualClock(), 4_096 * MIB, 1_024 * MIB, false, 0];
    tableBytes = 8_192 * MIB;
    [cutoff, reported] = [undefined, ''];
    node = { voters: [1], hasTemporaryData: false, isSendingState: false };
    memory = { usedBytes: 0, limitBytes: 100 * MIB };
    const machine = () => ({
      // A held upgrade changes nothing.
      version: 10,
      versions: { max: 11 },
      conf: { voters: node.voters, learners: [] },
      revision: 100,
      restores: { cutoff },
      logTimeMs: 90_000,
      wallOffsetMs: 10_000,
      policies: { all: [{ settings: { stayDeletedMs: 60_000 } }] },
      tombstoneUsage: { storedBytes: tombstoneBytes },
      tombstoneSpace: {
        tableBytes,
        memoryBytes: 20 * MIB,
        isReclaiming: node.isSendingState,
        median: () => ({ revision: 50, timeMs: 0 }),
      },
    });
    const state = {
      notReady: undefined,
      get diskRoom() {
        return { spareBytes, usedBytes: tableBytes + logBytes };
      },
      get isSendingState() {
        return node.isSendingState;
      },
      hadTemporaryData: () => node.hasTemporaryData,
      requireCheckpoint() {},
      freeSpace() {
        clock.after(2_000, () => {
          spareBytes += logBytes;
          logBytes = 0;
        });
        return logBytes > 0 || isLogBusy;
      },
    };
    keeper = new TombstoneKeeper({
      clock,
      machine: machine as unknown as () => SessionMachine,
      commands: { run: async () => (cutoffs += 1) } as unknown as SystemCommands,
      isLeader: () => true,
      state,
      engine: { kind: 'disk', stats: async () => ({}) },
      log: { sizeBytes: () => logBytes },
      memory,
      report(_level, message) {
        reported = message;
      },
    });
    keeper.start();
  });
  afterEach(() => keeper.stop());

  async function leave(spareMib: number, forMs = 10_000): Promise<void> {
    spareBytes = spareMib * MIB;
    for (let passedMs = 0; passedMs < forMs; passedMs += 250) await clock.pass(250);
  }

  /** Adds tombstones, which use up spare space. */
  function grow(sizeMib: number, forMs?: number): Promise<void> {
    tombstoneBytes += sizeMib * MIB;
    tableBytes += sizeMib * MIB;
    return leave(spareBytes / MIB - sizeMib, forMs);
  }

  it('loses its retained log first, and its tombstones only if it fills again', async () => {
    await leave(800);
    assert.notEqual(logBytes, 0);
    await leave(700);
    assert.deepEqual([logBytes, cutoffs], [0, 0]);
    await leave(700);
    await grow(200, 250);
    assert.equal(cutoffs, 1);
  });

  it("logs whether a cutoff ends a policy's protection early", async () => {
    cutoff = { revision: 1, timeMs: 40_000 };
    await leave(800);
    assert.match(reported, /are in doubt$/);
    cutoff = { revision: 2, timeMs: 40_001 };
    await leave(800);
    assert.match(reported, /can be created again despite their policy$/);
  });

  it('keeps its tombstones if it is beyond their limit at once, and the log frees enough', async () => {
    await leave(100);
    assert.deepEqual([logBytes, cutoffs], [0, 0]);
  });

  it('does not wait indefinitely for a log that can always shrink', async () => {
    [logBytes, isLogBusy] = [0, true];
    await leave(100, 5_250);
    assert.equal(cutoffs, 1);
  });

  it('keeps the log if it has too few tombstones for a cutoff', async () => {
    tombstoneBytes = 100 * MIB;
    await leave(200);
    assert.deepEqual([logBytes, cutoffs], [1_024 * MIB, 0]);
  });

  it('keeps its tombstones while temporary data fills disk and memory, and until that is freed', async () => {
    [logBytes, node.hasTemporaryData, memory.usedBytes] = [0, true, 90 * MIB];
    await leave(-10, 120_000);
    node.hasTemporaryData = false;
    await leave(-10, 30_000);
    memory.usedBytes = 0;
    await leave(400, 120_000);
    assert.equal(cutoffs, 0);
    await grow(200, 250);
    assert.equal(cutoffs, 1);
  });

  it('drops tombstones if the shortage outlasts the temporary data', async () => {
    [logBytes, node.hasTemporaryData] = [0, true];
    await leave(-10);
    node.hasTemporaryData = false;
    await leave(-10, 60_000);
    assert.equal(cutoffs, 1);
  });

  it('keeps its tombstones while a backup or a snapshot transfer retains obsolete blocks', async () => {
    [logBytes, node.isSendingState] = [0, true];
    await leave(-10);
    assert.equal(cutoffs, 0);
    node.isSendingState = false;
    await leave(-10, 2_000);
    assert.equal(cutoffs, 1);
  });

  describe('in a cluster', () => {
    beforeEach(() => {
      [logBytes, node.voters] = [0, [1, 2, 3]];
    });

    it('drops tombstones while a snapshot still fits', async () => {
      await leave(12_000);
      while (cutoffs === 0) await grow(50, 250);
      assert.ok(spareBytes > tableBytes && spareBytes < 1.2 * tableBytes, `${spareBytes} beside ${tableBytes}`);
    });

    it('drops none of those that it starts with, unless the data grows', async () => {
      await leave(4_000);
      assert.deepEqual([keeper.ratio > 1, cutoffs], [true, 0]);
      await grow(500, 250);
      assert.equal(cutoffs, 1);
    });

    it('drops none for a snapshot that the sessions alone make too large', async () => {
      tombstoneBytes = 1_000 * MIB;
      await leave(4_000);
      await grow(500);
      assert.equal(cutoffs, 0);
    });
  });
});

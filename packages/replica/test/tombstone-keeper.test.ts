import assert from 'node:assert/strict';
import { sinceVersion } from '@holdfast/protocol';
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

  beforeEach(() => {
    [clock, tombstoneBytes, logBytes, isLogBusy, cutoffs] = [new ManualClock(), 4_096 * MIB, 1_024 * MIB, false, 0];
    const tableBytes = 8_192 * MIB;
    const machine = () => ({
      version: sinceVersion.tombstoneCutoff,
      revision: 100,
      restores: {},
      tombstoneUsage: { storedBytes: tombstoneBytes },
      tombstoneSpace: { tableBytes, memoryBytes: 0, median: () => ({ revision: 50, timeMs: 0 }) },
    });
    const state = {
      notReady: undefined,
      get diskRoom() {
        return { spareBytes, usedBytes: tableBytes + logBytes };
      },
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
      memory: { usedBytes: 0, limitBytes: Number.POSITIVE_INFINITY },
      report() {},
    });
    keeper.start();
  });
  afterEach(() => keeper.stop());

  async function leave(spareMib: number, forMs = 10_000): Promise<void> {
    spareBytes = spareMib * MIB;
    for (let passedMs = 0; passedMs < forMs; passedMs += 250) await clock.pass(250);
  }

  it('loses its retained log first, and its tombstones only if it fills again', async () => {
    await leave(800);
    assert.notEqual(logBytes, 0);
    await leave(700);
    assert.deepEqual([logBytes, cutoffs], [0, 0]);
    await leave(500, 250);
    assert.equal(cutoffs, 1);
  });

  it('keeps its tombstones if it is beyond their limit at once, and the log frees enough', async () => {
    await leave(200);
    assert.deepEqual([logBytes, cutoffs], [0, 0]);
  });

  it('does not wait indefinitely for a log that can always shrink', async () => {
    [logBytes, isLogBusy] = [0, true];
    await leave(200, 5_250);
    assert.equal(cutoffs, 1);
  });

  it('keeps the log if it has too few tombstones for a cutoff', async () => {
    tombstoneBytes = 100 * MIB;
    await leave(200);
    assert.deepEqual([logBytes, cutoffs], [1_024 * MIB, 0]);
  });
});

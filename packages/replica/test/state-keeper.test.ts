// Tier: short
import assert from 'node:assert/strict';
import { crc32 } from 'node:zlib';
import { Meters } from '@holdfast/monitoring';
import { encodeBatch } from '@holdfast/protocol';
import { SessionMachine } from '@holdfast/sessions';
import { type Engine, type Log, MemoryDisk, openEngine, SnapshotFiles, StorageError } from '@holdfast/storage';
import { ManualClock, settled } from '../../../test-kit/src/manual-clock.ts';
import { StateKeeper } from '../src/state/state-keeper.ts';
import { bootstrap, bootstrappedLog } from './bootstrapped-log.ts';
import { bytes } from './messages.ts';

const MEBIBYTE = 1_048_576;

describe('the state keeper', () => {
  let clock: ManualClock;
  let log: Log;
  let engine: Engine;
  let files: SnapshotFiles;
  let machine: SessionMachine;
  let keeper: StateKeeper;
  let created: number;
  let hasSpace: boolean;
  let isDiskLow: boolean;
  let draw: number;
  let followerIndex: number;
  let fatal: unknown[];

  beforeEach(async () => {
    clock = new ManualClock();
    const disk = new MemoryDisk();
    log = await bootstrappedLog(disk, { keepSizeBytes: MEBIBYTE });
    engine = await openEngine({ backend: 'memory', directory: '' });
    files = await SnapshotFiles.open(disk, '/snapshots', 'c');
    machine = await SessionMachine.open(engine, { hashBytes: (data, seed) => crc32(data, seed), shards: 1 });
    created = 0;
    const create = files.create.bind(files);
    files.create = (meta, metaBytes) => {
      created += 1;
      return create(meta, metaBytes);
    };
    fatal = [];
    draw = 0.5;
    hasSpace = true;
    isDiskLow = false;
    followerIndex = Number.POSITIVE_INFINITY;
    keeper = new StateKeeper({
      nodeId: 1,
      clock,
      random: () => draw,
      log,
      engine,
      snapshotFiles: files,
      machine: () => machine,
      logKeepBytes: MEBIBYTE,
      backupLogBytesMax: 32 * MEBIBYTE,
      hasSpaceFor: () => hasSpace,
      isDiskLow: () => isDiskLow,
      followerIndex: () => followerIndex,
      report: () => {},
      meters: new Meters(() => clock.monotonicMs()),
      onFatal: (error) => fatal.push(error),
    });
    keeper.start();
  });

  afterEach(async () => {
    await keeper.abandon();
    await machine.close();
    await engine.close();
    assert.deepEqual(fatal, []);
  });

  /** Appends and applies an entry of about `sizeBytes`. */
  async function write(sizeBytes: number): Promise<void> {
    const index = log.lastIndex() + 1;
    const header = { originNode: 1, originIncarnation: 1, batchNumber: index, timeMs: index };
    // The body is no command: applied, it fails, and fills the log all the same.
    const data = encodeBatch(header, [{ identity: undefined, operationCode: 1, body: bytes(sizeBytes) }]);
    await new Promise<void>((resolve) =>
      log.append({ entries: [{ term: 1, index, type: 'EntryNormal', data }] }, () => resolve()),
    );
    machine.apply({ index, term: 1, payload: data });
    keeper.onApplied(data.length, 1);
  }

  async function fill(sizeBytes: number): Promise<void> {
    for (let left = sizeBytes; left > 0; left -= 250_000) await write(250_000);
  }

  it('trims the log behind a snapshot file, of which the newest is kept', async () => {
    for (let round = 0; round < 4; round += 1) {
      await fill(8 * MEBIBYTE);
      await clock.pass(2_000);
      await keeper.exclusively(settled);
    }
    assert.ok(created >= 2, `${created} snapshots`);
    assert.deepEqual(
      files.list().map(({ index }) => index),
      [log.lastCheckpoint.index],
    );
    assert.ok(log.firstIndex() - 1 <= log.lastCheckpoint.index, 'nothing is trimmed that no checkpoint covers');
    assert.ok(log.sizeBytes() < 10 * MEBIBYTE, `${log.sizeBytes()} bytes of log`);
  });

  async function pass(ms: number): Promise<void> {
    await clock.pass(ms);
    await keeper.exclusively(settled);
  }

  it('removes an installed snapshot once the engine is durable, unless sessions and tombstones are small', async () => {
    engine.checkpoint = async () => true;
    await write(100);
    const { meta, chunks, release } = await machine.snapshotChunks();
    await files.keep(meta, chunks).finally(release);
    const filesAfterCheckpoint = async (): Promise<number> => {
      keeper.flushSoon();
      await pass(0);
      return files.list().length;
    };
    assert.equal(await filesAfterCheckpoint(), 1);
    Object.defineProperty(machine.tombstoneSpace, 'tableBytes', { value: 2 * MEBIBYTE });
    assert.equal(await filesAfterCheckpoint(), 0);
  });

  it('checkpoints by the work to replay, at a randomized threshold', async () => {
    engine.checkpoint = async () => true;
    const checkpointsAfter = async (mebibytes: number, commands = 0) => {
      await write(100);
      keeper.onApplied(mebibytes * MEBIBYTE, commands);
      await keeper.exclusively(settled);
      return log.lastCheckpoint.index === machine.appliedIndex;
    };
    draw = 0;
    assert.deepEqual([await checkpointsAfter(236), await checkpointsAfter(1)], [false, true]);
    assert.deepEqual([await checkpointsAfter(255), await checkpointsAfter(0, 4_096)], [false, true]);
    Object.defineProperty(machine, 'dirtyBytes', { value: 128 * MEBIBYTE });
    assert.ok(await checkpointsAfter(0));
  });

  it('checkpoints a small change after a minute, and at a stop', async () => {
    engine.checkpoint = async () => true;
    await write(100);
    await pass(59_000);
    assert.equal(log.lastCheckpoint.index, 1);
    await pass(1_500);
    assert.equal(log.lastCheckpoint.index, 2);
    await fill(4 * MEBIBYTE);
    await keeper.stop();
    assert.equal(log.lastCheckpoint.index, machine.appliedIndex);
    assert.ok(log.sizeBytes() <= 2 * MEBIBYTE);
  });

  /** Records for each flush whether it was told to rest. */
  function recordRests(): boolean[] {
    engine.checkpoint = async () => true;
    const flush = machine.flush.bind(machine);
    const hasRested: boolean[] = [];
    machine.flush = (options) => {
      hasRested.push(options?.rest?.(0) !== undefined);
      return flush(options);
    };
    return hasRested;
  }

  it('does not spread out a checkpoint that frees a nearly full disk', async () => {
    const hasRested = recordRests();
    await fill(2 * MEBIBYTE);
    isDiskLow = true;
    keeper.freeSpace();
    await settled();
    assert.deepEqual(hasRested, [false]);
  });

  it('does not spread out a checkpoint that a caller waits for', async () => {
    const hasRested = recordRests();
    await write(100);
    keeper.onApplied(240 * MEBIBYTE, 0);
    await keeper.checkpoint();
    assert.deepEqual(hasRested, [false, false]);
  });

  it('does not spread out a checkpoint while the log exceeds its size', async () => {
    const hasRested = recordRests();
    await write(100);
    keeper.onApplied(240 * MEBIBYTE, 0);
    await settled();
    await pass(100);
    await fill(8 * MEBIBYTE);
    await pass(500);
    assert.deepEqual(hasRested, [true, false]);
  });

  it('throttles applying gradually while a checkpoint falls behind', async () => {
    let finish = () => {};
    void keeper.exclusively(
      () =>
        new Promise<void>((resolve) => {
          finish = resolve;
        }),
    );
    const waits: number[] = [];
    for (const mebibytes of [384, 128, 128]) {
      keeper.onApplied(mebibytes * MEBIBYTE, 0);
      let count = 0;
      for (let step = 0; step < 4; step += 1) {
        await clock.pass(10);
        if (keeper.isBehind(0)) count += 1;
      }
      waits.push(count);
    }
    finish();
    await keeper.exclusively(settled);
    assert.deepEqual([waits, keeper.isBehind(0)], [[0, 2, 4], false]);
  });

  it('keeps the log for a lagging follower, up to a limit', async () => {
    await fill(4 * MEBIBYTE);
    followerIndex = log.lastIndex();
    await fill(2.5 * MEBIBYTE);
    await pass(500);
    assert.ok(log.firstIndex() > 2 && log.firstIndex() <= followerIndex + 1);
    await fill(8 * MEBIBYTE);
    await pass(500);
    assert.ok(log.sizeBytes() <= 4 * MEBIBYTE);
  });

  it('recycles log segments, and removes them one at a time when idle', async () => {
    await fill(10 * MEBIBYTE);
    await pass(1_000);
    const { count } = log.spares;
    assert.ok(count >= 8);
    await pass(59_000);
    assert.equal(log.spares.count, count - 1);
    await pass(10_000);
    assert.equal(log.spares.count, 2);
  });

  it('does not write the same state again and again while the log does not grow', async () => {
    await fill(8 * MEBIBYTE);
    await clock.pass(2_000);
    await keeper.exclusively(settled);
    const before = created;
    assert.ok(before > 0);
    await clock.pass(600_000);
    await keeper.exclusively(settled);
    assert.equal(created, before);
  });

  it('postpones a checkpoint while restored sessions are being moved, without reporting a failure', async () => {
    let isMoving = false;
    Object.defineProperty(machine.restores, 'isMoving', { get: () => isMoving });
    const refusal = { code: 'NOT_READY', problem: 'a restore is being applied' };
    Object.defineProperty(machine.restores, 'refusal', { get: () => (isMoving ? refusal : undefined) });
    await fill(8 * MEBIBYTE);
    isMoving = true;
    await clock.pass(2_000);
    assert.equal(await keeper.checkpoint(), false);
    assert.deepEqual([created, fatal], [0, []]);
    isMoving = false;
    await fill(8 * MEBIBYTE);
    await clock.pass(2_000);
    await keeper.exclusively(settled);
    assert.equal(created, 1);
  });

  it('retries a snapshot that did not fit on the disk, without reporting a failure', async () => {
    const create = files.create.bind(files);
    let refused = 0;
    files.create = () => {
      refused += 1;
      return Promise.reject(new StorageError({ code: 'NO_SPACE', file: '1.partial', errno: 'ENOSPC' }));
    };
    await fill(8 * MEBIBYTE);
    await clock.pass(2_000);
    await keeper.exclusively(settled);
    assert.equal(refused, 1);
    files.create = create;
    await fill(8 * MEBIBYTE);
    await clock.pass(2_000);
    await keeper.exclusively(settled);
    assert.deepEqual(
      files.list().map(({ index }) => index),
      [log.lastCheckpoint.index],
    );
  });

  it('postpones a write to a disk engine if it may not fit', async () => {
    Object.defineProperty(engine, 'kind', { value: 'disk' });
    hasSpace = false;
    await fill(8 * MEBIBYTE);
    await clock.pass(600_000);
    await keeper.exclusively(settled);
    assert.equal(created, 0);
    hasSpace = true;
    await clock.pass(2_000);
    await keeper.exclusively(settled);
    assert.equal(created, 1);
  });

  it('trims the log early when it is told to free space', async () => {
    await fill(2 * MEBIBYTE);
    await clock.pass(2_000);
    await keeper.exclusively(settled);
    assert.equal(created, 0);
    keeper.freeSpace();
    keeper.freeSpace();
    await keeper.exclusively(settled);
    assert.equal(created, 1);
  });

  for (const entryBytes of [250_000, 3 * MEBIBYTE]) {
    it(`writes no checkpoint that cannot free space, after entries of ${entryBytes} bytes`, async () => {
      for (let i = 0; i < 10; i += 1) await write(entryBytes);
      await keeper.checkpoint();
      created = 0;
      for (let i = 0; i < 10; i += 1) {
        await write(100);
        keeper.freeSpace();
        await pass(500);
      }
      assert.equal(created, 0);
      await fill(1.5 * MEBIBYTE);
      const sizeBytes = log.sizeBytes();
      assert.ok(keeper.freeSpace());
      await pass(500);
      assert.ok(log.sizeBytes() < sizeBytes);
    });
  }

  it('writes no second checkpoint if it is told to free space during the first', async () => {
    await fill(3 * MEBIBYTE);
    let checkpoints = 0;
    engine.checkpoint = async () => {
      checkpoints += 1;
      keeper.freeSpace();
      return true;
    };
    keeper.freeSpace();
    for (let i = 0; i < 4; i += 1) await pass(500);
    assert.equal(checkpoints, 1);
  });

  it('keeps the log for a backup, up to its limit, and gives it up for space on the disk', async () => {
    const trimmed = async () => {
      await clock.pass(2_000);
      await keeper.exclusively(settled);
      return log.firstIndex() - 1;
    };
    const hold = () => {
      const { appliedIndex } = machine;
      Object.defineProperty(machine, 'heldIndices', { configurable: true, value: [1, appliedIndex] });
      return appliedIndex;
    };
    await fill(8 * MEBIBYTE);
    let held = hold();
    await fill(8 * MEBIBYTE);
    assert.ok((await trimmed()) <= held);
    await fill(40 * MEBIBYTE);
    assert.ok((await trimmed()) > held, 'beyond the limit');
    held = hold();
    await fill(8 * MEBIBYTE);
    assert.ok((await trimmed()) <= held);
    keeper.freeSpace();
    assert.ok((await trimmed()) > held, 'without free space');
  });

  it('notes no checkpoint before the beginning of a log that a snapshot has replaced meanwhile', async () => {
    await fill(8 * MEBIBYTE);
    const write = log.checkpoint.bind(log);
    const noted: number[] = [];
    log.checkpoint = (checkpoint) => {
      noted.push(checkpoint.index);
      return write(checkpoint);
    };
    const commit = machine.snapshotChunks.bind(machine);
    machine.snapshotChunks = async () => {
      const chunks = await commit();
      // A peer's state arrives while ours is being written.
      log.append({ entries: [], snapshot: { ...bootstrap, index: 1_000, term: 2 } }, () => {});
      return chunks;
    };
    await clock.pass(2_000);
    await keeper.exclusively(settled);
    assert.equal(created, 1);
    assert.deepEqual(noted, []);
    assert.equal(log.lastCheckpoint.index, 1_000);
  });

  it('runs jobs one at a time, and continues after a failure', async () => {
    const order: string[] = [];
    const first = keeper.exclusively(async () => {
      await settled();
      order.push('first');
      throw new Error('no');
    });
    const second = keeper.exclusively(async () => {
      order.push('second');
      return 2;
    });
    await assert.rejects(first, /no/);
    assert.equal(await second, 2);
    assert.deepEqual(order, ['first', 'second']);
  });

  it('writes what is applied when it is stopped', async () => {
    await write(100);
    await keeper.stop();
    assert.equal(machine.flushedIndex, machine.appliedIndex);
    assert.equal(clock.pending, 0);
  });
});

// Tier: short
import assert from 'node:assert/strict';
import { Ballast, MemoryDisk, StorageError } from '@holdfast/storage';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { DiskSpace } from '../src/state/disk-space.ts';

const RESERVE_BYTES = 1_000;
const BALLAST_BYTES = 200;

describe('the space on the disk', () => {
  let clock: ManualClock;
  let disk: MemoryDisk;
  let space: DiskSpace;
  /** Taken by others. */
  let othersBytes: number;
  let owedBytes: number;
  let noSpace: StorageError | undefined;
  let polls: string[];

  const CAPACITY_BYTES = 10_000;
  const freeBytes = () => CAPACITY_BYTES - othersBytes - disk.paths().reduce((sum, path) => sum + sizeOf(path), 0);
  const sizeOf = (path: string) => disk.contents(path).length;

  beforeEach(async () => {
    clock = new ManualClock();
    othersBytes = 0;
    owedBytes = 0;
    noSpace = undefined;
    polls = [];
    disk = new MemoryDisk({ freeBytes, isFull: (sizeBytes) => sizeBytes > freeBytes() });
    space = new DiskSpace({
      watched: {
        disk,
        directory: '/data',
        reserveBytes: RESERVE_BYTES,
        ballast: new Ballast(disk, '/data', BALLAST_BYTES),
      },
      clock,
      log: {
        get noSpace() {
          return noSpace;
        },
        async makeSpare() {
          if (freeBytes() >= 150) noSpace = undefined;
          return noSpace === undefined;
        },
      },
      owedBytes: () => owedBytes,
      report: () => {},
      onLow: () => polls.push('frees space'),
      onPoll: () => polls.push(space.diskState),
    });
    space.start();
    await clock.pass(600);
  });
  afterEach(() => space.stop());

  async function stateWith(free: number): Promise<string> {
    othersBytes += freeBytes() - free;
    await clock.pass(600);
    assert.equal(polls.at(-1), space.diskState);
    return space.diskState;
  }

  it('is enough at first, with the ballast aside', () => {
    assert.equal(space.diskState, 'ok');
    assert.equal(freeBytes(), CAPACITY_BYTES - BALLAST_BYTES);
    assert.equal(space.hasSpaceFor(freeBytes()), true);
    assert.equal(space.hasSpaceFor(CAPACITY_BYTES + 1), false);
  });

  it('is low below the reserve, and enough again only well above it', async () => {
    assert.equal(await stateWith(2.5 * RESERVE_BYTES), 'ok');
    assert.ok(!polls.includes('frees space'));
    assert.equal(await stateWith(RESERVE_BYTES), 'ok');
    assert.ok(polls.splice(0).includes('frees space'), 'space is freed before writes are refused');
    assert.equal(await stateWith(RESERVE_BYTES - 1), 'low');
    assert.ok(polls.includes('frees space'));
    assert.equal(await stateWith(RESERVE_BYTES * 1.25 - 1), 'low');
    assert.equal(await stateWith(RESERVE_BYTES * 1.25), 'ok');
  });

  it('accounts for accepted data that is not yet written', async () => {
    owedBytes = 500;
    assert.equal(await stateWith(RESERVE_BYTES + 400), 'low');
  });

  it('gives the ballast to the log when that has no space, and takes it again when there is enough', async () => {
    noSpace = new StorageError({ code: 'NO_SPACE', file: 'spare-1', errno: 'ENOSPC' });
    assert.equal(await stateWith(0), 'low');
    assert.equal(freeBytes(), BALLAST_BYTES);
    assert.equal(await stateWith(RESERVE_BYTES * 1.25 + BALLAST_BYTES), 'ok');
    assert.equal(freeBytes(), RESERVE_BYTES * 1.25);
  });

  it('is exhausted if even releasing the ballast does not help the log', async () => {
    othersBytes += BALLAST_BYTES;
    noSpace = new StorageError({ code: 'NO_SPACE', file: 'spare-1', errno: 'ENOSPC' });
    assert.equal(await stateWith(-BALLAST_BYTES), 'full');
    assert.equal(await stateWith(RESERVE_BYTES * 2), 'ok');
  });
});

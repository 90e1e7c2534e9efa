import assert from 'node:assert/strict';
import { skip } from '../../test-kit/src/skip.ts';
import { temporaryDirectory } from '../../test-kit/src/temporary-directory.ts';
import { Program } from '../src/program.ts';
import { growthOf } from '../src/soak/growth.ts';
import { type Collection, liveMemoryOf, withProbe } from '../src/soak/live-memory.ts';
import type { Sample } from '../src/soak/samples.ts';
import { type PlantedLeaks, problemsOf, trendsOf } from '../src/soak/trends.ts';

const MEBIBYTE = 1_048_576;
const noCounts = { requests: 0, failures: 0, logouts: 0, records: 0, connections: 0, jobs: 0, deletions: 0 };

/** One sample a minute, of a steady node and proxy unless `change` says otherwise. */
function hourOf(change: (minute: number) => Partial<Sample>): Sample[] {
  return Array.from({ length: 60 }, (_, minute) => ({
    atMs: 60_000 * (minute + 1),
    memoryBytes: { n1: 200 * MEBIBYTE, proxy: 80 * MEBIBYTE },
    descriptors: { n1: 50, proxy: 40 },
    logBytes: { n1: 64 * MEBIBYTE },
    stateBytes: { n1: 100 * MEBIBYTE },
    backupBytes: 0,
    p99Ms: { native: 5, proxy: 5 },
    counts: noCounts,
    received: { messages: 0, notifications: 0, events: 0 },
    ...change(minute),
  }));
}

/** @param liveDiskAt in MiB, or undefined while the node leads */
function grown(
  samples: readonly Sample[],
  tombstoneBytes = 0,
  liveDiskAt: (minute: number) => number | undefined = () => 100,
): string[] {
  const collections = Array.from({ length: 60 }, (_, minute) => {
    const size = liveDiskAt(minute);
    return { atMs: 60_000 * (minute + 1), liveDiskBytes: size === undefined ? {} : { n1: size * MEBIBYTE } };
  });
  const unsteady = growthOf(samples, collections, tombstoneBytes).filter(({ isSteady }) => !isSteady);
  return unsteady.map(({ name, metric }) => `${name} ${metric.split(/[ ,]/)[0]}`);
}

describe('the verdict of the soak test', () => {
  it('names the process and the metric that leak', () => {
    const leaking = hourOf((minute) => ({ descriptors: { n1: 50, proxy: 40 + Math.floor(minute / 5) } }));
    assert.deepEqual(grown(leaking), ['proxy descriptors']);
  });

  it('compares the last ten minutes with minutes 20 to 30, and no others', () => {
    const withPeaksIn = (...minutes: number[]): string[] =>
      grown(hourOf((minute) => ({ descriptors: { n1: minutes.includes(minute) ? 56 : 50 } })));
    for (const minutes of [[49], [20, 50], [29, 59]]) assert.deepEqual(withPeaksIn(...minutes), []);
    for (const minutes of [[50], [19, 59], [30, 59]]) assert.deepEqual(withPeaksIn(...minutes), ['n1 descriptors']);
  });

  it('finds the periods by time, if a stall has left a gap in the samples', () => {
    const samples = hourOf((minute) => ({ descriptors: { n1: minute === 50 ? 56 : 50 } }));
    assert.deepEqual(grown(samples.slice(15)), ['n1 descriptors']);
  });

  it('bounds the peak of the disk, with a margin for compactions', () => {
    const withPeak = (size: number): string[] =>
      grown(hourOf((minute) => ({ stateBytes: { n1: (minute === 55 ? size : 100) * MEBIBYTE } })));
    assert.deepEqual([120, 130].map(withPeak), [[], ['n1 peak']]);
  });

  it('excuses only the disk space that tombstones, log and backups take', () => {
    const samples = hourOf((minute) => ({
      stateBytes: { n1: (100 + 4 * minute) * MEBIBYTE },
      logBytes: { n1: minute * 10 * MEBIBYTE },
      backupBytes: minute * 10 * MEBIBYTE,
      counts: { ...noCounts, deletions: (4 * minute * MEBIBYTE) / 64 },
    }));
    assert.deepEqual(grown(samples, 64), []);
    assert.deepEqual(grown(samples, 32), ['n1 peak']);
  });

  it('allows the disk without dead rows to grow by 4 MiB, and fails without a reading', () => {
    const steady = hourOf(() => ({}));
    const endingAt = (size: number | undefined): string[] => grown(steady, 0, (minute) => (minute < 50 ? 100 : size));
    assert.deepEqual([103, 105, undefined].map(endingAt), [[], ['n1 disk'], ['n1 disk']]);
  });

  it('ignores a reading of the disk that met a compaction, and the turns in which a node leads', () => {
    const liveDiskAt = (minute: number) => [100, 150, undefined][minute < 50 ? 0 : minute % 3];
    assert.deepEqual(
      grown(
        hourOf(() => ({})),
        0,
        liveDiskAt,
      ),
      [],
    );
  });
});

describe('the trend of memory in the soak test', () => {
  type Mebibytes = (minute: number) => number;
  const level: Mebibytes = () => 100;
  const perHour =
    (growth: number): Mebibytes =>
    (minute) =>
      100 + (growth * minute) / 60;

  interface Run {
    readonly heap?: Mebibytes;
    readonly native?: Mebibytes;
    readonly resident?: Mebibytes;
    readonly tombstoneBytes?: number;
    readonly planted?: PlantedLeaks;
  }

  /** An hour of one node, with a MiB of deletions, and a new leader every three minutes. */
  function problemsIn({ heap = level, native = level, resident = level, tombstoneBytes = 0, planted }: Run): string[] {
    const deletionsAt = (minute: number): number => (minute * MEBIBYTE) / 60;
    const samples = hourOf((minute) => ({
      memoryBytes: { n1: resident(minute) * MEBIBYTE },
      counts: { ...noCounts, deletions: deletionsAt(minute) },
    }));
    const collections = Array.from({ length: 20 }, (_, turn): Collection => {
      const minute = 3 * turn;
      const n1 = { heapBytes: heap(minute) * MEBIBYTE, bufferBytes: 0, allocatedBytes: native(minute) * MEBIBYTE };
      const leader = `n${(turn % 3) + 1}`;
      return { atMs: minute * 60_000, leader, deletions: deletionsAt(minute), memory: { n1 }, liveDiskBytes: {} };
    });
    return problemsOf(trendsOf(samples, collections, tombstoneBytes), planted);
  }

  it('has a limit for each kind of memory', () => {
    assert.deepEqual(problemsIn({ heap: perHour(1.9), native: perHour(15), resident: perHour(39) }), []);
    assert.deepEqual(problemsIn({ heap: perHour(2.1), native: perHour(17), resident: perHour(41) }), [
      'the heap of n1 grows by 2.1 MiB per hour',
      'the native memory of n1 grows by 17.0 MiB per hour',
      'the resident memory of n1 grows by 41.0 MiB per hour',
    ]);
  });

  it('ignores the first half, in which the caches fill', () => {
    const filling: Mebibytes = (minute) => Math.min(200, 7 * minute);
    assert.deepEqual(problemsIn({ heap: filling, native: filling, resident: filling }), []);
  });

  it('is not moved by a backup in the last minutes, and finds a leak below such peaks', () => {
    const withPeak =
      (from: number, base: Mebibytes): Mebibytes =>
      (minute) =>
        base(minute) + (minute >= from && minute < from + 5 ? 70 : 0);
    assert.deepEqual(problemsIn({ resident: withPeak(55, level) }), []);
    assert.deepEqual(problemsIn({ resident: withPeak(30, perHour(60)) }), [
      'the resident memory of n1 grows by 60.0 MiB per hour',
    ]);
  });

  it('compares only collections under the same leader', () => {
    const byLeader: Mebibytes = (minute) => 40 + 5 * ((minute / 3 + 2) % 3);
    assert.deepEqual(problemsIn({ heap: byLeader }), []);
  });

  it('excuses the memory of tombstones', () => {
    assert.deepEqual(problemsIn({ heap: perHour(4), tombstoneBytes: 3 }), []);
    assert.deepEqual(problemsIn({ heap: perHour(4), tombstoneBytes: 1 }), ['the heap of n1 grows by 3.0 MiB per hour']);
  });

  it('requires a planted leak to be found, and no other', () => {
    const planted: PlantedLeaks = { n1: 'native memory' };
    assert.deepEqual(problemsIn({ native: perHour(50), resident: perHour(50), planted }), []);
    assert.deepEqual(problemsIn({ heap: perHour(5), planted }), [
      'the heap of n1 grows by 5.0 MiB per hour',
      'the leak in the native memory of n1 was not found',
    ]);
  });

  it('does not pass without enough collections', () => {
    assert.deepEqual(
      problemsOf(
        trendsOf(
          hourOf(() => ({})),
          [],
          0,
        ),
      ),
      ['the run is too short to show a trend of memory'],
    );
  });
});

describe('memory after a collection in the soak test', () => {
  it('counts what a worker thread keeps, and not its garbage or the unused part of a reserved block', async function () {
    if (process.platform !== 'linux') skip(this, "requires Linux's /proc");
    await using directory = await temporaryDirectory();
    const worker = `globalThis.kept = Buffer.alloc(16 << 20, 1);
      globalThis.block = new Uint8Array(new ArrayBuffer(64 << 20)).fill(1, 0, 16 << 20);
      globalThis.lost = Buffer.alloc(64 << 20, 1);
      setTimeout(() => { globalThis.lost = null; console.log('ready'); }); setInterval(() => {}, 1000);`;
    const main = `new worker_threads.Worker(${JSON.stringify(worker)}, { eval: true })`;
    await using program = new Program([...withProbe(directory.path), process.execPath, '-e', main]);
    await program.printed(/^ready/m);
    const { bufferBytes, allocatedBytes } = await liveMemoryOf(program.pid ?? 0, directory.path);
    for (const sizeBytes of [bufferBytes, allocatedBytes])
      assert.ok(sizeBytes > 32 * MEBIBYTE && sizeBytes < 64 * MEBIBYTE, `${sizeBytes} bytes`);
  });
});

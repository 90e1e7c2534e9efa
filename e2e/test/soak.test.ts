import assert from 'node:assert/strict';
import { skip } from '../../test-kit/src/skip.ts';
import { temporaryDirectory } from '../../test-kit/src/temporary-directory.ts';
import { Program } from '../src/program.ts';
import { growthOf } from '../src/soak/growth.ts';
import { type Collection, leaking, liveGrowthOf, liveMemoryOf, withProbe } from '../src/soak/live-memory.ts';
import type { Sample } from '../src/soak/samples.ts';
import { slopesOf } from '../src/soak/slopes.ts';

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

function grown(samples: readonly Sample[], tombstoneBytes = 0): string[] {
  const unsteady = growthOf(samples, tombstoneBytes).filter(({ isSteady }) => !isSteady);
  return unsteady.map(({ name, metric }) => `${name} ${metric.split(/[ ,]/)[0]}`);
}

describe('the verdict of the soak test', () => {
  it('names the process and the metric that leak', () => {
    const leaking = hourOf((minute) => ({
      memoryBytes: { n1: (200 + minute) * MEBIBYTE, proxy: 80 * MEBIBYTE },
      descriptors: { n1: 50, proxy: 40 + Math.floor(minute / 5) },
    }));
    assert.deepEqual(grown(leaking), ['n1 memory', 'proxy descriptors']);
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

  it("bounds the proxy's resident memory, with a margin for its young generation", () => {
    const withPeak = (size: number): string[] =>
      grown(hourOf((minute) => ({ memoryBytes: { proxy: (minute === 55 ? size : 80) * MEBIBYTE } })));
    assert.deepEqual([110, 115].map(withPeak), [[], ['proxy memory']]);
  });

  it('excuses only the disk space that tombstones, log and backups take', () => {
    const samples = hourOf((minute) => ({
      stateBytes: { n1: (100 + minute) * MEBIBYTE },
      logBytes: { n1: minute * 10 * MEBIBYTE },
      backupBytes: minute * 10 * MEBIBYTE,
      counts: { ...noCounts, deletions: (minute * MEBIBYTE) / 64 },
    }));
    assert.deepEqual(grown(samples, 64), []);
    assert.deepEqual(grown(samples, 32), ['n1 disk']);
  });
});

describe('the slopes of the soak test', () => {
  it('are in MiB per hour, and ignore the first half', () => {
    const samples = hourOf((minute) => ({
      memoryBytes: { n1: Math.min(200, 10 * minute) * MEBIBYTE, proxy: (80 + minute / 2) * MEBIBYTE },
      stateBytes: { n1: (100 + 3 * minute) * MEBIBYTE },
      counts: { ...noCounts, deletions: (minute * MEBIBYTE) / 64 },
    }));
    const collections = [10, 40, 50].map((minute): Collection => {
      const heapBytes = (minute / 10) * MEBIBYTE;
      const n1 = { heapBytes, bufferBytes: 0, allocatedBytes: minute ** 2 * MEBIBYTE, residentBytes: 0 };
      return { atMs: minute * 60_000, deletions: 0, memory: { n1 } };
    });
    assert.deepEqual(slopesOf(samples, collections, 64).slice(1), [
      ['resident memory', '0.0', '30.0'],
      ['heap after a collection', '6.0', ''],
      ['memory after a collection', '5406.0', ''],
      ['disk without the log', '180.0', ''],
      ['disk without the log and tombstones', '120.0', ''],
      ['write-ahead log', '0.0', ''],
    ]);
  });
});

describe('memory after a collection in the soak test', () => {
  it('is compared between the end of the warm-up and the end of the run', () => {
    const at = (minute: number): Collection => {
      const bufferBytes = minute * MEBIBYTE;
      const n1 = { heapBytes: MEBIBYTE, bufferBytes, allocatedBytes: 3 * bufferBytes, residentBytes: 200 * MEBIBYTE };
      return { atMs: minute * 60_000, deletions: minute * 1_024, memory: { n1 } };
    };
    assert.deepEqual(liveGrowthOf([10, 20, 30, 50].map(at), 20 * 60_000, 1_024).slice(1), [
      ['n1', '1.0 → 1.0', '20.0 → 50.0', '40.0 → 100.0', '200.0 → 200.0', '30.0'],
    ]);
    assert.deepEqual(liveGrowthOf([10, 20].map(at), 20 * 60_000, 1_024), []);
  });

  it('names a process that keeps more than its tombstones explain', () => {
    const at = (minute: number): Collection => {
      const memory = { heapBytes: 0, bufferBytes: 0, allocatedBytes: (100 + minute) * MEBIBYTE, residentBytes: 0 };
      return { atMs: minute * 60_000, deletions: minute * 1_024, memory: { n1: memory, proxy: memory } };
    };
    assert.deepEqual(leaking([10, 20, 50].map(at), 20 * 60_000, 1_024), ['proxy']);
    assert.deepEqual(leaking([10, 20, 50].map(at), 20 * 60_000, 512), ['n1', 'proxy']);
    assert.deepEqual(leaking([10, 20, 30].map(at), 20 * 60_000, 0), []);
  });

  it('names a process whose heap is not level, however much native memory it has', () => {
    const at = (minute: number): Collection => {
      const level = { heapBytes: 20 * MEBIBYTE, bufferBytes: 0, allocatedBytes: 200 * MEBIBYTE, residentBytes: 0 };
      const growing = { ...level, heapBytes: (20 + minute / 20) * MEBIBYTE };
      return { atMs: minute * 60_000, deletions: 0, memory: { n1: level, n2: growing } };
    };
    assert.deepEqual(leaking([20, 50].map(at), 20 * 60_000, 0), ['n2']);
  });

  it('counts what a worker thread keeps, and not its garbage or the unused part of a reserved block', async function () {
    this.timeout(60_000);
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

/** Compares the disk and descriptors at the end of a soak test with its middle, and chooses what to plot. */
import type { Collection } from './live-memory.ts';
import type { Chart } from './plot.ts';
import type { Sample } from './samples.ts';

const MEBIBYTE = 1_048_576;
const DESCRIPTORS_GROWTH_MAX = 1.1;
/** Not a share, because the ballast file and the full history would make up most of its base. */
const LIVE_DISK_GROWTH_MAX_MIB = 4;
/** The peak includes dead rows, and a compaction briefly keeps two copies of what it merges. */
const DISK_PEAK_GROWTH_MAX = 1.25;
const DISK = 'disk without tombstones, log and backups, MiB';
const LIVE_DISK = 'disk without dead rows, tombstones, log and backups, MiB';

/** As fractions of the run. In an hour, these are the minutes 20 to 30, and the last ten. */
export const periods = { middle: [1 / 3, 1 / 2], end: [5 / 6, 1] } as const;

type Reading = (sample: Sample) => Readonly<Record<string, number>>;

export interface Growth {
  readonly metric: string;
  readonly name: string;
  /** The peak of each period. For the disk without dead rows, it is the low. */
  readonly middle: number;
  readonly end: number;
  readonly isSteady: boolean;
}

export function samplesIn(samples: readonly Sample[], [from, to]: readonly [number, number]): Sample[] {
  const durationMs = samples.at(-1)?.atMs ?? 0;
  return samples.filter(
    ({ atMs }, index) => atMs > from * durationMs && (samples[index - 1]?.atMs ?? 0) < to * durationMs,
  );
}

function inMebibytes(bytes: Readonly<Record<string, number>>, less = 0): Record<string, number> {
  return Object.fromEntries(Object.entries(bytes).map(([name, value]) => [name, (value - less) / MEBIBYTE]));
}

/** The metrics that must not grow. @param tombstoneBytes what each deletion adds to a node's disk */
function steadyMetrics(tombstoneBytes: number): Record<string, Reading> {
  return {
    descriptors: ({ descriptors }) => descriptors,
    [DISK]: ({ stateBytes, counts }) => inMebibytes(stateBytes, counts.deletions * tombstoneBytes),
  };
}

function linesOf<T>(
  samples: readonly Sample[],
  read: (sample: Sample) => Readonly<Record<string, T>>,
): Record<string, T[]> {
  const readings = samples.map(read);
  const names = Object.keys(readings[0] ?? {});
  return Object.fromEntries(names.map((name) => [name, readings.map((reading) => reading[name] as T)]));
}

export function growthOf(
  samples: readonly Sample[],
  collections: readonly Pick<Collection, 'atMs' | 'liveDiskBytes'>[],
  tombstoneBytes: number,
): Growth[] {
  const peaks = Object.entries(steadyMetrics(tombstoneBytes)).flatMap(([metric, read]) => {
    const atEnd = linesOf(samplesIn(samples, periods.end), read);
    return Object.entries(linesOf(samplesIn(samples, periods.middle), read)).map(([name, values]) => {
      const [middle, end] = [Math.max(...values), Math.max(...(atEnd[name] ?? [Number.NaN]))];
      const [title, factor] =
        metric === DISK ? [`peak of the ${DISK}`, DISK_PEAK_GROWTH_MAX] : [metric, DESCRIPTORS_GROWTH_MAX];
      return { metric: title, name, middle, end, isSteady: end <= factor * middle };
    });
  });
  const durationMs = samples.at(-1)?.atMs ?? 0;
  // The low leaves out the readings that met a checkpoint, a compaction or a backup. Without a reading, it is NaN.
  const lowOf = (name: string, [from, to]: readonly [number, number]): number => {
    const inPeriod = collections.filter(({ atMs }) => atMs > from * durationMs && atMs <= to * durationMs);
    const readings = inPeriod.flatMap(({ liveDiskBytes }) => liveDiskBytes[name] ?? []);
    return readings.length === 0 ? Number.NaN : Math.min(...readings) / MEBIBYTE;
  };
  const lows = Object.keys(samples[0]?.stateBytes ?? {}).map((name) => {
    const [middle, end] = [lowOf(name, periods.middle), lowOf(name, periods.end)];
    return { metric: LIVE_DISK, name, middle, end, isSteady: end <= middle + LIVE_DISK_GROWTH_MAX_MIB };
  });
  return [...peaks, ...lows];
}

export function chartsOf(samples: readonly Sample[], tombstoneBytes: number): Chart[] {
  const metrics: Record<string, (sample: Sample) => Readonly<Record<string, number | null>>> = {
    'p99 latency, ms': ({ p99Ms }) => p99Ms,
    'resident memory, MiB': ({ memoryBytes }) => inMebibytes(memoryBytes),
    ...steadyMetrics(tombstoneBytes),
    'tombstones on disk, MiB': ({ counts }) => inMebibytes({ 'each node': counts.deletions * tombstoneBytes }),
    'write-ahead log, MiB': ({ logBytes }) => inMebibytes(logBytes),
    'backups, MiB': ({ backupBytes }) => inMebibytes({ 'all chains': backupBytes }),
    'logouts and jobs, thousands': ({ counts }) => ({ logouts: counts.logouts / 1_000, jobs: counts.jobs / 1_000 }),
  };
  return Object.entries(metrics).map(([title, read]) => ({ title, lines: linesOf(samples, read) }));
}

/** Compares the disk and descriptors at the end of a soak test with its middle, and chooses what to plot. */
import type { Chart } from './plot.ts';
import type { Sample } from './samples.ts';

const MEBIBYTE = 1_048_576;
const GROWTH_MAX = 1.1;
/** A compaction briefly keeps two copies of what it merges, and the samples catch more or less of that. */
const DISK_PEAK_GROWTH_MAX = 1.25;
const DISK = 'disk without tombstones, log and backups, MiB';

/** As fractions of the run. In an hour, these are the minutes 20 to 30, and the last ten. */
export const periods = { middle: [1 / 3, 1 / 2], end: [5 / 6, 1] } as const;

type Reading = (sample: Sample) => Readonly<Record<string, number>>;

export interface Growth {
  readonly metric: string;
  readonly name: string;
  /** The peak of each period. The disk also has a row for its low, which is its compacted size. */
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

export function growthOf(samples: readonly Sample[], tombstoneBytes: number): Growth[] {
  return Object.entries(steadyMetrics(tombstoneBytes)).flatMap(([metric, read]) => {
    const atEnd = linesOf(samplesIn(samples, periods.end), read);
    return Object.entries(linesOf(samplesIn(samples, periods.middle), read)).flatMap(([name, values]) => {
      const compare = (title: string, levelOf: typeof Math.max, factor: number): Growth => {
        const [middle, end] = [levelOf(...values), levelOf(...(atEnd[name] ?? [Number.NaN]))];
        return { metric: title, name, middle, end, isSteady: end <= factor * middle };
      };
      if (metric === DISK)
        return [compare(DISK, Math.min, GROWTH_MAX), compare(`peak of the ${DISK}`, Math.max, DISK_PEAK_GROWTH_MAX)];
      return compare(metric, Math.max, GROWTH_MAX);
    });
  });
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

/**
 * Judges memory by its trend in the second half of a soak test. Resident memory swings by a third with backups and
 * changes of leader, so any two readings can differ by more than a leak would add.
 */
import type { Collection, LiveMemory, MemoryKind } from './live-memory.ts';
import type { Sample } from './samples.ts';

const MEBIBYTE = 1_048_576;
const HOUR_MS = 3_600_000;

/** In MiB per hour. The limits differ because the readings do: the heap is exact, and resident memory is the noisiest. */
const GROWTH_LIMITS: Record<MemoryKind, number> = { heap: 2, 'native memory': 16, 'resident memory': 40 };

export interface Trend {
  readonly kind: MemoryKind;
  /** A node's name, or `proxy`. */
  readonly name: string;
  /** NaN if the run was too short. */
  readonly mebibytesPerHour: number;
}

interface Reading {
  readonly atMs: number;
  readonly bytes: number;
  /** Only readings with the same leader are compared, because a node holds more while it leads. */
  readonly leader?: string;
}

/** The Theil-Sen estimator: the median of the slopes between all pairs of readings, which a few outliers do not move. */
function slopeOf(readings: readonly Reading[]): number {
  const slopes = readings.flatMap((later, index) =>
    readings
      .slice(0, index)
      .filter(({ leader }) => leader === later.leader)
      .map((earlier) => (later.bytes - earlier.bytes) / (later.atMs - earlier.atMs)),
  );
  slopes.sort((a, b) => a - b);
  return (slopes[slopes.length >> 1] ?? Number.NaN) * (HOUR_MS / MEBIBYTE);
}

/** @param tombstoneBytes what each deletion may add to a node's memory */
export function trendsOf(
  samples: readonly Sample[],
  collections: readonly Collection[],
  tombstoneBytes: number,
): Trend[] {
  const isJudged = ({ atMs }: { readonly atMs: number }): boolean => atMs >= (samples.at(-1)?.atMs ?? 0) / 2;
  return Object.keys(samples[0]?.memoryBytes ?? {}).flatMap((name) => {
    const excusedBytes = (deletions: number): number => (name === 'proxy' ? 0 : deletions * tombstoneBytes);
    const collected = (field: keyof LiveMemory): Reading[] =>
      collections.map(({ atMs, leader, deletions, memory }) => ({
        atMs,
        leader,
        bytes: (memory[name]?.[field] ?? Number.NaN) - excusedBytes(deletions),
      }));
    const resident = samples.map(({ atMs, counts, memoryBytes }) => ({
      atMs,
      bytes: (memoryBytes[name] ?? Number.NaN) - excusedBytes(counts.deletions),
    }));
    const trend = (kind: MemoryKind, readings: readonly Reading[]): Trend => ({
      kind,
      name,
      mebibytesPerHour: slopeOf(readings.filter(isJudged)),
    });
    return [
      trend('heap', collected('heapBytes')),
      trend('native memory', collected('allocatedBytes')),
      trend('resident memory', resident),
    ];
  });
}

/** Where a leak was planted, by the name of its node. */
export type PlantedLeaks = Readonly<Record<string, MemoryKind>>;

/** @returns each trend above its limit, and each planted leak that stays below it */
export function problemsOf(trends: readonly Trend[], planted: PlantedLeaks = {}): string[] {
  if (trends.some(({ mebibytesPerHour }) => Number.isNaN(mebibytesPerHour)))
    return ['the run is too short to show a trend of memory'];
  return trends.flatMap(({ kind, name, mebibytesPerHour }) => {
    const isLeaking = mebibytesPerHour > GROWTH_LIMITS[kind];
    if (planted[name] === kind) return isLeaking ? [] : [`the leak in the ${kind} of ${name} was not found`];
    // Every leak adds to resident memory.
    const isExplained = name in planted && kind === 'resident memory';
    return isLeaking && !isExplained
      ? [`the ${kind} of ${name} grows by ${mebibytesPerHour.toFixed(1)} MiB per hour`]
      : [];
  });
}

/** @returns a table with its heading, and a column for each process */
export function tableOf(trends: readonly Trend[]): string[][] {
  const rows = Object.entries(GROWTH_LIMITS).map(([title, limit]) => [
    title,
    ...trends.filter(({ kind }) => kind === title).map(({ mebibytesPerHour }) => mebibytesPerHour.toFixed(1)),
    `${limit}`,
  ]);
  return [['MiB per hour in the second half', ...new Set(trends.map(({ name }) => name)), 'limit'], ...rows];
}

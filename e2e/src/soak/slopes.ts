/** How fast memory and disk grow in the second half of a soak test. The verdict does not depend on these figures. */
import type { Collection } from './live-memory.ts';
import type { Sample } from './samples.ts';

const MEBIBYTE = 1_048_576;
const HOUR_MS = 3_600_000;

/** @returns the slope of the least-squares line, in MiB per hour; NaN with fewer than two points */
function slopeOf<Point extends { readonly atMs: number }>(
  points: readonly Point[],
  bytesOf: (point: Point) => number | undefined,
): number {
  const meanMs = points.reduce((sum, { atMs }) => sum + atMs, 0) / points.length;
  let [covariance, variance] = [0, 0];
  for (const point of points) {
    covariance += (point.atMs - meanMs) * (bytesOf(point) ?? Number.NaN);
    variance += (point.atMs - meanMs) ** 2;
  }
  return (covariance / variance) * (HOUR_MS / MEBIBYTE);
}

/**
 * @param tombstoneBytes what each deletion adds to a node's disk
 * @returns a table with its heading, and a column for each process
 */
export function slopesOf(
  allSamples: readonly Sample[],
  allCollections: readonly Collection[],
  tombstoneBytes: number,
): string[][] {
  const halfMs = (allSamples.at(-1)?.atMs ?? 0) / 2;
  const samples = allSamples.filter(({ atMs }) => atMs >= halfMs);
  const collections = allCollections.filter(({ atMs }) => atMs >= halfMs);
  const names = Object.keys(samples[0]?.memoryBytes ?? {});
  const tombstones = slopeOf(samples, ({ counts }) => counts.deletions * tombstoneBytes);
  const state = (name: string): number => slopeOf(samples, ({ stateBytes }) => stateBytes[name]);
  const figures: Record<string, (name: string) => number> = {
    'resident memory': (name) => slopeOf(samples, ({ memoryBytes }) => memoryBytes[name]),
    'heap after a collection': (name) => slopeOf(collections, ({ memory }) => memory[name]?.heapBytes),
    'memory after a collection': (name) =>
      slopeOf(collections, ({ memory }) => memory[name] && memory[name].heapBytes + memory[name].allocatedBytes),
    'disk without the log': state,
    'disk without the log and tombstones': (name) => state(name) - tombstones,
    'write-ahead log': (name) => slopeOf(samples, ({ logBytes }) => logBytes[name]),
  };
  const cellOf = (slope: number): string => (Number.isNaN(slope) ? '' : (Math.round(10 * slope) / 10).toFixed(1));
  return [
    ['MiB per hour in the second half', ...names],
    ...Object.entries(figures).map(([title, slope]) => [title, ...names.map((name) => cellOf(slope(name)))]),
  ];
}

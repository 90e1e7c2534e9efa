import type { Entries } from './entries.ts';

/** The most entries to sort at once, which takes a few milliseconds. */
export const SORT_LENGTH_MAX = 8_192;
/** For keys that share a prefix of this many bytes, `sortByKey` stops recursing and compares whole keys. */
const DEPTH_MAX = 128;

/** Sorts by four key bytes at a time, packed into numbers, because a typed array sorts fastest without a comparator. */
export function sortByKey(entries: Entries, addresses: Uint32Array, depth = 0): void {
  if (addresses.length < 4 || depth >= DEPTH_MAX) {
    addresses.sort((left, right) => entries.compareKey(left, entries.keyOf(right)));
    return;
  }
  const unsorted = addresses.slice();
  const ranks = new Float64Array(addresses.length);
  for (let i = 0; i < ranks.length; i += 1)
    ranks[i] = entries.keyWordOf(addresses[i] as number, depth) * SORT_LENGTH_MAX + i;
  ranks.sort();
  const wordAt = (i: number) => Math.floor((ranks[i] as number) / SORT_LENGTH_MAX);
  for (let i = 0, first = 0; i < ranks.length; i += 1) {
    addresses[i] = unsorted[(ranks[i] as number) - wordAt(i) * SORT_LENGTH_MAX] as number;
    if (i + 1 < ranks.length && wordAt(i + 1) === wordAt(first)) continue;
    if (i > first) sortByKey(entries, addresses.subarray(first, i + 1), depth + 4);
    first = i + 1;
  }
}

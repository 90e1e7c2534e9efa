import type { Entries } from './entries.ts';

/** So many are put in order at a time, which takes a few milliseconds. */
const runLength = 16_384;
/** Keys that are alike for longer stay as they are: their order saves time, and nothing rests on it. */
const depthMax = 48;

/** The places, but those that are 0, in runs that are ordered by their keys. Each run is made when it is asked for. */
export function* inKeyOrder(entries: Entries, places: Uint32Array): Generator<Uint32Array> {
  for (let from = 0; from < places.length; from += runLength) {
    const run = places.subarray(from, from + runLength).filter((place) => place !== 0);
    sortFrom(0, entries, run);
    yield run;
  }
}

/** By four bytes at a time, as numbers: those are sorted without a call for each comparison. */
function sortFrom(depth: number, entries: Entries, places: Uint32Array): void {
  if (places.length < 2 || depth >= depthMax) return;
  const unsorted = places.slice();
  const ranks = new Float64Array(places.length);
  for (let i = 0; i < ranks.length; i += 1) ranks[i] = entries.keyWordOf(places[i] as number, depth) * runLength + i;
  ranks.sort();
  const wordAt = (i: number) => Math.floor((ranks[i] as number) / runLength);
  for (let i = 0, first = 0; i < ranks.length; i += 1) {
    places[i] = unsorted[(ranks[i] as number) - wordAt(i) * runLength] as number;
    if (i + 1 < ranks.length && wordAt(i + 1) === wordAt(first)) continue;
    if (i > first) sortFrom(depth + 4, entries, places.subarray(first, i + 1));
    first = i + 1;
  }
}

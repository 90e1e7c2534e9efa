/** Evicts the oldest items in constant memory. One scan finds a cutoff age, and a second removes the older items. */

/** Each bucket of the age histogram is this much wider than the previous one. */
const GROWTH = 1.1;
const STEP_MS = 100;

/** The items that may be evicted. An item's weight is its size when enforcing a byte limit, or 1 for a count limit. */
export interface EvictionCandidates<Item> {
  /** The first scan: calls `add` for every candidate. */
  visit(add: (ageMs: number, weight: number) => void): Promise<unknown>;
  /** The second scan: pages of the candidates that have at least this age. */
  olderThan(ageMs: number): AsyncIterable<readonly Item[]>;
  ageOf(item: Item): number;
  weightOf(item: Item): number;
  /** @returns how many were removed */
  remove(items: readonly Item[]): Promise<number>;
}

/**
 * Evicts items, oldest first. Ages that differ by less than 10% may count as equal.
 * @param excessOf returns the weight to evict, given the total weight of all candidates
 * @returns the number of items removed
 */
export async function evictOldest<Item>(
  candidates: EvictionCandidates<Item>,
  excessOf: (totalWeight: number) => number,
): Promise<number> {
  const buckets: number[] = [];
  let totalWeight = 0;
  await candidates.visit((ageMs, weight) => {
    const step = Math.floor(Math.log(1 + Math.max(0, ageMs) / STEP_MS) / Math.log(GROWTH));
    buckets[step] = (buckets[step] ?? 0) + weight;
    totalWeight += weight;
  });
  // Find the cutoff bucket, `step`. Older buckets are evicted entirely, and the remaining `excess` comes from this one.
  let excess = Math.min(totalWeight, excessOf(totalWeight));
  if (excess <= 0) return 0;
  let step = buckets.length - 1;
  for (; step > 0 && excess > (buckets[step] ?? 0); step -= 1) excess -= buckets[step] ?? 0;
  const isEvicted = (item: Item): boolean => {
    if (candidates.ageOf(item) >= startOf(step + 1)) return true;
    if (excess <= 0) return false;
    excess -= candidates.weightOf(item);
    return true;
  };
  let removed = 0;
  for await (const items of candidates.olderThan(startOf(step)))
    removed += await candidates.remove(items.filter(isEvicted));
  return removed;
}

function startOf(step: number): number {
  return STEP_MS * (GROWTH ** step - 1);
}

/**
 * Binary search for the lowest integer in [low, high) that satisfies `isWanted`; returns `high` if none does. If
 * `isWanted(n)` is true, it must be true for all higher integers.
 */
export function firstWhere(low: number, high: number, isWanted: (at: number) => boolean): number {
  let from = low;
  let to = high;
  while (from < to) {
    const middle = (from + to) >>> 1;
    if (isWanted(middle)) to = middle;
    else from = middle + 1;
  }
  return from;
}

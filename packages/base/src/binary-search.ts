/** The lowest integer in [low, high) that is wanted, or `high` if none is. Once true, `isWanted` must stay true. */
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

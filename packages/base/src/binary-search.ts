/** The first number from `low` that satisfies a monotonic condition, or `high` if none below it does. */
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

/** Reads and pops consecutive members of lists and sorted sets. */
import { limitRange, type RankRange } from './arguments.ts';
import type { Item, WorkLimit } from './work-limit.ts';

interface Sequence<T> {
  readonly size: number;
  range(from: number, to: number, isReverse?: boolean): Iterable<T>;
  removeRange(from: number, to: number): number;
}

export function readRange<T extends Item>(
  work: WorkLimit,
  sequence: Sequence<T>,
  { from, to }: RankRange,
  isReverse = false,
): T[] {
  return work.collect(to - from, () => sequence.range(from, to, isReverse));
}

export function popRange<T extends Item>(work: WorkLimit, sequence: Sequence<T>, count: number, isLast: boolean): T[] {
  const range = limitRange({ from: 0, to: sequence.size }, 0, count, isLast);
  const items = readRange(work, sequence, range, isLast);
  sequence.removeRange(range.from, range.to);
  return items;
}

import type { ListFilter } from '@holdfast/protocol';

const timeNames = [
  'createdBefore',
  'createdAfter',
  'accessedBefore',
  'accessedAfter',
  'expiresBefore',
  'expiresAfter',
] as const;

export function hasTimes(filter: ListFilter): boolean {
  return timeNames.some((name) => filter[name] !== undefined);
}

/**
 * Converts a filter's wall clock times to the clock that timestamps Raft entries. Negative times are left for
 * validation to reject.
 */
export function inLogTime<F extends ListFilter>(filter: F, wallOffsetMs: number): F {
  const times = timeNames.flatMap((name) => {
    const timeMs = filter[name];
    return timeMs === undefined || timeMs < 0 ? [] : [[name, Math.max(0, timeMs - wallOffsetMs)]];
  });
  return { ...filter, ...Object.fromEntries(times) };
}

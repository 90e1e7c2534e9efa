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

/** Converts the wall clock times that a user gave to log time. A time before 1970 stays invalid. */
export function inLogTime<F extends ListFilter>(filter: F, wallOffsetMs: number): F {
  const times = timeNames.flatMap((name) => {
    const timeMs = filter[name];
    return timeMs === undefined || timeMs < 0 ? [] : [[name, Math.max(0, timeMs - wallOffsetMs)]];
  });
  return { ...filter, ...Object.fromEntries(times) };
}

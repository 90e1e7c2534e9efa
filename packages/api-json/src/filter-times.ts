/** The times in a filter, from how people write them to the clock of the cluster. */
import { invalid, type ListFilter } from '@holdfast/protocol';
import { parseDurationMs, parseTimeMs } from './parse-units.ts';

const timeNames = [
  'createdBefore',
  'createdAfter',
  'accessedBefore',
  'accessedAfter',
  'expiresBefore',
  'expiresAfter',
] as const;
export type TimeName = (typeof timeNames)[number];

/** Milliseconds since 1970 by the wall clock, or a duration before now. */
export type FilterTime = number | { readonly agoMs: number };
export type FilterTimes = { readonly [Name in TimeName]?: FilterTime };

/**
 * Parses the value of a condition. Only `createdAfter` and `accessedAfter` take a duration: in the other direction,
 * somebody who means six months by `6m` would delete nearly everything.
 * @param what the name to use in errors, such as `--created-before`
 * @throws {RequestError} VALIDATION
 */
export function parseFilterTime(text: string, name: TimeName, what: string): FilterTime {
  if (/^[\d.]+(us|ms|[smhd])/.test(text)) {
    if (name === 'createdAfter' || name === 'accessedAfter') return { agoMs: parseDurationMs(text, what) };
    throw invalid(`${what} takes a point in time, not a duration`, 'write it as 2026-11-23T06:20:00Z');
  }
  return parseTimeMs(text, what);
}

export function hasTimes(filter: FilterTimes): boolean {
  return timeNames.some((name) => filter[name] !== undefined);
}

/**
 * Converts a filter's times to the clock that timestamps Raft entries. Negative times are left for validation to
 * reject, and 0 remains the beginning of time.
 * @param nowMs returns the current time by that clock
 */
export function inLogTime<F extends FilterTimes>(
  filter: F,
  wallOffsetMs: number,
  nowMs: () => number,
): Omit<F, TimeName> & Pick<ListFilter, TimeName> {
  const convert = (time: FilterTime): number => {
    if (typeof time !== 'number') return Math.max(0, Math.floor(nowMs() - time.agoMs));
    return time <= 0 ? time : Math.max(0, time - wallOffsetMs);
  };
  const times = timeNames.flatMap((name) => (filter[name] === undefined ? [] : [[name, convert(filter[name])]]));
  return { ...filter, ...Object.fromEntries(times) };
}

/** Recognizes the numbers that must not be taken as milliseconds since 1970, because they would match everything or nothing. */
import { invalid, type RequestError } from '../../errors.ts';

/** The years 2000 and 2286. */
const PLAUSIBLE_MS_MIN = 946_684_800_000;
const PLAUSIBLE_MS_MAX = 1e13;
const DAY_MS = 86_400_000;
const QUARTER_HOUR_MS = 900_000;
/** No date of 14 digits is larger, even if it begins with the day. */
const COMPACT_DATE_MAX = 3.2e13;
const DATE_MS_MAX = 8.64e15;
/** A year, and optionally the month, day, hour, minute and second, as from `date +%Y%m%d%H%M%S`. */
const compactDate = /^20\d\d((0[1-9]|1[0-2])([0-3]\d([0-2]\d([0-5]\d){0,2})?)?)?$/;
const microseconds = /^[1-3]\d{15}$/;

/**
 * Checks a number that somebody has written as a time by the wall clock.
 * @throws {RequestError} VALIDATION unless it is a plausible time, or stands for "always"
 */
export function checkWrittenTime(digits: string, what: string): void {
  const timeMs = Number(digits);
  // A leading zero belongs to a day or a month.
  const isPlausible = timeMs >= PLAUSIBLE_MS_MIN && timeMs < PLAUSIBLE_MS_MAX && !digits.startsWith('0');
  if (!isPlausible && !isAlways(timeMs)) throw mistakenTime(digits, what);
}

/**
 * Checks a time by the cluster's clock. That clock can be far from the wall clock, so only known mistakes are refused.
 * @throws {RequestError} VALIDATION
 */
export function checkClusterTime(timeMs: number, what: string): void {
  const digits = `${timeMs}`;
  if (timeMs >= 1e9 && timeMs < 1e10)
    throw invalid(`${what} is ${timeMs}, which looks like seconds`, 'use milliseconds since 1970');
  if ((compactDate.test(digits) || microseconds.test(digits)) && !isAlways(timeMs))
    throw mistakenTime(digits, what, 'use milliseconds since 1970, as from Date.parse()');
}

export function mistakenTime(
  digits: string,
  what: string,
  hint = 'write it as 2026-11-23T06:20:00Z, or as 0 for the beginning of time',
): RequestError {
  const date = new Date(Math.min(Number(digits), DATE_MS_MAX)).toISOString();
  return invalid(`${what} ${digits} counts as milliseconds since 1970, which is ${date}`, hint);
}

/** Scripts write "always" as 0 or 1, as the turn of a year, or as a huge number that is round or all nines. */
function isAlways(timeMs: number): boolean {
  if (timeMs <= 1) return true;
  if ([0, 1, 1_000, DAY_MS].some((gapMs) => new Date(timeMs + gapMs).toJSON()?.endsWith('-01-01T00:00:00.000Z')))
    return true;
  if (timeMs > COMPACT_DATE_MAX && [0, 1, 1_000].some((gapMs) => isLocalTurnOfYear(timeMs + gapMs))) return true;
  const isPowerOfTwo = [0, 1].some((gap) => 2 ** Math.round(Math.log2(timeMs)) === timeMs + gap);
  return timeMs >= PLAUSIBLE_MS_MAX && (isPowerOfTwo || /^9999|^\d{1,3}0+$/.test(`${timeMs}`));
}

/** Whether 31 December or 1 January may begin at this time in some zone, as in `new Date(9999, 11, 31)`. */
function isLocalTurnOfYear(timeMs: number): boolean {
  return timeMs % QUARTER_HOUR_MS === 0 && /-(12-3[01]|01-01)T/.test(new Date(timeMs).toJSON() ?? '');
}

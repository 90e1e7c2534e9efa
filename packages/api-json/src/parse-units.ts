/** Parses the durations, sizes and times in options and query parameters. */
import { durationUnits } from '@holdfast/base';
import { checkWrittenTime, excerpt, invalid } from '@holdfast/protocol';

const durationPart = /(\d{1,15}(?:\.\d{1,6})?)(us|ms|s|m|h|d)/g;
const isoTime =
  /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:[.,]\d{1,9})?)?)(?: ?(?:Z|UTC|([+-]\d\d)(?::?(\d\d))?))?)?$/;
const unitsMs: Readonly<Record<string, number>> = { us: 0.001, ...durationUnits };

/**
 * Parses a duration to milliseconds: numbers with units, such as `1.5h` or `1h30m`, or `0`. Signs are not allowed.
 * @param what the name to use in errors, such as `--ttl`
 * @throws {RequestError} VALIDATION
 */
export function parseDurationMs(text: string, what = 'the duration'): number {
  if (text === '0') return 0;
  const parts = [...text.matchAll(durationPart)];
  const durationMs = rounded(
    parts.reduce((sum, [, number, unit = '']) => sum + Number(number) * (unitsMs[unit] ?? 0), 0),
  );
  if (text !== '' && text.replace(durationPart, '') === '' && durationMs !== undefined) return durationMs;
  throw invalid(
    `${what} ${excerpt(text)} is not a duration`,
    'write a number and a unit, such as 500ms, 30s, 15m, 12h or 7d',
  );
}

/**
 * Parses a size to bytes: a number with an optional suffix k, M, G or T. Suffixes are case-insensitive powers of 1,024,
 * and forms such as MB, Mi and MiB all mean M.
 * @param what the name to use in errors, such as `--log-keep-size`
 * @throws {RequestError} VALIDATION
 */
export function parseSizeBytes(text: string, what = 'the size'): number {
  const [, number, unit = 'b'] = /^(\d{1,15}(?:\.\d{1,6})?)(?:([kmgt])i?)?b?$/.exec(text.toLowerCase()) ?? [];
  const sizeBytes = rounded(Number(number) * 1_024 ** 'bkmgt'.indexOf(unit));
  if (sizeBytes !== undefined) return sizeBytes;
  throw invalid(
    `${what} ${excerpt(text)} is not a size`,
    'write a number of bytes with an optional suffix, such as 10k, 512MB or 2Gi',
  );
}

/** Rounds to a safe integer, or returns undefined. A positive value gives at least 1, since 0 disables many settings. */
function rounded(value: number): number | undefined {
  const whole = value > 0 ? Math.max(1, Math.round(value)) : value;
  return Number.isSafeInteger(whole) ? whole : undefined;
}

/**
 * Parses a point in time: ISO-8601 (UTC if it has no zone), also as `date` and PostgreSQL print it, or milliseconds since 1970.
 * @param what the name to use in errors, such as `--created-before`
 * @throws {RequestError} VALIDATION, also for a number that is no plausible time
 */
export function parseTimeMs(text: string, what: string): number {
  if (/^\d{1,15}$/.test(text)) {
    checkWrittenTime(text, what);
    return Number(text);
  }
  const [, day, clock = '00:00', hours = '+00', minutes = '00'] = isoTime.exec(text) ?? [];
  const isValid = day !== undefined && isCalendarDay(day);
  const timeMs = isValid ? Date.parse(`${day}T${clock.replace(',', '.')}${hours}:${minutes}`) : Number.NaN;
  if (Number.isSafeInteger(timeMs) && timeMs >= 0) return timeMs;
  throw invalid(`${what} ${text} is not a time`, 'write it as 2026-11-23T06:20:00Z, or as milliseconds since 1970');
}

/** Rejects days such as 31 February, which `Date.parse` would read as 3 March. */
function isCalendarDay(day: string): boolean {
  return new Date(day).getUTCDate() === Number(day.slice(8));
}

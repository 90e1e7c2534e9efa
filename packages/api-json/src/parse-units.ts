/** Parses the durations, sizes and times in options and query parameters. */
import { durationUnits, sizeUnits } from '@holdfast/base';
import { excerpt, RequestError } from '@holdfast/protocol';

/**
 * A duration in ms. A number needs its unit; `0` alone is allowed, fractions (`1.5h`) too, signs are not.
 * @param what names it in the error: `--ttl`
 * @throws {RequestError} VALIDATION
 */
export function parseDurationMs(text: string, what = 'the duration'): number {
  if (text === '0') return 0;
  const match = /^(\d{1,15}(?:\.\d{1,6})?)(ms|s|m|h|d)$/.exec(text);
  const unit = match?.[2] as keyof typeof durationUnits | undefined;
  const durationMs = unit === undefined ? Number.NaN : Math.round(Number(match?.[1]) * durationUnits[unit]);
  if (Number.isSafeInteger(durationMs)) return durationMs;
  throw new RequestError({
    code: 'VALIDATION',
    problem: `${what} ${excerpt(text)} is not a duration`,
    hint: 'write a number and a unit, such as 500ms, 30s, 15m, 12h or 7d',
  });
}

/**
 * A size in bytes: a number alone or with k (1,024), M or G; upper and lower case mean the same.
 * @param what names it in the error: `--log-keep-size`
 * @throws {RequestError} VALIDATION
 */
export function parseSizeBytes(text: string, what = 'the size'): number {
  const match = /^(\d{1,15}(?:\.\d{1,6})?)([kKmMgG]?)$/.exec(text);
  const letter = match?.[2]?.toUpperCase() ?? '';
  const unit = (letter === 'K' ? 'k' : letter) as keyof typeof sizeUnits;
  const sizeBytes = match === null ? Number.NaN : Math.round(Number(match[1]) * sizeUnits[unit]);
  if (Number.isSafeInteger(sizeBytes)) return sizeBytes;
  throw new RequestError({
    code: 'VALIDATION',
    problem: `${what} ${excerpt(text)} is not a size`,
    hint: 'write a number of bytes with an optional suffix k, M or G, such as 10k or 4M',
  });
}

/**
 * A point in time: ISO-8601 (UTC when it names no zone), or milliseconds since 1970.
 * @param what names it in the error: `--created-before`
 * @throws {RequestError} VALIDATION
 */
export function parseTimeMs(text: string, what: string): number {
  if (/^\d{1,15}$/.test(text)) return Number(text);
  const iso = /^\d{4}-\d\d-\d\d([T ]\d\d:\d\d(:\d\d(\.\d{1,9})?)?(Z|[+-]\d\d:\d\d)?)?$/.exec(text);
  const zoned = iso !== null && iso[1] !== undefined && iso[4] === undefined ? `${text}Z` : text;
  const timeMs = iso === null ? Number.NaN : Date.parse(zoned);
  if (Number.isSafeInteger(timeMs) && timeMs >= 0) return timeMs;
  throw new RequestError({
    code: 'VALIDATION',
    problem: `${what} ${text} is not a time`,
    hint: 'write it as 2026-11-23T06:20:00Z, or as milliseconds since 1970',
  });
}

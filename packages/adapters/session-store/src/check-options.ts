/** Validates a store's options at run time, since plain JavaScript applications have no type checks. */

import { parseDurationMs } from '@holdfast/api-json';
import { excerpt, invalid, limits } from '@holdfast/protocol';

/** A number in the option's unit, or a string with a unit, such as `30m`. */
export type Duration = number | string;

/** Applies if neither the session's cookie nor an option sets a time to live. */
export const DEFAULT_TTL_MS = 86_400_000;

/**
 * Validates a client by its methods. `instanceof` would reject a client from another copy of the package.
 * @throws {RequestError} VALIDATION
 */
export function checkClient(client: unknown): void {
  const { getRaw, delete: deletes } = Object(client) as Record<string, unknown>;
  if (typeof getRaw === 'function' || typeof deletes === 'function') return;
  throw invalid(
    client === undefined
      ? 'the client option is required'
      : `client is ${describeValue(client)}, not a Holdfast client`,
    "pass a client: new HoldfastStore({ client: new Client({ nodes: ['127.0.0.1:7400'] }) })",
  );
}

/** @throws {RequestError} VALIDATION */
export function checkChoice(name: string, value: unknown, choices: readonly string[]): void {
  if (typeof value === 'string' && choices.includes(value)) return;
  throw invalid(`${name} is ${describeValue(value)}`, `use ${choices.join(' or ')}`);
}

/** @throws {RequestError} VALIDATION */
export function checkSwitch(name: string, value: unknown): void {
  if (value !== undefined && typeof value !== 'boolean')
    throw invalid(`${name} is ${describeValue(value)}`, 'use true or false');
}

/** @throws {RequestError} VALIDATION */
export function checkFunction(name: string, value: unknown, hint: string): void {
  if (value !== undefined && value !== null && typeof value !== 'function') {
    throw invalid(`${name} is ${describeValue(value)}`, hint);
  }
}

/**
 * Converts a duration option to `unit`. A string may carry its own unit, as in `30m`.
 * @param unit also the unit of a plain number
 * @throws {RequestError} VALIDATION unless the value is a positive duration
 */
export function durationOf(name: string, value: unknown, unit: 's' | 'ms', hint?: string): number {
  const amount = amountOf(value, unit);
  if (amount > 0) return amount;
  const unitName = unit === 's' ? 'seconds' : 'milliseconds';
  throw invalid(
    `${name} is ${describeValue(value)}`,
    hint ?? `use a positive number of ${unitName}, or a duration such as 30m`,
  );
}

/** Returns NaN if `value` is not a duration. */
export function amountOf(value: unknown, unit: 's' | 'ms'): number {
  if (typeof value !== 'string') return typeof value === 'number' ? value : Number.NaN;
  if (/^\d+(\.\d+)?$/.test(value)) return Number(value);
  try {
    return parseDurationMs(value) / (unit === 's' ? 1_000 : 1);
  } catch {
    return Number.NaN;
  }
}

/** @throws {RequestError} VALIDATION */
export function ttlMsOption(options: { readonly ttlMs?: Duration | undefined }): number {
  if (Object.hasOwn(options, 'ttl'))
    throw invalid('this store does not support the ttl option', 'use ttlMs, in milliseconds');
  const { ttlMs = DEFAULT_TTL_MS } = options;
  return Math.min(durationOf('ttlMs', ttlMs, 'ms'), limits.ttlMsMax);
}

export function describeValue(value: unknown): string {
  if (typeof value === 'string') return excerpt(value);
  if (typeof value === 'function') return 'a function';
  if (Array.isArray(value)) return 'a list';
  return typeof value === 'object' && value !== null ? 'an object' : String(value);
}

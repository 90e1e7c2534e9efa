/** Checks of options, when a store is made: applications in plain JavaScript have no others. */

import { parseDurationMs } from '@holdfast/api-json';
import { excerpt, invalid, limits } from '@holdfast/protocol';

/** A number in the option's unit, or a string with a unit, such as `30m`. */
export type Duration = number | string;

/** Sessions live for a day where neither cookie nor option says how long. */
export const DEFAULT_TTL_MS = 86_400_000;

/** By its methods, not by its class: a client may come from another copy of its package. @throws {RequestError} VALIDATION */
export function checkClient(client: unknown): void {
  const { getRaw, delete: deletes } = Object(client) as Record<string, unknown>;
  if (typeof getRaw === 'function' || typeof deletes === 'function') return;
  throw invalid(
    client === undefined ? 'the client option is required' : `client is ${told(client)}, not a Holdfast client`,
    "pass a client: new HoldfastStore({ client: new Client({ nodes: ['127.0.0.1:7400'] }) })",
  );
}

/** @throws {RequestError} VALIDATION */
export function checkChoice(name: string, value: unknown, choices: readonly string[]): void {
  if (typeof value === 'string' && choices.includes(value)) return;
  throw invalid(`${name} is ${told(value)}`, `use ${choices.join(' or ')}`);
}

/** @throws {RequestError} VALIDATION */
export function checkSwitch(name: string, value: unknown): void {
  if (value !== undefined && typeof value !== 'boolean')
    throw invalid(`${name} is ${told(value)}`, 'use true or false');
}

/** @throws {RequestError} VALIDATION */
export function checkFunction(name: string, value: unknown, hint: string): void {
  if (value !== undefined && value !== null && typeof value !== 'function') {
    throw invalid(`${name} is ${told(value)}`, hint);
  }
}

/**
 * An amount of time, in the unit of its option. Text may tell its own unit, as settings of a process do.
 * @param unit of a number without one
 * @throws {RequestError} VALIDATION for what is no time above 0
 */
export function durationOf(name: string, value: unknown, unit: 's' | 'ms', hint?: string): number {
  const amount = amountOf(value, unit);
  if (amount > 0) return amount;
  const unitName = unit === 's' ? 'seconds' : 'milliseconds';
  throw invalid(`${name} is ${told(value)}`, hint ?? `use a positive number of ${unitName}, or a duration such as 30m`);
}

/** NaN for what is no amount of time. */
export function amountOf(value: unknown, unit: 's' | 'ms'): number {
  if (typeof value !== 'string') return typeof value === 'number' ? value : Number.NaN;
  if (/^\d+(\.\d+)?$/.test(value)) return Number(value);
  try {
    return parseDurationMs(value) / (unit === 's' ? 1_000 : 1);
  } catch {
    return Number.NaN;
  }
}

/** The option `ttlMs` of a store. @throws {RequestError} VALIDATION */
export function ttlMsOption(options: { readonly ttlMs?: Duration | undefined }): number {
  if (Object.hasOwn(options, 'ttl'))
    throw invalid('this store does not support the ttl option', 'use ttlMs, in milliseconds');
  const { ttlMs = DEFAULT_TTL_MS } = options;
  return Math.min(durationOf('ttlMs', ttlMs, 'ms'), limits.ttlMsMax);
}

/** A value as an error names it. */
export function told(value: unknown): string {
  if (typeof value === 'string') return excerpt(value);
  if (typeof value === 'function') return 'a function';
  if (Array.isArray(value)) return 'a list';
  return typeof value === 'object' && value !== null ? 'an object' : String(value);
}

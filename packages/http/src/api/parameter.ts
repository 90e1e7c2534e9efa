/** Parsers and schemas for query parameters. */

import { type FilterTime, parseFilterTime, type TimeName } from '@holdfast/api-json';
import { DATABASES_MAX, excerpt, invalid } from '@holdfast/protocol';
import type { Schema } from '../openapi/schema.ts';

export interface Parameter<T> {
  readonly schema: Schema;
  /** @throws {RequestError} VALIDATION */
  readonly read: (given: readonly string[], name: string) => T;
}
export type Parameters = Readonly<Record<string, Parameter<unknown>>>;
/** The parsed values. Every parameter is optional. */
export type Values<P extends Parameters> = {
  readonly [N in keyof P]?: P[N] extends Parameter<infer T> ? T : never;
};

export const text = once({ type: 'string' }, (given) => given);
export const texts: Parameter<readonly string[]> = {
  schema: { type: 'array', items: { type: 'string' } },
  read: (given) => given,
};
export const integer = once({ type: 'integer', minimum: 0, format: 'int64' }, (given, name) => {
  const value = /^\d{1,16}$/.test(given) ? Number(given) : Number.NaN;
  if (Number.isSafeInteger(value)) return value;
  throw invalid(`invalid value for ${name}: ${excerpt(given)}`, 'specify a non-negative integer');
});
/** A boolean parameter. It is true if given without a value, as in `?stale`. */
export const flag = once({ type: 'boolean' }, (given, name) => {
  if (given === 'true' || given === '') return true;
  if (given === 'false') return false;
  throw invalid(`invalid value for ${name}: ${excerpt(given)}`, 'specify true or false');
});
export const databases: Parameter<number | 'all'> = {
  schema: { type: 'string', pattern: '^(all|[0-9]|1[0-5])$' },
  read(given, name) {
    const value = text.read(given, name);
    if (value === 'all') return value;
    if (/^\d{1,2}$/.test(value) && Number(value) < DATABASES_MAX) return Number(value);
    throw invalid(`invalid value for ${name}: ${excerpt(value)}`, `specify 0 to ${DATABASES_MAX - 1}, or all`);
  },
};

/** A condition of a filter, such as `createdBefore`. */
export const filterTime: Parameter<FilterTime> = once({ type: 'string', format: 'date-time' }, (given, name) =>
  parseFilterTime(given, name as TimeName, name),
);

export function choice<T extends string>(...choices: readonly T[]): Parameter<T> {
  return once({ type: 'string', enum: choices }, (given, name) => {
    const chosen = choices.find((one) => one === given);
    if (chosen !== undefined) return chosen;
    throw invalid(`invalid value for ${name}: ${excerpt(given)}`, `specify ${choices.join(' or ')}`);
  });
}

function once<T>(schema: Schema, read: (given: string, name: string) => T): Parameter<T> {
  return {
    schema,
    read([first = '', ...others], name) {
      if (others.length > 0)
        throw invalid(`query parameter ${name} appears ${others.length + 1} times`, 'specify it only once');
      return read(first, name);
    },
  };
}

/** @throws {RequestError} VALIDATION, also for an unknown parameter, so that a typo is not silently ignored */
export function readQuery<P extends Parameters>(query: URLSearchParams, parameters: P): Values<P> {
  const values: Record<string, unknown> = {};
  for (const name of new Set(query.keys())) {
    const parameter = Object.hasOwn(parameters, name) ? parameters[name] : undefined;
    if (parameter === undefined) {
      throw invalid(
        `unknown query parameter ${excerpt(name)}`,
        `supported parameters: ${Object.keys(parameters).join(', ')}`,
      );
    }
    values[name] = parameter.read(query.getAll(name), name);
  }
  return values as Values<P>;
}

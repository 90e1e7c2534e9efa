/** Selects the sessions to list, count or delete. */

import { integerOrNull, members, optional, type Part, textOrNull } from '../../bytes/parts.ts';
import { invalid } from '../../errors.ts';
import { checkCount, checkObject, checkPrefix, checkText } from '../../limits/check-values.ts';
import { limits } from '../../limits/limits.ts';

/** All conditions must hold. Sizes in bytes of data, times in ms since 1970; `before` and `after` are exclusive. */
export interface ListFilter {
  readonly prefix?: string;
  readonly user?: string;
  readonly tag?: string;
  readonly shard?: number;
  readonly sizeBytesMin?: number;
  readonly sizeBytesMax?: number;
  readonly createdBefore?: number;
  readonly createdAfter?: number;
  readonly accessedBefore?: number;
  readonly accessedAfter?: number;
  readonly expiresBefore?: number;
  readonly expiresAfter?: number;
}

const texts = { prefix: optional(textOrNull), user: optional(textOrNull), tag: optional(textOrNull) };
const numbers = {
  shard: optional(integerOrNull),
  sizeBytesMin: optional(integerOrNull),
  sizeBytesMax: optional(integerOrNull),
  createdBefore: optional(integerOrNull),
  createdAfter: optional(integerOrNull),
  accessedBefore: optional(integerOrNull),
  accessedAfter: optional(integerOrNull),
  expiresBefore: optional(integerOrNull),
  expiresAfter: optional(integerOrNull),
};

export const filter: Part<ListFilter> = members<ListFilter>({ ...texts, ...numbers });

const numberNames = Object.keys(numbers) as (keyof typeof numbers)[];
const names: readonly string[] = [...Object.keys(texts), ...numberNames];

/** @throws {RequestError} VALIDATION, TOO_LARGE */
export function checkFilter(filter: ListFilter): void {
  checkObject(filter, 'the filter');
  // Ignoring a misspelled condition would match every session, even in a deletion.
  for (const name of Object.keys(filter)) {
    if (!names.includes(name))
      throw invalid(`unknown filter condition ${name}`, `the valid conditions are ${names.join(', ')}`);
  }
  checkPrefix(filter.prefix);
  if (filter.user !== undefined) checkText(filter.user, 'the user', limits.userBytesMax);
  if (filter.tag !== undefined) checkText(filter.tag, 'the tag', limits.tagBytesMax);
  for (const name of numberNames) {
    const value = filter[name];
    if (value !== undefined) checkCount(value, `the filter ${name}`);
  }
}

import { parseDurationMs, parseSizeBytes } from '@holdfast/api-json';
import type { NodeConfig } from '@holdfast/node';
import { usageError } from './parse.ts';

export type CacheSettings = NonNullable<NonNullable<NodeConfig['redis']>['caches']>[number];

const flag = '--redis-cache';
const databaseMax = 15;

/** `DB:SIZE` or `DB:SIZE:TTL`; the option may be given again for another database. */
export function cacheOption(value: string, before: readonly CacheSettings[] | undefined): CacheSettings[] {
  const [, number, size = '', ttl] = /^(\d{1,2}):([^:]+)(?::([^:]+))?$/.exec(value) ?? [];
  if (number === undefined) throw usageError(`${flag} ${value} is not valid`, 'write it as 1:256M or 1:256M:7d');
  const database = Number(number);
  if (database < 1 || database > databaseMax) {
    const hint = `choose 1 to ${databaseMax}: database 0 holds sessions, which are never evicted`;
    throw usageError(`${flag} ${value}: database ${database} cannot be a cache`, hint);
  }
  if (before?.some((other) => other.database === database)) {
    throw usageError(`${flag} is given twice for database ${database}`, 'specify only one of them');
  }
  const sizeBytesMax = parseSizeBytes(size, flag);
  const unusedMsMax = ttl === undefined ? undefined : parseDurationMs(ttl, flag);
  if (sizeBytesMax < 1 || unusedMsMax === 0)
    throw usageError(`${flag} ${value}: the value must be greater than 0`, 'use a value such as 1:256M:7d');
  return [...(before ?? []), { database, sizeBytesMax, ...(unusedMsMax === undefined ? {} : { unusedMsMax }) }];
}

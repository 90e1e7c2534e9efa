/** SCAN: the keys of a database, some at a time. */
import { isRequestError, limits } from '@holdfast/protocol';
import { type Reply, ReplyError } from '../protocol/reply.ts';
import type { Database, ScanPlace } from './definition.ts';
import { syntaxError } from './expiry-options.ts';
import { allKeys, everything, keysIn, prefixesFor, type Search } from './key-search.ts';
import { integerIn, notInteger } from './numbers-in-text.ts';

interface ScanOptions extends Search {
  readonly count: number;
}

export function optionsIn(args: readonly Buffer[]): ScanOptions {
  let options: ScanOptions = { ...everything, count: 10 };
  for (let at = 2; at < args.length; at += 2) {
    const value = args[at + 1];
    const option = String(args[at]).toUpperCase();
    if (value === undefined) throw new ReplyError(syntaxError);
    if (option === 'MATCH') options = { ...options, pattern: value };
    else if (option === 'TYPE') options = { ...options, type: String(value).toLowerCase() };
    else if (option === 'COUNT') {
      const count = integerIn(value);
      if (count === undefined) throw new ReplyError(notInteger);
      if (count < 1n) throw new ReplyError(syntaxError);
      options = { ...options, count: Number(count) };
    } else throw new ReplyError(syntaxError);
  }
  return options;
}

/**
 * Clients keep a number, which stands for a place in the memory of this node. Another node, or this one after a start, does
 * not know it: there all that matches comes at once, so that a scan always ends and leaves nothing out.
 */
export async function scan(database: Database, args: readonly Buffer[]): Promise<Reply> {
  const { places } = database;
  const options = optionsIn(args);
  const number = String(args[1]);
  if (!/^\d{1,20}$/.test(number)) throw new ReplyError('ERR invalid cursor');
  const place = number === '0' ? { prefix: 0, cursor: null } : places.find(Number(number));
  if (place === undefined) return ['0', await allKeys(database, options)];
  try {
    const { found, next } = await scanFrom(database, options, place);
    return [next === undefined ? '0' : String(places.keep(next)), found];
  } catch (error) {
    if (!isRequestError(error) || error.code !== 'VALIDATION') throw error;
    // It was asked for with another pattern before, whose places are others.
    return ['0', await allKeys(database, options)];
  }
}

async function scanFrom(
  database: Database,
  options: ScanOptions,
  place: ScanPlace,
): Promise<{ readonly found: readonly Buffer[]; readonly next: ScanPlace | undefined }> {
  const found: Buffer[] = [];
  const prefixes = prefixesFor(database, options);
  let left = Math.min(options.count, limits.listLimitMax);
  let { prefix, cursor } = place;
  for (; prefix < prefixes.length; prefix += 1) {
    if (left <= 0) return { found, next: { prefix, cursor } };
    const filter = { prefix: prefixes[prefix] ?? '' };
    const page = await database.requester.list(filter, { limit: left, cursor, withData: options.type !== undefined });
    found.push(...keysIn(page.items, database, options));
    if (page.cursor !== null) return { found, next: { prefix, cursor: page.cursor } };
    left -= page.items.length;
    cursor = null;
  }
  return { found, next: undefined };
}

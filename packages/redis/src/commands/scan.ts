import { isRequestError, limits } from '@holdfast/protocol';
import type { ScanPosition } from '../cluster/scan-cursors.ts';
import { type Reply, ReplyError } from '../protocol/reply.ts';
import type { Database } from './definition.ts';
import { SYNTAX_ERROR } from './expiry-options.ts';
import { allKeys, everything, keysIn, pageOf, prefixesFor, queryFor, type Search } from './key-search.ts';
import { requireInteger } from './numbers-in-text.ts';

interface ScanOptions extends Search {
  readonly count: number;
}

/** @param subject `members` for HSCAN, SSCAN and ZSCAN, which take a key before the cursor and have no TYPE option */
export function optionsIn(args: readonly Buffer[], subject: 'keys' | 'members' = 'keys'): ScanOptions {
  const options = { ...everything, count: 10 };
  for (let at = subject === 'keys' ? 2 : 3; at < args.length; at += 2) {
    const value = args[at + 1];
    const option = String(args[at]).toUpperCase();
    if (value === undefined) throw new ReplyError(SYNTAX_ERROR);
    if (option === 'MATCH') options.pattern = value;
    else if (option === 'TYPE' && subject === 'keys') options.type = String(value).toLowerCase();
    else if (option === 'COUNT') options.count = Number(requireInteger(value));
    else throw new ReplyError(SYNTAX_ERROR);
    if (options.count < 1) throw new ReplyError(SYNTAX_ERROR);
  }
  return options;
}

const start: ScanPosition = { prefix: 0, cursor: null };

/**
 * If no node knows the cursor, the scan starts over, which repeats keys but omits none. A restarted scan is marked by
 * odd cursors. If it loses its cursor again, all keys are returned in one reply, so that the scan always ends.
 */
export async function scan(database: Database, args: readonly Buffer[]): Promise<Reply> {
  const { cursors } = database;
  const options = optionsIn(args);
  if (!/^\d{1,20}$/.test(String(args[1]))) throw new ReplyError('ERR invalid cursor');
  const number = Number(args[1]);
  const position = number === 0 ? start : await cursors.find(number);
  const page = position && (await scanFrom(database, options, position).catch(ignoreForeignCursor));
  const hasRestarted = number % 2 === 1;
  if (page === undefined && hasRestarted) return ['0', await allKeys(database, options)];
  const { found, next } = page ?? (await scanFrom(database, options, start));
  return [next === undefined ? '0' : String(cursors.issue(next, hasRestarted || page === undefined)), found];
}

/** Picks among the keys that follow those of the last call. Redis does not promise a uniform distribution either. */
export async function randomkey(database: Database): Promise<Reply> {
  const { cache } = database.cursors;
  // Each token has its own position, because a cursor is valid only within one scope.
  const name = `${database.number} ${database.requester.principal.name}`;
  const found: Buffer[] = [];
  let position = cache.get(name) ?? start;
  for (let count = 32, isWhole = false; ; count *= 2) {
    isWhole ||= position === start;
    const page = await scanFrom(database, { ...everything, count }, position).catch(ignoreForeignCursor);
    found.push(...(page?.found ?? []));
    position = page?.next ?? start;
    // The first page joins the last, whose few keys would otherwise be picked too often.
    if (position === start ? isWhole : found.length > 0) break;
  }
  cache.set(name, position);
  return found[Math.floor(Math.random() * found.length)] ?? null;
}

/** Treats a cursor as unknown if it belongs to a scan of another database or key prefix. */
function ignoreForeignCursor(error: unknown): undefined {
  if (!isRequestError(error) || error.code !== 'VALIDATION') throw error;
}

async function scanFrom(
  database: Database,
  options: ScanOptions,
  position: ScanPosition,
): Promise<{ readonly found: readonly Buffer[]; readonly next: ScanPosition | undefined }> {
  const found: Buffer[] = [];
  const prefixes = prefixesFor(database, options);
  let left = Math.min(options.count, limits.listLimitMax);
  let { prefix, cursor } = position;
  for (; prefix < prefixes.length; prefix += 1) {
    if (left <= 0) return { found, next: { prefix, cursor } };
    const page = await pageOf(database, queryFor(database, options, left), prefixes[prefix] ?? '', cursor);
    found.push(...(await keysIn(page, database, options)));
    if (page.cursor !== null) return { found, next: { prefix, cursor: page.cursor } };
    left -= (page.ids ?? page.items).length;
    cursor = null;
  }
  return { found, next: undefined };
}

import { mayUseKey } from '@holdfast/frontend';
import { type Answers, type ListItem, limits, utf8Bytes } from '@holdfast/protocol';
import { readView } from '../execution/requests.ts';
import { EncodedReply, ReplyError } from '../protocol/reply.ts';
import { ReplyWriter } from '../protocol/reply-writer.ts';
import { keyOf, prefixesOf } from '../values/ids.ts';
import type { Database } from './definition.ts';
import { checkPattern, literalStart, MatchBudget } from './glob.ts';

const PAGE_SIZE = 1_000;

export interface Search {
  readonly pattern: Buffer;
  /** A type name as TYPE reports it. Undefined matches all. */
  readonly type: string | undefined;
}

export const everything: Search = { pattern: Buffer.from('*'), type: undefined };

export function keysIn(items: readonly ListItem[], { number }: Database, { pattern }: Search): Buffer[] {
  const keys: Buffer[] = [];
  const budget = new MatchBudget();
  for (const { id } of items) {
    const key = keyOf(number, id);
    if (key !== undefined && budget.matchesKey(pattern, key)) keys.push(key);
  }
  return keys;
}

/**
 * Keeps the items of the searched type. It asks the cluster, because a listing may omit a collection's data, and shows
 * sets, lists and sorted sets all as arrays.
 */
export async function ofType(
  items: readonly ListItem[],
  { requester, cluster }: Database,
  { type }: Search,
): Promise<readonly ListItem[]> {
  return type === undefined ? items : cluster.ofType(requester, items, type);
}

/**
 * Keys are stored under IDs. Returns the ID prefixes that cover the matching keys that the caller may access, omitting
 * prefixes longer than any ID.
 */
export function prefixesFor(
  { number, requester }: Pick<Database, 'number' | 'requester'>,
  { pattern }: Search,
): readonly string[] {
  checkPattern(pattern);
  const literal = literalStart(pattern);
  const scoped = Buffer.from(requester.principal.scope?.prefix ?? '');
  const [shorter, longer] = literal.length < scoped.length ? [literal, scoped] : [scoped, literal];
  if (!longer.subarray(0, shorter.length).equals(shorter)) return [];
  return prefixesOf(number, longer).filter((prefix) => utf8Bytes(prefix) <= limits.idBytesMax);
}

/** Lists all keys that the search may match. Those that are created meanwhile may be included or not. */
export async function* pagesOf(database: Database, search: Search): AsyncGenerator<readonly ListItem[], undefined> {
  const withData = search.type !== undefined;
  for (const prefix of prefixesFor(database, search)) {
    let cursor: string | null = null;
    do {
      const page: Answers['list'] = await database.requester.list({ prefix }, { limit: PAGE_SIZE, cursor, withData });
      yield page.items;
      cursor = page.cursor;
    } while (cursor !== null);
  }
}

/** One pass over the local replica, once that is up to date. */
async function visitLocalKeys(database: Database, search: Search, visit: (key: Buffer) => void): Promise<void> {
  const { requester, number } = database;
  const budget = new MatchBudget();
  const { nowMs } = await readView(requester, (view) => ({ nowMs: view.nowMs }));
  for (const prefix of prefixesFor(database, search)) {
    await requester.service.state.visitIds(prefix, nowMs, (id) => {
      const key = keyOf(number, id);
      if (key !== undefined && mayUseKey(requester.principal, id) && budget.matchesKey(search.pattern, key)) visit(key);
    });
  }
}

/** Keys are encoded as they are found, because encoding a million at once would stall the node. */
export async function allKeys(database: Database, search: Search): Promise<EncodedReply> {
  const writer = new ReplyWriter();
  let count = 0;
  const add = (key: Buffer): void => {
    try {
      writer.write(key, 2);
    } catch (error) {
      throw error instanceof RangeError ? new ReplyError('ERR the keys exceed the reply limit: use SCAN') : error;
    }
    count += 1;
  };
  if (search.type === undefined && database.cluster.hasLocalState) await visitLocalKeys(database, search, add);
  else {
    for await (const items of pagesOf(database, search)) {
      for (const key of keysIn(await ofType(items, database, search), database, search)) add(key);
    }
  }
  return new EncodedReply(Buffer.concat([Buffer.from(`*${count}\r\n`), writer.take()]));
}

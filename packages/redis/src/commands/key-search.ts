import { mayUseKey } from '@holdfast/frontend';
import { type Answers, limits, type RequestOf, sinceVersion, utf8Bytes } from '@holdfast/protocol';
import { readView } from '../execution/requests.ts';
import { EncodedReply, ReplyError } from '../protocol/reply.ts';
import { ReplyWriter } from '../protocol/reply-writer.ts';
import { keyOf, prefixesOf } from '../values/ids.ts';
import type { Database } from './definition.ts';
import { checkPattern, literalStart, MatchBudget } from './glob.ts';

type Page = Answers['list'];
type PageQuery = Pick<RequestOf<'list'>, 'limit' | 'withData' | 'idsOnly'>;

export interface Search {
  readonly pattern: Buffer;
  /** A type name as TYPE reports it. Undefined matches all. */
  readonly type: string | undefined;
}

export const everything: Search = { pattern: Buffer.from('*'), type: undefined };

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

/** The query for a page of a search. With a type, it has the data, whose size limits the keys that `keysIn` reads. */
export function queryFor({ requester }: Database, { type }: Search, limit: number): PageQuery {
  const hasIds = requester.service.state.committed().version >= sinceVersion.listedIds;
  return type === undefined ? { limit, idsOnly: hasIds || undefined } : { limit, withData: true };
}

export function pageOf(
  { requester }: Database,
  query: PageQuery,
  prefix: string,
  cursor: string | null,
): Promise<Page> {
  return requester.request({ type: 'list', ...query, filter: { prefix }, cursor });
}

/** Lists all keys that the search may match. Those that are created meanwhile may be included or not. */
export async function* pagesOf(database: Database, search: Search, query: PageQuery): AsyncGenerator<Page, undefined> {
  for (const prefix of prefixesFor(database, search)) {
    let cursor: string | null = null;
    do {
      const page: Page = await pageOf(database, query, prefix, cursor);
      yield page;
      cursor = page.cursor;
    } while (cursor !== null);
  }
}

export async function keysIn(page: Page, { requester, cluster, number }: Database, search: Search): Promise<Buffer[]> {
  const ids = page.ids ?? page.items.map(({ id }) => id);
  const keys: Buffer[] = [];
  const budget = new MatchBudget();
  // Only the cluster knows the types: a listing may omit a collection's data, and shows sets and lists alike.
  for (const id of search.type === undefined ? ids : await cluster.ofType(requester, ids, search.type)) {
    const key = keyOf(number, id);
    if (key !== undefined && budget.matchesKey(search.pattern, key)) keys.push(key);
  }
  return keys;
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
    for await (const page of pagesOf(database, search, queryFor(database, search, limits.listLimitMax)))
      (await keysIn(page, database, search)).forEach(add);
  }
  return new EncodedReply(Buffer.concat([Buffer.from(`*${count}\r\n`), writer.take()]));
}

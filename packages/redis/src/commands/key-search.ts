import { mayUseKey } from '@holdfast/frontend';
import { type Answers, type ListItem, limits, utf8Bytes } from '@holdfast/protocol';
import { readView } from '../execution/requests.ts';
import { keyOf, prefixesOf } from '../values/ids.ts';
import { typeOf } from '../values/value.ts';
import type { Database } from './definition.ts';
import { checkPattern, literalStart, matches } from './glob.ts';

const pageSize = 1_000;

export interface Search {
  readonly pattern: Buffer;
  /** `string`, `hash` or `set`; undefined: any. */
  readonly type: string | undefined;
}

export const everything: Search = { pattern: Buffer.from('*'), type: undefined };

/** The keys on a page of sessions. */
export function keysIn(items: readonly ListItem[], { number }: Database, { pattern, type }: Search): Buffer[] {
  const keys: Buffer[] = [];
  for (const { id, data } of items) {
    const key = keyOf(number, id);
    if (key === undefined || (type !== undefined && (data === null || typeOf(data) !== type))) continue;
    if (matches(pattern, key)) keys.push(key);
  }
  return keys;
}

/** What ids may begin with whose keys match and are in the caller's scope. No key is longer than an id. */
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

/** All sessions that the search may match. Those that are created meanwhile may be included or not. */
export async function* pagesOf(database: Database, search: Search): AsyncGenerator<readonly ListItem[], undefined> {
  const withData = search.type !== undefined;
  for (const prefix of prefixesFor(database, search)) {
    let cursor: string | null = null;
    do {
      const page: Answers['list'] = await database.requester.list({ prefix }, { limit: pageSize, cursor, withData });
      yield page.items;
      cursor = page.cursor;
    } while (cursor !== null);
  }
}

/** One unsorted pass over the local replica, once that is up to date. */
async function keysMatching(database: Database, search: Search): Promise<Buffer[]> {
  const { requester, number } = database;
  const { nowMs } = await readView(requester, (view) => ({ nowMs: view.nowMs }));
  const keys: Buffer[] = [];
  for (const prefix of prefixesFor(database, search)) {
    await requester.service.state.visitIds(prefix, nowMs, (id) => {
      const key = keyOf(number, id);
      if (key !== undefined && matches(search.pattern, key) && mayUseKey(requester.principal, id)) keys.push(key);
    });
  }
  return keys;
}

export async function allKeys(database: Database, search: Search): Promise<Buffer[]> {
  const isLocal = database.requester.service.state.isForwarding?.() !== true;
  if (search.type === undefined && isLocal) return keysMatching(database, search);
  const found: Buffer[][] = [];
  for await (const items of pagesOf(database, search)) found.push(keysIn(items, database, search));
  return found.flat();
}

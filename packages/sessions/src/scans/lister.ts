/** `list` and `count`, each over a point-in-time view taken at the call. */

import { compareBytes, copyOf, invariant } from '@holdfast/base';
import {
  type Answers,
  invalid,
  type ListFilter,
  type ListItem,
  limits,
  type RequestError,
  type RequestOf,
} from '@holdfast/protocol';
import { Pacer, type Row, type ScanPosition, type TableView } from '@holdfast/tables';
import { HIDDEN_ID_BYTE, prefixEnd, textOf, utf8Copy } from '../bytes.ts';
import { nativeData } from '../collections/native-data.ts';
import { hashId, shardOf } from '../hash.ts';
import { readsIn } from '../records/access-table.ts';
import { hasOverflowRow, type SessionHead } from '../records/record-codec.ts';
import type { RecordStore } from '../records/record-store.ts';
import { logicalBytes, metadataOf, plain } from '../records/session-record.ts';
import { type ReadsOf, recordOf, StoredRecord } from '../records/stored-record.ts';
import type { UserIndexes } from '../records/user-indexes.ts';
import type { SessionReads } from '../types.ts';
import { decodeCursor, encodeCursor } from './cursor.ts';
import { filtersByAccess, matches } from './list-filter.ts';
import { inListOrder, positionOf, scanStartOf } from './long-ids.ts';

export type ListPage = Omit<RequestOf<'list'>, 'type'>;
/** Called for each session that is listed or counted. It must not keep `head`, whose memory is reused. */
export type HeadVisitor = (id: string, head: SessionHead) => void;

/** The size of an item in a page, without its strings and data. */
const ITEM_BYTES = 100;
/** Scans end at this key to skip internal records, such as pages of Redis collections, which sort last in each shard. */
const firstHiddenKey = Uint8Array.of(HIDDEN_ID_BYTE);
/** A lookup that reads a block counts as much work as scanning this many records. */
const LOOKUP_COST = 16;

export interface ListerOptions {
  readonly records: RecordStore;
  readonly userIndexes: UserIndexes;
  readonly shards: number;
  /** Cursors made with another secret are rejected. */
  readonly cursorSecret: string;
  readonly yieldTurn: () => Promise<void>;
}

interface Query {
  readonly filter: ListFilter;
  readonly nowMs: number;
  readonly after?: ScanPosition | undefined;
  readonly sliceLength?: number;
  /** The caller needs the sessions' read counts and access times. */
  readonly withReads: boolean;
}

/** Both views are opened together, so they show the same state. */
interface Views {
  readonly sessions: TableView;
  readonly accesses: TableView | undefined;
}

type Slices = AsyncIterable<readonly SessionHead[]>;

export class Lister {
  readonly #options: ListerOptions;

  constructor(options: ListerOptions) {
    this.#options = options;
  }

  async list(page: ListPage, nowMs: number, visit?: HeadVisitor): Promise<Answers['list']> {
    const { filter, limit, withData = false, idsOnly = false } = page;
    const { cursorSecret, shards } = this.#options;
    const position = page.cursor === null ? '' : decodeCursor(page.cursor, filter, cursorSecret);
    const after = page.cursor === null ? undefined : scanStartOf(position, shards);
    return this.#select(
      { filter, nowMs, after, sliceLength: limit + 1, withReads: !idsOnly },
      async (found, view, pacer) => {
        const { heads, isLast } = await pageOf(inListOrder(found, position, limit + 1), page);
        const last = isLast ? undefined : heads.at(-1);
        const cursor = last === undefined ? null : encodeCursor(positionOf(last), filter, cursorSecret);
        if (visit !== undefined) for (const head of heads) visit(head.id, head);
        if (idsOnly) return { items: [], cursor, ids: heads.map(({ id }) => id) };
        const items: ListItem[] = [];
        for (const head of heads) {
          const data = withData ? listedData(view, head) : null;
          items.push({ id: head.id, data, metadata: metadataOf(head) });
          if (pacer.spend(1, data?.length)) await pacer.pause();
        }
        return { items, cursor };
      },
    );
  }

  count(filter: ListFilter, nowMs: number, visit?: HeadVisitor): Promise<number> {
    return this.#select({ filter, nowMs, withReads: visit !== undefined }, async (found) => {
      let count = 0;
      for await (const heads of found) {
        count += heads.length;
        if (visit !== undefined) for (const head of heads) visit(head.id, head);
      }
      return count;
    });
  }

  async #select<Result>(
    query: Query,
    use: (found: Slices, view: TableView, pacer: Pacer) => Promise<Result>,
  ): Promise<Result> {
    const { records, userIndexes, shards, yieldTurn } = this.#options;
    const { shard, user } = query.filter;
    if (shard !== undefined && shard >= shards) throw noShard(shard, shards);
    // Evict cached user indexes, or they would accumulate without bound when no writes are applied.
    userIndexes.freeMemory();
    const userIndex = user === undefined ? undefined : userIndexes.get(user);
    const accesses = query.withReads || filtersByAccess(query.filter) ? records.accesses : undefined;
    const views = { sessions: records.table.openView(), accesses: accesses?.table.openView() };
    const pacer = new Pacer(yieldTurn, records.table.stored.io.options.batchBytes);
    try {
      const found =
        userIndex?.untracked === 0 ? lookUp(views, userIndex.ids, shards, query, pacer) : scan(views, query, pacer);
      return await use(found, views.sessions, pacer);
    } finally {
      views.sessions.close();
      views.accesses?.close();
    }
  }
}

function scan({ sessions, accesses }: Views, { filter, nowMs, after, sliceLength }: Query, pacer: Pacer): Slices {
  const from = utf8Copy(filter.prefix ?? '');
  const to = from.length === 0 || from[0] === HIDDEN_ID_BYTE ? firstHiddenKey : prefixEnd(from);
  const label = filter.user ?? filter.tag;
  const labelHash = label === undefined ? undefined : hashId(label);
  // The `accesses` table (read counts and access times) is normally scanned alongside the sessions. With a user or tag
  // filter, few sessions match, so a lookup for each is cheaper, unless the filter needs access times.
  const join = label === undefined || filtersByAccess(filter) ? accesses : undefined;
  const lookedUp = join === undefined && accesses !== undefined ? readsFrom(accesses, pacer) : undefined;
  return sessions.scan(
    { after, sliceLength, partition: filter.shard, from, to, labelHash, join },
    pacer,
    (row, access) => {
      const head = recordOf(row, textOf(row.bytes, row.keyAt, row.valueAt));
      const reads = readsAt(access, head);
      head.including(reads === undefined ? lookedUp : () => reads);
      return matches(head, filter, nowMs) ? head : undefined;
    },
  );
}

function readsAt(access: Row | undefined, { createdRevision }: SessionHead): SessionReads | undefined {
  return access && readsIn(access.view, access.valueAt, createdRevision);
}

function readsFrom(accesses: TableView | undefined, pacer: Pacer): ReadsOf {
  return (head) => {
    pacer.spend(LOOKUP_COST);
    return readsAt(accesses?.get(utf8Copy(head.id)), head);
  };
}

async function* lookUp(views: Views, ids: readonly string[], shards: number, query: Query, pacer: Pacer): Slices {
  const { filter, nowMs, after } = query;
  const positions = ids
    .filter((id) => id.startsWith(filter.prefix ?? ''))
    .map((id) => ({ id, partition: shardOf(id, shards), key: utf8Copy(id) }))
    .filter((position) => after === undefined || comparePositions(position, after) > 0)
    .sort(comparePositions);
  let heads: SessionHead[] = [];
  for (const { id, key } of positions) {
    const row = views.sessions.get(key);
    invariant(row !== undefined, 'a user index lists existing sessions');
    // Copied, because the row may be evicted.
    const head = plain(recordOf(row, id).including(readsFrom(views.accesses, pacer)));
    if (matches(head, filter, nowMs)) heads.push(head);
    if (!pacer.spend(LOOKUP_COST)) continue;
    yield heads;
    heads = [];
    await pacer.pause();
  }
  yield heads;
}

function comparePositions(left: ScanPosition, right: ScanPosition): number {
  return left.partition - right.partition || compareBytes(left.key, right.key);
}

function listedData(view: TableView, head: SessionHead): Uint8Array | null {
  const read = (id: string): Uint8Array | undefined => {
    const row = view.get(utf8Copy(id));
    return row && (view.overflowOf(row) ?? recordOf(row, id).data);
  };
  const data = head instanceof StoredRecord && !hasOverflowRow(head) ? head.data : read(head.id);
  invariant(data !== undefined, 'a view does not change');
  return nativeData({ data: copyOf(data), collectionBytes: head.collectionBytes }, read);
}

async function pageOf(
  matching: Slices,
  { limit, withData, idsOnly }: ListPage,
): Promise<{ readonly heads: readonly SessionHead[]; readonly isLast: boolean }> {
  const heads: SessionHead[] = [];
  let pageBytes = 0;
  for await (const slice of matching) {
    for (const head of slice) {
      pageBytes += 3 * head.id.length;
      if (!idsOnly) pageBytes += ITEM_BYTES + 3 * ((head.user?.length ?? 0) + head.tags.join('').length);
      if (withData) pageBytes += logicalBytes(head);
      if (heads.length > 0 && (heads.length >= limit || pageBytes > limits.listPageBytesMax)) {
        return { heads, isLast: false };
      }
      heads.push(head);
    }
  }
  return { heads, isLast: true };
}

function noShard(shard: number, shards: number): RequestError {
  return invalid(
    `shard ${shard} does not exist: this cluster has shards 0-${shards - 1}`,
    'run holdfast stats to list the shards',
  );
}

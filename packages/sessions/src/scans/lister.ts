/** `list` and `count` by filter, in slices, as of the moment of the call. */

import { type Answers, type ListFilter, type ListItem, limits, type RequestOf } from '@holdfast/protocol';
import type { Engine, EngineSnapshot } from '@holdfast/storage';
import { copyOf, utf8Copy } from '../bytes.ts';
import { readFailure } from '../engine/engine-damage.ts';
import { dataKey, sessionKey } from '../engine/keys.ts';
import { type HashBytes, hashId } from '../hash.ts';
import { dataOf, decodeSession, type SessionHead } from '../records/record-codec.ts';
import type { RecordStore } from '../records/record-store.ts';
import { metadataOf } from '../records/session-record.ts';
import { StoredRecord } from '../records/stored-record.ts';
import type { UserRosters } from '../records/user-rosters.ts';
import { decodeCursor, encodeCursor } from './cursor.ts';
import { matches } from './list-filter.ts';
import { inListOrder, isLong, positionOf, scanStartOf } from './long-ids.ts';
import { matching, named, type StateView, type Wanted } from './matching.ts';
import { scanFor } from './scan-ranges.ts';

/** What a page is asked to hold. */
export type ListPage = Omit<RequestOf<'list'>, 'type'>;

/** Data of a page that is looked up at once. */
const lookupsAtOnce = 64;
/** What an item takes in a page besides its texts. */
const itemBytes = 100;

export interface ListerOptions {
  readonly engine: Engine;
  readonly records: RecordStore;
  readonly rosters: UserRosters;
  readonly shards: number;
  /** Cursors of another are refused. */
  readonly cursorSecret: string;
  readonly hashBytes: HashBytes;
  readonly yieldTurn: () => Promise<void>;
}

type Slices = AsyncIterable<readonly SessionHead[]>;

export class Lister {
  readonly #options: ListerOptions;

  constructor(options: ListerOptions) {
    this.#options = options;
  }

  async list({ filter, limit, cursor, withData = false }: ListPage, nowMs: number): Promise<Answers['list']> {
    const { cursorSecret } = this.#options;
    const position = cursor === null ? '' : decodeCursor(cursor, filter, cursorSecret);
    const after = cursor === null ? undefined : scanStartOf(position, this.#options.shards);
    const read = (scanLimit: number) =>
      this.#look(filter, nowMs, { after, limit: scanLimit }, async (found, { snapshot }) => {
        const { heads, isLast } = await pageOf(inListOrder(found, position, limit + 1), limit, withData);
        const items = withData ? await this.#withData(snapshot, heads) : heads.map((head) => itemOf(head, null));
        const last = heads.at(-1);
        return {
          items,
          cursor: isLast || last === undefined ? null : encodeCursor(positionOf(last), filter, cursorSecret),
        };
      });
    if (!isLong(position)) {
      const page = await read(limit + 1);
      if (page.cursor === null || !isLong(page.items.at(-1)?.id ?? '')) return page;
    }
    // A page that begins or ends among long ids must see all that have the same stem.
    return read(Number.POSITIVE_INFINITY);
  }

  async count(filter: ListFilter, nowMs: number, visit?: (id: string) => void): Promise<number> {
    return this.#look(filter, nowMs, undefined, async (found) => {
      let count = 0;
      for await (const heads of found) {
        count += heads.length;
        if (visit !== undefined) for (const { id } of heads) visit(id);
      }
      return count;
    });
  }

  /** Visits every session, including expired ones that are not yet swept. */
  scanAll(visit: (heads: readonly SessionHead[]) => void): Promise<void> {
    return this.#look({}, Number.NEGATIVE_INFINITY, undefined, async (found) => {
      for await (const heads of found) visit(heads);
    });
  }

  /** Opens a view of everything, in one turn, for as long as `use` reads what passes the filter. */
  async #look<Result>(
    filter: ListFilter,
    nowMs: number,
    order: Wanted['order'],
    use: (found: Slices, view: StateView) => Promise<Result>,
  ): Promise<Result> {
    const { engine, records, shards, yieldTurn } = this.#options;
    const { hidesKeys } = engine;
    const scan = scanFor(filter, shards, hidesKeys);
    const wanted = {
      passes: (head: SessionHead) => matches(head, filter, nowMs),
      prefix: utf8Copy(filter.prefix ?? ''),
      order,
    };
    const ofUser = filter.user === undefined ? undefined : this.#sessionsOf(filter.user);
    const snapshot = engine.snapshot();
    const changed = ofUser === undefined ? records.openChanges() : records.openView();
    const view = { snapshot, changed, shards, hidesKeys };
    try {
      const found = ofUser === undefined ? matching(view, scan, wanted, yieldTurn) : named(view, ofUser, wanted);
      return await use(found, view);
    } catch (error) {
      throw readFailure(engine, error);
    } finally {
      changed.close();
      await snapshot.release();
    }
  }

  /** A user's sessions are known by name, unless there are too many; null: one that only the engine has. */
  #sessionsOf(user: string): ReadonlyMap<string, StoredRecord | null> | undefined {
    const { records, rosters } = this.#options;
    // Where nothing is written, too, lists must not fill memory without end.
    rosters.tidy();
    const { ids, untracked } = rosters.get(user);
    if (untracked > 0) return undefined;
    const sessions = new Map<string, StoredRecord | null>();
    for (const id of ids) {
      const record = records.getFromMemory(id, hashId(id));
      if (record !== undefined) sessions.set(id, record);
    }
    return sessions;
  }

  /** Looked up once the page is known: a scan, which may sort all of a shard, holds no data. */
  async #withData(snapshot: EngineSnapshot, heads: readonly SessionHead[]): Promise<ListItem[]> {
    const items: ListItem[] = [];
    for (let i = 0; i < heads.length; i += lookupsAtOnce) {
      const slice = heads.slice(i, i + lookupsAtOnce);
      items.push(...(await Promise.all(slice.map(async (head) => itemOf(head, await this.#dataOf(snapshot, head))))));
      await this.#options.yieldTurn();
    }
    return items;
  }

  async #dataOf(snapshot: EngineSnapshot, head: SessionHead): Promise<Uint8Array> {
    if (head instanceof StoredRecord) return copyOf(head.data);
    const { shard, id } = head;
    const { shards, hashBytes } = this.#options;
    const value = await snapshot.get(sessionKey(shard, id));
    const inline = value === undefined ? undefined : decodeSession(id, shards, value).data;
    return dataOf(head, inline ?? (await snapshot.get(dataKey(shard, id))), hashBytes);
  }
}

/** What fits one page, and whether that was all. */
async function pageOf(
  matching: Slices,
  limit: number,
  withData: boolean,
): Promise<{ readonly heads: readonly SessionHead[]; readonly isLast: boolean }> {
  const heads: SessionHead[] = [];
  let pageBytes = 0;
  for await (const slice of matching) {
    for (const head of slice) {
      pageBytes += itemBytes + 3 * (head.id.length + (head.user?.length ?? 0) + head.tags.join('').length);
      if (withData) pageBytes += head.sizeBytes;
      if (heads.length > 0 && (heads.length >= limit || pageBytes > limits.listPageBytesMax)) {
        return { heads, isLast: false };
      }
      heads.push(head);
    }
  }
  return { heads, isLast: true };
}

function itemOf(head: SessionHead, data: Uint8Array | null): ListItem {
  return { id: head.id, data, metadata: metadataOf(head) };
}

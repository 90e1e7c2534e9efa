import { compareBytes, copyOf, invariant, viewOf } from '@holdfast/base';
import { MergeCursor } from './blocks/merge-cursor.ts';
import { noKey, Row } from './blocks/row.ts';
import { findInRuns, RunCursor, type RunView } from './blocks/run-cursor.ts';
import { unpin } from './blocks/run-set.ts';
import { changeCursors, pointToEntry, sortedChunks } from './change-cursor.ts';
import type { ChangesView } from './memory/changes.ts';
import { type Entries, marks } from './memory/entries.ts';
import type { Address } from './memory/heap.ts';
import { murmur3 } from './murmur3.ts';
import { Pacer } from './pacer.ts';
import { checkedOverflow, overflowBytesOf, type TableParts } from './table-parts.ts';

export interface ScanPosition {
  readonly partition: number;
  readonly key: Uint8Array;
}

interface ScanRange {
  /** Default: all partitions. */
  readonly partition?: number | undefined;
  /** The keys wanted in each partition. `to` is exclusive. */
  readonly from?: Uint8Array;
  readonly to?: Uint8Array;
  /** Skips everything up to and including this position. */
  readonly after?: ScanPosition | undefined;
  /** The hash of a session's user or tag. The scan may skip rows without it. */
  readonly labelHash?: number | undefined;
  /** The maximum number of results in each batch that `scan` yields. */
  readonly sliceLength?: number | undefined;
  /** A table with the same partitions. Each row is visited together with that table's row of the same key. */
  readonly join?: TableView | undefined;
}

interface Frozen {
  readonly changes: ChangesView | undefined;
  readonly stored: readonly RunView[];
  readonly overflow: readonly RunView[];
  /**
   * The version of the stored rows' hash index when the view froze. Undefined if a checkpoint was running, which makes
   * the cache's "key is on disk" flag (`marks.stored`) unreliable.
   */
  readonly indexVersion: number | undefined;
}

/**
 * A point-in-time view of a table. It captures the contents (freezes) only for a scan or just before the table changes.
 * Until then, lookups read the table itself, so a short-lived view costs nothing. A row from `get` is valid until the
 * caller's next `await`. The bytes of a scanned row are valid until `close`.
 */
export class TableView {
  readonly #table: TableParts;
  readonly #unfrozen: Set<TableView> | undefined;
  #frozen: Frozen | undefined;
  /** The key hashes of each list in `#frozen.changes`, computed by the first lookup in that list. */
  readonly #hashes = new Map<Uint32Array, Uint32Array>();
  #isClosed = false;

  /**
   * @param unfrozen the views that the table freezes before its next change. This view adds itself to the set. Without
   *   a set, the view freezes immediately and shows only stored rows.
   */
  constructor(table: TableParts, unfrozen?: Set<TableView>) {
    this.#table = table;
    this.#unfrozen = unfrozen;
    if (unfrozen === undefined) this.freeze();
    else unfrozen.add(this);
  }

  freeze(): Frozen {
    invariant(!this.#isClosed, 'a closed view is not read');
    const { changes, stored, overflow } = this.#table;
    this.#unfrozen?.delete(this);
    this.#frozen ??= {
      changes: this.#unfrozen && changes.open(),
      stored: stored.pin(),
      overflow: overflow.pin(),
      indexVersion: changes.isWriting ? undefined : stored.indexVersion,
    };
    return this.#frozen;
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#unfrozen?.delete(this);
    if (this.#frozen === undefined) return;
    const { changes, stored, overflow } = this.#frozen;
    if (changes !== undefined) this.#table.changes.entries.closeView(changes.view);
    unpin([...stored, ...overflow]);
  }

  get(key: Uint8Array): Row | undefined {
    const table = this.#table;
    const hash = murmur3(key, key.length, 0);
    const partition = hash % table.format.partitions;
    const address = this.#findEntry(partition, hash, key);
    if (address !== 0) {
      return table.changes.entries.hasMark(address, marks.deleted)
        ? undefined
        : pointToEntry(new Row(), table, address);
    }
    if (this.#frozen === undefined) return table.stored.find(hash, key, 0, key.length);
    return findInRuns(this.#frozen.stored, partition, hash, key);
  }

  /** The separately stored end of a large value, or undefined if `row` holds the whole value. */
  overflowOf(row: Row): Uint8Array | undefined {
    const table = this.#table;
    if (row.address !== 0 || overflowBytesOf(table.format, row) === 0) return undefined;
    const found =
      this.#frozen === undefined
        ? table.overflow.find(row.hash, row.bytes, row.keyAt, row.valueAt)
        : findInRuns(this.#frozen.overflow, row.partition, row.hash, row.key);
    return checkedOverflow(table, row, found);
  }

  /**
   * Calls `visit` on each row in order, and yields the results that are not undefined, in batches. A batch, possibly
   * empty, precedes every pause between rows.
   */
  async *scan<Result>(
    range: ScanRange,
    pacer: Pacer,
    visit: (row: Row, joined: Row | undefined) => Result | undefined,
  ): AsyncGenerator<Result[]> {
    const { to, after, sliceLength = Number.POSITIVE_INFINITY } = range;
    const runs = this.#runCursors(pacer, range.labelHash);
    const join = range.join && (range.join.#hasRows() ? range.join : undefined);
    const joinedRuns = join === undefined ? [] : join.#runCursors(pacer);
    const last = range.partition ?? this.#table.format.partitions - 1;
    let results: Result[] = [];
    for (let partition = Math.max(range.partition ?? 0, after?.partition ?? 0); partition <= last; partition += 1) {
      const cursor = await this.#cursorIn(partition, range, runs, pacer);
      const others = join && (await join.#cursorIn(partition, range, joinedRuns, pacer));
      let [row, other] = [cursor.next(), others?.next()];
      for (let isDone = false; !isDone;) {
        const keyBytes = row === undefined ? undefined : row.valueAt - row.keyAt;
        const order = row === undefined || other === undefined ? 1 : other.compare(row);
        if (row === undefined || (to !== undefined && row.compareKey(to) >= 0)) isDone = true;
        else if (order < 0) other = others?.next();
        else {
          const joined =
            order === 0 && join !== undefined && other !== undefined && join.#isLive(other) ? other : undefined;
          const result = this.#isLive(row) ? visit(row, joined) : undefined;
          if (result !== undefined) results.push(result);
          row = cursor.next();
        }
        const mustPause = keyBytes === undefined ? pacer.spend(runs.length) : pacer.spend(1, keyBytes);
        if (!mustPause && results.length < sliceLength) continue;
        yield results;
        results = [];
        if (mustPause) await pacer.pause();
        // Stop here: a closed view's blocks may be deleted, and reading them would be reported as disk damage.
        if (this.#isClosed) throw new Error('the view was released during a scan');
      }
    }
    yield results;
  }

  /**
   * Yields the keys after `key` in the order of `scan`, or all keys if `key` is empty. The iteration blocks the event
   * loop, so take only a few.
   */
  *keysAfter(key: Uint8Array): Generator<Uint8Array> {
    const { partitions } = this.#table.format;
    const after = key.length === 0 ? undefined : { partition: murmur3(key, key.length, 0) % partitions, key };
    const pacer = new Pacer(() => Promise.resolve());
    const runs = this.#runCursors(pacer);
    for (let partition = after?.partition ?? 0; partition < partitions; partition += 1) {
      const from = startOf({ after }, partition);
      const lists = this.#frozen?.changes?.lists[partition] ?? [];
      const changed = sortedChunks(
        this.#table,
        lists,
        pacer,
        (entries, address) => entries.compareKey(address, from) >= 0,
      );
      const cursor = new MergeCursor([...changed, ...runs.map((run) => run.seek(partition, from))]);
      for (let row = cursor.next(); row !== undefined; row = cursor.next())
        if (this.#isLive(row)) yield copyOf(row.key);
    }
  }

  #hasRows(): boolean {
    const { changes, stored } = this.freeze();
    return stored.length > 0 || (changes?.lists.length ?? 0) > 0;
  }

  #runCursors(pacer: Pacer, labelHash?: number): RunCursor[] {
    return this.freeze().stored.map((run) => new RunCursor(run, pacer, labelHash));
  }

  async #cursorIn(partition: number, range: ScanRange, runs: readonly RunCursor[], pacer: Pacer): Promise<MergeCursor> {
    const from = startOf(range, partition);
    const { to } = range;
    const deleted = new Set<number>();
    const isWanted = (entries: Entries, address: Address) =>
      entries.compareKey(address, from) >= 0 &&
      (to === undefined || entries.compareKey(address, to) < 0) &&
      !this.#resolveDeletion(address, deleted);
    const lists = this.#frozen?.changes?.lists[partition];
    const changed = lists === undefined ? [] : await changeCursors(this.#table, lists, pacer, isWanted);
    return new MergeCursor([...changed, ...runs.map((run) => run.seek(partition, from, deleted))]);
  }

  /**
   * Tries to tell from the hash index alone which stored row, if any, a deletion marker deletes, and adds that row's
   * location to `deleted`. The scan then neither sorts the marker nor reads the row.
   * @returns true if the entry is a deletion marker and the index sufficed
   */
  #resolveDeletion(address: Address, deleted: Set<number>): boolean {
    const { changes, stored, format } = this.#table;
    const { entries } = changes;
    if (!entries.hasMark(address, marks.deleted) || stored.indexVersion !== this.#frozen?.indexVersion) return false;
    const hash = entries.hashOf(address);
    // Unless the key is known to be stored, a row with its hash may belong to another key.
    if (!entries.hasMark(address, marks.stored) || format.discardsExpired) return !stored.has(hash);
    const location = stored.onlyLocation(hash);
    if (location !== 0) deleted.add(location);
    return location !== 0;
  }

  #isLive({ address }: Row): boolean {
    return address === 0 || !this.#table.changes.entries.hasMark(address, marks.deleted);
  }

  #findEntry(partition: number, hash: number, key: Uint8Array): Address {
    const { entries } = this.#table.changes;
    const current = entries.find(hash, viewOf(key), key.length);
    if (this.#frozen === undefined) return current;
    const { changes } = this.#frozen;
    if (changes === undefined) return 0;
    if (current !== 0 && entries.isSeenBy(changes.view, current)) return current;
    for (const list of changes.lists[partition] ?? []) {
      const hashes = this.#hashes.get(list) ?? list.map((address) => address && entries.hashOf(address));
      this.#hashes.set(list, hashes);
      for (let i = hashes.indexOf(hash); i >= 0; i = hashes.indexOf(hash, i + 1)) {
        const address = list[i] as number;
        if (address !== 0 && entries.compareKey(address, key) === 0) return address;
      }
    }
    return 0;
  }
}

function startOf({ from = noKey, after }: ScanRange, partition: number): Uint8Array {
  if (after?.partition !== partition || compareBytes(after.key, from) < 0) return from;
  const successor = new Uint8Array(after.key.length + 1);
  successor.set(after.key);
  return successor;
}

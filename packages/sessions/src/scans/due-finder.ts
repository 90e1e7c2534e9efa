import { type Address, END_OF_GROUP, marks, NEVER, Pacer, type Segment, type Table } from '@holdfast/tables';
import { textOf } from '../bytes.ts';
import type { RecordStore } from '../records/record-store.ts';
import { expiryOf } from '../records/session-format.ts';

/** Yields expired IDs, and undefined after work that found none, so that the caller can pause. */
type Pass = Generator<string | undefined, void>;

/**
 * Finds expired sessions from the expiry times kept for unflushed and stored rows. A pass over the table continues
 * across calls. The next pass repeats any IDs that are not deleted yet.
 */
export class DueFinder {
  readonly #records: RecordStore;
  readonly #pacer: Pacer;
  readonly #passes = new WeakMap<Table, Pass>();
  #nowMs = 0;

  constructor(records: RecordStore, yieldTurn: () => Promise<void>) {
    this.#records = records;
    this.#pacer = new Pacer(yieldTurn, records.table.stored.io.options.batchBytes);
  }

  /** Up to `limit` IDs, and fewer at the end of a pass. Empty only if nothing expires at or before `nowMs`. */
  async find(nowMs: number, limit: number): Promise<string[]> {
    const ids = new Set<string>();
    while (ids.size < limit) {
      const { table } = this.#records;
      let pass = this.#passes.get(table);
      if (pass === undefined) {
        // A pass can miss sessions that a checkpoint or compaction moves, so start another while any may have expired.
        const parts = [...table.changes.lists, ...table.stored.segments];
        if (ids.size > 0 || parts.every(({ bounds }) => bounds.earliestMs > nowMs)) break;
        pass = this.#pass(table);
        this.#passes.set(table, pass);
      }
      this.#nowMs = nowMs;
      const { done, value } = pass.next();
      if (done) this.#passes.delete(table);
      else if (value !== undefined) ids.add(value);
      if (this.#pacer.spend(2)) await this.#pacer.pause();
    }
    return [...ids];
  }

  *#pass(table: Table): Pass {
    const { entries } = table;
    const nowMs = () => this.#nowMs;
    for (const list of table.changes.lists) {
      const expiryAt = (position: number): number => {
        const address = position < list.length ? list.at(position) : 0;
        if (address === 0 || entries.hasMark(address, marks.deleted)) return NEVER;
        return expiryOf(entries.slabOf(address).view, entries.valueAt(address));
      };
      for (const position of list.bounds.scan(nowMs, expiryAt)) {
        yield position === END_OF_GROUP ? undefined : textOf(entries.keyOf(list.at(position)));
      }
    }
    for (const segment of table.stored.segments) {
      for (const ordinal of segment.due(nowMs)) {
        yield ordinal === END_OF_GROUP ? undefined : this.#unchangedId(table, segment, ordinal);
      }
    }
  }

  /** The ID of a stored row, or undefined if a newer change in memory overrides the row. */
  #unchangedId(table: Table, segment: Segment, ordinal: number): string | undefined {
    const { entries, changes } = table;
    let address = entryByHash(table, segment.directory.hashOf(ordinal));
    if (address === 0) {
      const { hash, bytes, view, keyAt, valueAt } = segment.rowAt(ordinal);
      this.#pacer.spend(0, bytes.length / 2);
      address = entries.find(hash, view, valueAt - keyAt, keyAt);
      if (address === 0) return textOf(bytes, keyAt, valueAt);
    }
    // The key is also in the cache. The cached entry may be the same version as the stored row, for example if a
    // running checkpoint has just written it. Otherwise the row is outdated: clear its expiry, so that later scans skip
    // it.
    const isCurrent =
      !changes.isFresh(address) &&
      !entries.hasMark(address, marks.deleted) &&
      expiryOf(entries.slabOf(address).view, entries.valueAt(address)) === segment.directory.expiryOf(ordinal);
    if (isCurrent) return textOf(entries.keyOf(address));
    segment.directory.clearExpiry(ordinal);
    return undefined;
  }
}

/** The cached entry of the stored row with this hash, if it can be identified without reading the key. Otherwise 0. */
function entryByHash({ entries, changes, stored }: Table, hash: number): Address {
  const address = entries.only(hash);
  if (address === 0 || stored.onlyLocation(hash) === 0) return 0;
  const isStored =
    !entries.hasMark(address, marks.changed) || (!changes.isWriting && entries.hasMark(address, marks.stored));
  return isStored ? address : 0;
}

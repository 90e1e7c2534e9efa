import { copyBytes, viewOf } from '@holdfast/base';
import type { BlockIo } from './blocks/block-io.ts';
import { Compactor } from './blocks/compactor.ts';
import { noKey, type Row } from './blocks/row.ts';
import { RunSet } from './blocks/run-set.ts';
import { Changes } from './memory/changes.ts';
import { type Entries, marks } from './memory/entries.ts';
import type { Address } from './memory/heap.ts';
import { hashIdAt } from './murmur3.ts';
import { checkedOverflow, overflowBytesOf, type TableFormat, type TableParts } from './table-parts.ts';
import { TableView } from './table-view.ts';

/** The first `length` bytes are the key. */
export interface Key {
  readonly bytes: Uint8Array;
  readonly view: DataView;
  readonly length: number;
}

export function keyOf(bytes: Uint8Array): Key {
  return { bytes, view: viewOf(bytes), length: bytes.length };
}

/** The stored part of a table, without entries in memory. */
export type StoredTable = TableParts & Pick<Table, 'compactors'>;

const STORAGE_MARKS = marks.stored | marks.storedOverflow | marks.sameOverflow;
const PREFETCHED_MIN = 4;
const prefetched = new Uint32Array(1_024);

/**
 * A map from bytes to bytes: a write-back cache in slabs over sorted runs in the engine. Reads and writes are
 * synchronous.
 *
 * A write creates a changed entry in the cache, which hides any stored row with its key. A checkpoint writes the
 * changed entries to a run and marks the rows that they replace as dead, after which the entries can be evicted. A
 * cache miss loads the row from its run. Addresses and values are valid until the next `Entries.freeMemory`.
 */
export class Table implements TableParts {
  readonly format: TableFormat;
  readonly changes: Changes;
  readonly entries: Entries;
  readonly stored: RunSet;
  readonly overflow: RunSet;
  readonly compactors: readonly Compactor[];
  readonly #unfrozen = new Set<TableView>();

  constructor(io: BlockIo, format: TableFormat, memoryBytes: number, stored = new RunSet(io, format)) {
    this.format = format;
    this.changes = new Changes(memoryBytes, format.partitions);
    this.entries = this.changes.entries;
    this.stored = stored;
    this.overflow = new RunSet(io, { partitions: format.partitions });
    this.compactors = [new Compactor(this.stored), new Compactor(this.overflow)];
  }

  /** True guarantees that the table has no keys. After the last key is deleted, this stays false until a checkpoint. */
  get isEmpty(): boolean {
    return this.entries.currentBytes === 0 && this.stored.runs.length === 0;
  }

  get(key: Key, hash = hashIdAt(key.view, 0, key.length)): Uint8Array | undefined {
    const address = this.find(hash, key.bytes, key.view, 0, key.length);
    return address === 0 ? undefined : this.entries.valueOf(address);
  }

  /** @param value undefined deletes the key */
  set(key: Key, value: Uint8Array | undefined, hash = hashIdAt(key.view, 0, key.length)): void {
    const { entries } = this;
    const address = this.make(hash, key.bytes, key.length, value?.length ?? 0);
    if (value === undefined) entries.mark(address, marks.deleted);
    else entries.slabOf(address).bytes.set(value, entries.valueAt(address));
    this.insert(address, entries.find(hash, key.view, key.length));
  }

  /** The entry of a key, loaded if necessary. 0 if the key does not exist. */
  find(hash: number, bytes: Uint8Array, view: DataView, from: number, to: number): Address {
    const { entries } = this;
    const address = entries.find(hash, view, to - from, from);
    if (address === 0) {
      const row = this.stored.find(hash, bytes, from, to);
      return row === undefined ? 0 : this.load(row);
    }
    if (entries.hasMark(address, marks.deleted)) return 0;
    entries.mark(address, marks.used);
    return address;
  }

  /** Loads a stored row into the cache, which must not have an entry for its key yet. */
  load(row: Row): Address {
    const { entries } = this;
    const { hash, bytes: key, keyAt, valueAt } = row;
    const hasOverflow = overflowBytesOf(this.format, row) > 0;
    const rest = hasOverflow ? checkedOverflow(this, row, this.overflow.find(hash, key, keyAt, valueAt)) : noKey;
    const inlineBytes = row.end - valueAt;
    const address = entries.make(hash, key, valueAt - keyAt, inlineBytes + rest.length, keyAt);
    const { bytes } = entries.slabOf(address);
    copyBytes(row.bytes, valueAt, row.end, bytes, entries.valueAt(address));
    if (hasOverflow) bytes.set(rest, entries.valueAt(address) + inlineBytes);
    entries.add(address);
    return address;
  }

  /** Speeds up the next lookups of these hashes. @param areCold most of their keys are not cached */
  prefetch(hashes: readonly number[], areCold = false): void {
    if (hashes.length < PREFETCHED_MIN) return;
    if (this.entries.currentBytes > 0) this.entries.prefetch(scratchCopyOf(hashes));
    if (areCold) this.stored.prefetch(scratchCopyOf(hashes));
  }

  /**
   * Allocates an entry for `insert`. Open views capture the contents first, because a view sees every entry allocated
   * before its capture.
   */
  make(hash: number, key: Uint8Array, keyBytes: number, valueBytes: number, keyFrom = 0): Address {
    this.freezeViews();
    return this.entries.make(hash, key, keyBytes, valueBytes, keyFrom);
  }

  /**
   * Publishes an entry from `make`, once its value is written.
   * @param old the cached entry with the same key, or 0
   * @param hasSameOverflow whether the separately stored end of the value is unchanged from `old`
   */
  insert(address: Address, old: Address, hasSameOverflow = false): void {
    if (old === 0) {
      this.entries.add(address);
      this.changes.add(address);
    } else {
      this.entries.mark(address, this.#marksAfter(old) & (hasSameOverflow ? STORAGE_MARKS : ~marks.sameOverflow));
      this.changes.replace(old, address);
    }
    this.#noteExpiry(address);
  }

  /**
   * Returns an entry with the same value, truncated or extended to `valueBytes`, that the caller may modify. It is a
   * copy only if necessary. The expiry and the overflow must stay the same.
   */
  edit(address: Address, valueBytes = this.entries.valueBytesOf(address)): Address {
    const { entries, changes } = this;
    this.freezeViews();
    const isFresh = changes.isFresh(address);
    const isShared = entries.isSeen(address) || (!isFresh && entries.hasMark(address, marks.changed));
    if (isShared || !entries.resize(address, valueBytes)) {
      const copy = entries.make(
        entries.hashOf(address),
        entries.keyOf(address),
        entries.keyBytesOf(address),
        valueBytes,
      );
      entries.slabOf(copy).bytes.set(entries.valueOf(address).subarray(0, valueBytes), entries.valueAt(copy));
      this.insert(copy, address, true);
      return copy;
    }
    if (!isFresh) {
      entries.mark(address, STORAGE_MARKS, false);
      entries.mark(address, this.#marksAfter(address));
      changes.add(address);
      this.#noteExpiry(address);
    }
    return address;
  }

  /** A copy that shares the stored runs but has no cache, so that holding it does not keep this table's cache in memory. */
  withoutEntries(): StoredTable {
    const { format, stored, overflow, compactors } = this;
    return { format, stored, overflow, compactors, changes: new Changes(0, format.partitions) };
  }

  /** The caller must close the view. */
  openView(): TableView {
    return new TableView(this, this.#unfrozen);
  }

  /** Makes the open views capture the current contents. Call it before every change. */
  freezeViews(): void {
    if (this.#unfrozen.size > 0) for (const view of this.#unfrozen) view.freeze();
  }

  /**
   * The flags for the entry that replaces `old`. They tell which rows the key will have on disk when a checkpoint
   * writes that entry.
   */
  #marksAfter(old: Address): number {
    const { entries } = this;
    if (this.changes.isFresh(old)) return entries.marksOf(old) & STORAGE_MARKS;
    if (entries.hasMark(old, marks.deleted)) return 0;
    const overflowBytes = this.format.overflow?.sizeOf(entries.slabOf(old).view, entries.valueAt(old)) ?? 0;
    return overflowBytes > 0 ? STORAGE_MARKS : marks.stored;
  }

  #noteExpiry(address: Address): void {
    const { entries, format } = this;
    if (format.expiryOf === undefined || entries.hasMark(address, marks.deleted)) return;
    this.changes.noteExpiry(address, format.expiryOf(entries.slabOf(address).view, entries.valueAt(address)));
  }
}

function scratchCopyOf(hashes: readonly number[]): Uint32Array {
  const copy = prefetched.subarray(0, hashes.length);
  for (let i = 0; i < copy.length; i += 1) copy[i] = hashes[i] as number;
  return copy;
}

import { invariant } from '@holdfast/base';
import { sinceVersion } from '@holdfast/protocol';
import { type Address, marks, type Table } from '@holdfast/tables';
import { utf8OfId } from '../bytes.ts';
import type { MachineState } from '../machine-state.ts';
import type { SessionRecord } from '../types.ts';
import type { AccessTable } from './access-table.ts';
import { hasOverflowRow, headAt, headBytesOf, type ViewedBytes, writeHead } from './record-codec.ts';
import { RECORD_HEAD_AT, StoredRecord, writePreface } from './stored-record.ts';

/** How many sessions to prefetch together. In a larger group, some would be evicted from the L1 cache before use. */
export const GROUP_LENGTH = 24;

interface CacheUse {
  readonly usedBytes: number;
  readonly budgetBytes: number;
  /** The size of the read counts that no checkpoint has written. */
  readonly dirtyAccessBytes: number;
}

/** Reads and writes the rows of a session table as records. */
export class RecordStore {
  /** A restore swaps in a new table. */
  table: Table;
  /** Undefined in the store for a restore's uncommitted sessions. */
  readonly accesses: AccessTable | undefined;
  readonly #state: Pick<MachineState, 'version'>;

  constructor(table: Table, state: Pick<MachineState, 'version'>, accesses?: AccessTable) {
    this.table = table;
    this.accesses = accesses;
    this.#state = state;
  }

  /**
   * Whether per-field revisions are decoded as in state machine versions 1 to 3. Pass it to every `StoredRecord` that a
   * command sees.
   */
  get hasLegacyFields(): boolean {
    return this.#state.version < sinceVersion.boundedFields;
  }

  /** Memory held by changes since the last checkpoint. */
  get dirtyBytes(): number {
    return this.table.changes.sizeBytes;
  }

  get memory(): CacheUse {
    const { currentBytes, memoryBytes } = this.table.entries;
    const dirtyAccessBytes = this.accesses?.table.changes.sizeBytes ?? 0;
    return {
      usedBytes: currentBytes + (this.accesses?.table.entries.currentBytes ?? 0),
      budgetBytes: memoryBytes,
      dirtyAccessBytes,
    };
  }

  /** Invalidates all records that were returned so far. Not allowed while a command is applied. */
  freeMemory(): void {
    this.accesses?.table.entries.freeMemory();
    this.table.entries.freeMemory();
  }

  /** Returns the session even if it has expired. The record is valid until the next `freeMemory`. */
  get(id: string, idHash: number): StoredRecord | undefined {
    const { bytes, view, length } = utf8OfId(id);
    const address = this.table.find(idHash, bytes, view, 0, length);
    return address === 0 ? undefined : this.recordAt(address, id, idHash).including(this.accesses?.readsOf);
  }

  /** Like `get`, for an encoded ID. The result has an empty `id`, and omits the reads counted in `accesses`. */
  getByBytes({ bytes, view }: ViewedBytes, from: number, to: number, idHash: number): StoredRecord | undefined {
    const address = this.table.find(idHash, bytes, view, from, to);
    return address === 0 ? undefined : this.recordAt(address, '', idHash);
  }

  /** Speeds up the next lookups of these hashes. @param withReads their read counts will be needed too */
  prefetch(idHashes: readonly number[], withReads = true): void {
    this.table.prefetch(idHashes);
    if (withReads) this.accesses?.table.prefetch(idHashes);
  }

  /** Like `get`, but first evicts from the cache, so that reads alone cannot overfill it. For use between commands. */
  evictAndGet(id: string, idHash: number): StoredRecord | undefined {
    if (this.table.entries.hasNew || this.accesses?.table.entries.hasNew) this.freeMemory();
    return this.get(id, idHash);
  }

  /** Adds or replaces a session. @param before what this store's `get` returned since the last `freeMemory` */
  put(record: SessionRecord, before?: SessionRecord): void {
    const { entries } = this.table;
    const { id, idHash, data } = record;
    const { bytes, view, length } = utf8OfId(id);
    const isFound = before instanceof StoredRecord && before.id === id && entries.isCurrent(before.address);
    const old = isFound ? before.address : entries.find(idHash, view, length);
    const headBytes = headBytesOf(record);
    const address = this.table.make(idHash, bytes, length, RECORD_HEAD_AT + headBytes + record.sizeBytes);
    const slab = entries.slabOf(address);
    const start = entries.valueAt(address);
    writePreface(slab, start, record, headBytes);
    const dataAt = writeHead(record, slab, start + RECORD_HEAD_AT);
    invariant(dataAt === start + RECORD_HEAD_AT + headBytes, 'the head of a record does not have its computed size');
    invariant(data.length === record.sizeBytes, 'the data of a record does not have its declared size');
    slab.bytes.set(data, dataAt);
    const mayShareData = hasOverflowRow(record) && old !== 0 && !entries.hasMark(old, marks.deleted);
    this.table.insert(address, old, mayShareData && this.recordAt(old, id, idHash).isData(data));
    this.accesses?.remove(record);
  }

  remove(record: SessionRecord): void {
    this.table.set(utf8OfId(record.id), undefined, record.idHash);
    this.accesses?.remove(record);
  }

  /** Counts reads in the session's own row, in place if possible. */
  countAccess(record: StoredRecord, lastAccessedAt: number, accessCount: number): void {
    const { entries } = this.table;
    const address = this.table.edit(record.address);
    const { view } = entries.slabOf(address);
    const head = entries.valueAt(address) + RECORD_HEAD_AT;
    view.setFloat64(head + headAt.lastAccessedAt, lastAccessedAt);
    view.setFloat64(head + headAt.accessCount, accessCount);
  }

  recordAt(address: Address, id: string, idHash: number): StoredRecord {
    const { entries, format } = this.table;
    const shard = idHash % format.partitions;
    const slab = entries.slabOf(address);
    return new StoredRecord(id, idHash, shard, address, slab, entries.valueAt(address), this.hasLegacyFields);
  }
}

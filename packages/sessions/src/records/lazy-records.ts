/** Lets commands read large sessions without loading them into the cache, where they would stay until the next eviction. */

import { viewOf } from '@holdfast/base';
import { pooledCopy } from '@holdfast/protocol';
import { checkedOverflow, marks, overflowBytesOf, Row } from '@holdfast/tables';
import { utf8OfId } from '../bytes.ts';
import { LOOKUP_BYTES, type WorkMeter } from '../commands/work-meter.ts';
import type { SessionRecord } from '../types.ts';
import { hasOverflowRow } from './record-codec.ts';
import type { RecordStore } from './record-store.ts';
import { StoredRecord } from './stored-record.ts';

/**
 * Larger rows, and rows whose data is stored separately, bypass the cache. A row gets this large only by listing the
 * revisions of its data's fields.
 */
const CACHED_ROW_BYTES_MAX = 4_096;

/** A large session that is on disk but not cached. If its data has a separate row, that is read on demand. */
class ColdRecord extends StoredRecord {
  readonly head: Row;
  readonly #read: (record: ColdRecord) => Uint8Array;

  constructor(id: string, row: Row, hasLegacyFields: boolean, read: (record: ColdRecord) => Uint8Array) {
    // Copy the row. A view would keep its whole disk block in memory, and a command may hold many of these records.
    const head = new Row();
    head.bytes = pooledCopy(row.value);
    head.view = viewOf(head.bytes);
    super(id, row.hash, row.partition, 0, head, 0, hasLegacyFields);
    this.head = head;
    this.#read = read;
  }

  override get data(): Uint8Array {
    return hasOverflowRow(this) ? this.#read(this) : super.data;
  }
}

/** The record store as commands use it. Records are valid until the end of the command. */
export class LazyRecords {
  readonly #records: RecordStore;
  readonly #work: WorkMeter | undefined;
  #lastRead: { readonly record: ColdRecord; readonly data: Uint8Array } | undefined;
  /** Maps data that was read on demand to the record that it came from. */
  readonly #origins = new WeakMap<Uint8Array, ColdRecord>();

  constructor(records: RecordStore, work?: WorkMeter) {
    this.#records = records;
    this.#work = work;
  }

  /** Charges the work budget for the lookup and the session's metadata, but not for its data. */
  get(id: string, idHash: number): SessionRecord | undefined {
    const record = this.#find(id, idHash)?.including(this.#records.accesses?.readsOf);
    // Load the read counts now. Replacing the session deletes them, but the command may still read the old record.
    record?.laterReads();
    return record;
  }

  #find(id: string, idHash: number): StoredRecord | undefined {
    const { table, hasLegacyFields } = this.#records;
    const { entries, stored, format } = table;
    const { bytes, view, length } = utf8OfId(id);
    let address = entries.find(idHash, view, length);
    this.#work?.charge(LOOKUP_BYTES);
    if (address === 0) {
      const row = stored.find(idHash, bytes, 0, length);
      if (row === undefined) return undefined;
      const rowBytes = row.end - row.valueAt;
      const overflowBytes = overflowBytesOf(format, row);
      if (overflowBytes > 0 || rowBytes > CACHED_ROW_BYTES_MAX) {
        const cold = new ColdRecord(id, row, hasLegacyFields, this.#read);
        this.#work?.charge(rowBytes + overflowBytes - cold.sizeBytes);
        return cold;
      }
      address = table.load(row);
    }
    if (entries.hasMark(address, marks.deleted)) return undefined;
    entries.mark(address, marks.used);
    const record = this.#records.recordAt(address, id, idHash);
    this.#work?.charge(entries.valueBytesOf(address) - record.sizeBytes);
    return record;
  }

  /** @param before what `get` returned for the same ID */
  write(before: SessionRecord | undefined, after: SessionRecord | undefined): void {
    const cold = before instanceof ColdRecord ? before : undefined;
    const isUncached = cold !== undefined && this.#addressOf(cold) === 0;
    if (after !== undefined) this.#records.put(after, cold === undefined ? before : undefined);
    else if (before !== undefined) this.#records.remove(before);
    if (!isUncached) return;
    // Flag in the new cache entry which of the session's rows are already on disk. The checkpoint then need not read
    // the old data. If the data is unchanged, as after a touch, it need not rewrite it either.
    const sameOverflow = after !== undefined && this.#origins.get(after.data) === cold ? marks.sameOverflow : 0;
    const overflow = hasOverflowRow(cold) ? marks.storedOverflow | sameOverflow : 0;
    this.#records.table.entries.mark(this.#addressOf(cold), marks.stored | overflow);
  }

  endCommand(): void {
    this.#lastRead = undefined;
  }

  /** Reads a record's data, even after its replacement or removal: stored rows do not change during a log entry. */
  readonly #read = (record: ColdRecord): Uint8Array => {
    if (this.#lastRead?.record === record) return this.#lastRead.data;
    const { table } = this.#records;
    const { bytes, length } = utf8OfId(record.id);
    const data = checkedOverflow(table, record.head, table.overflow.find(record.idHash, bytes, 0, length));
    this.#lastRead = { record, data };
    this.#origins.set(data, record);
    return data;
  };

  #addressOf({ id, idHash }: SessionRecord): number {
    const { view, length } = utf8OfId(id);
    return this.#records.table.entries.find(idHash, view, length);
  }
}

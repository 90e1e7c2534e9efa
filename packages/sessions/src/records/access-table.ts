/**
 * How often and when each session was read since its last write. A separate table lets reads be counted without loading
 * sessions. The key is the session ID, and the value is f64 `createdRevision`, f64 count, f64 time of the last read.
 * `StoredRecord` adds the row to its own statistics. The session's next write stores the sum and deletes the row.
 *
 * A row whose session was deleted or recreated is ignored. Nodes may differ in these stale rows, so snapshots omit
 * them, and the state hashes do not cover this table.
 */
import type { AccessRow, AccessRows } from '@holdfast/protocol';
import { type Address, marks, type Row, type Table } from '@holdfast/tables';
import { utf8OfId } from '../bytes.ts';
import type { SessionReads, SessionRecord } from '../types.ts';
import { headAt } from './record-codec.ts';
import { RECORD_HEAD_AT, type ReadsOf } from './stored-record.ts';

export const ACCESS_VALUE_BYTES = 24;
const at = { createdRevision: 0, count: 8, lastAccessedAt: 16 } as const;

/** Decodes a row's value. Undefined if it belongs to another session with the same ID. */
export function readsIn(view: DataView, valueAt: number, createdRevision: number): SessionReads | undefined {
  if (view.getFloat64(valueAt + at.createdRevision) !== createdRevision) return undefined;
  return {
    accessCount: view.getFloat64(valueAt + at.count),
    lastAccessedAt: view.getFloat64(valueAt + at.lastAccessedAt),
  };
}

/** The rows must have equal keys. */
export function isAccessOf(access: Row, { view, valueAt }: Row): boolean {
  return access.view.getFloat64(access.valueAt + at.createdRevision) === createdRevisionAt(view, valueAt);
}

export class AccessTable {
  /** A restore swaps in a new table. */
  table: Table;

  constructor(table: Table) {
    this.table = table;
  }

  readonly readsOf: ReadsOf = (record) => {
    const { entries } = this.table;
    const { bytes, view, length } = utf8OfId(record.id);
    const address = this.table.find(record.idHash, bytes, view, 0, length);
    if (address === 0) return undefined;
    return readsIn(entries.slabOf(address).view, entries.valueAt(address), record.createdRevision);
  };

  /** Adds the read count and access time from one row of an `access` command. */
  add(sessions: Table, accesses: AccessRows, row: AccessRow, idHash: number): void {
    const { table } = this;
    const { entries } = table;
    const [from, to] = [accesses.idFrom(row), accesses.after(row)];
    const createdRevision = accesses.createdRevision(row);
    const found = table.find(idHash, accesses.bytes, accesses.view, from, to);
    const known =
      found === 0 ? undefined : readsIn(entries.slabOf(found).view, entries.valueAt(found), createdRevision);
    let address: Address;
    if (known !== undefined) address = table.edit(found);
    else {
      // Ignore the reads if their session is gone. If this table has a row with another `createdRevision`, the key was
      // recreated, so load the session to see which revision is current. If this table has no row, avoid a disk read:
      // look for the session only in the cache and the hash index.
      const session =
        found === 0
          ? sessions.entries.find(idHash, accesses.view, to - from, from)
          : sessions.find(idHash, accesses.bytes, accesses.view, from, to);
      const mayExist =
        session === 0 ? found === 0 && sessions.stored.has(idHash) : isAt(sessions, session, createdRevision);
      if (!mayExist) return;
      address = table.make(idHash, accesses.bytes, to - from, ACCESS_VALUE_BYTES, from);
    }
    const { view } = entries.slabOf(address);
    const valueAt = entries.valueAt(address);
    const count = Math.min((known?.accessCount ?? 0) + accesses.count(row), Number.MAX_SAFE_INTEGER);
    view.setFloat64(valueAt + at.createdRevision, createdRevision);
    view.setFloat64(valueAt + at.count, count);
    view.setFloat64(valueAt + at.lastAccessedAt, Math.max(known?.lastAccessedAt ?? 0, accesses.lastAccessedAt(row)));
    if (known === undefined) table.insert(address, entries.find(idHash, accesses.view, to - from, from));
  }

  /** Deletes the row of a session that is being replaced or removed. */
  remove({ id, idHash }: SessionRecord): void {
    const key = utf8OfId(id);
    if (this.table.find(idHash, key.bytes, key.view, 0, key.length) !== 0) this.table.set(key, undefined, idHash);
  }
}

function isAt({ entries }: Table, session: Address, createdRevision: number): boolean {
  if (entries.hasMark(session, marks.deleted)) return false;
  return createdRevisionAt(entries.slabOf(session).view, entries.valueAt(session)) === createdRevision;
}

function createdRevisionAt(view: DataView, valueAt: number): number {
  return view.getFloat64(valueAt + RECORD_HEAD_AT + headAt.createdRevision);
}

import { MergeCursor } from './blocks/merge-cursor.ts';
import { Row } from './blocks/row.ts';
import { RunWriter } from './blocks/run-writer.ts';
import { changeCursors, pointToEntry } from './change-cursor.ts';
import { AddressList } from './memory/address-list.ts';
import type { ChangesView } from './memory/changes.ts';
import { marks } from './memory/entries.ts';
import type { Address } from './memory/heap.ts';
import type { Pacer } from './pacer.ts';
import { overflowBytesOf, type TableParts } from './table-parts.ts';

/**
 * Writes a checkpoint's changed cache entries to disk as a sorted run, and removes the rows that they replace. Readers
 * never see the intermediate states, because the changed entries hide those rows until the end.
 * @returns the bytes written
 */
export async function writeChanges(table: TableParts, frozen: ChangesView, pacer: Pacer): Promise<number> {
  const { format, changes, stored } = table;
  const { entries } = changes;
  const writer = new RunWriter(stored, pacer);
  const overflowing = new AddressList();
  const deletions = new AddressList();
  // Deletions write no row, so they are set aside before the sorting.
  const isWritten = (_: unknown, address: Address): boolean => {
    if (!entries.hasMark(address, marks.deleted)) return true;
    deletions.push(address);
    return false;
  };
  for (const lists of frozen.lists) {
    if (lists === undefined) continue;
    const cursor = new MergeCursor(await changeCursors(table, lists, pacer, isWritten));
    for (let row = cursor.next(); row !== undefined; row = cursor.next()) {
      const overflowBytes = overflowBytesOf(format, row);
      removeReplaced(table, row, pacer);
      if (overflowBytes > 0 && !entries.hasMark(row.address, marks.sameOverflow)) overflowing.push(row.address);
      if (writer.add(row, row.valueAt, row.end - overflowBytes)) await writer.catchUp();
    }
  }
  await writer.endSegment();
  for (let i = 0, row = new Row(); i < deletions.length; i += 1) {
    removeReplaced(table, pointToEntry(row, table, deletions.at(i)), pacer);
    if (pacer.spend(1)) await pacer.pause();
  }
  const overflowBytes = await writeOverflow(table, overflowing, pacer);
  await changes.end(frozen, pacer);
  return writer.writtenBytes + overflowBytes;
}

function removeReplaced({ format, changes: { entries }, stored, overflow }: TableParts, row: Row, pacer: Pacer): void {
  const { address } = row;
  // `marks.stored` means that the key had a row on disk, but the table may since have discarded it as expired.
  stored.removeKey(row, entries.hasMark(address, marks.stored) && format.discardsExpired !== true, pacer);
  if (!entries.hasMark(address, marks.sameOverflow))
    overflow.removeKey(row, entries.hasMark(address, marks.storedOverflow), pacer);
}

async function writeOverflow(table: TableParts, addresses: AddressList, pacer: Pacer): Promise<number> {
  const writer = new RunWriter(table.overflow, pacer);
  const row = new Row();
  for (let i = 0; i < addresses.length; i += 1) {
    pointToEntry(row, table, addresses.at(i));
    if (writer.add(row, row.end - overflowBytesOf(table.format, row))) await writer.catchUp();
  }
  await writer.endSegment();
  return writer.writtenBytes;
}

import { MergeCursor } from './blocks/merge-cursor.ts';
import { Row } from './blocks/row.ts';
import { RunWriter } from './blocks/run-writer.ts';
import { changeCursors, pointToEntry } from './change-cursor.ts';
import { AddressList } from './memory/address-list.ts';
import type { ChangesView } from './memory/changes.ts';
import { marks } from './memory/entries.ts';
import type { Pacer } from './pacer.ts';
import { overflowBytesOf, type TableParts } from './table-parts.ts';

/**
 * Writes a checkpoint's changed cache entries to disk as a sorted run, and removes the rows that they replace. Readers
 * never see the intermediate states, because the changed entries hide those rows until the end.
 * @returns the bytes written
 */
export async function writeChanges(table: TableParts, frozen: ChangesView, pacer: Pacer): Promise<number> {
  const { format, changes, stored, overflow } = table;
  const { entries } = changes;
  const writer = new RunWriter(stored, pacer);
  const overflowing = new AddressList();
  for (const lists of frozen.lists) {
    if (lists === undefined) continue;
    const cursor = new MergeCursor(await changeCursors(table, lists, pacer));
    for (let row = cursor.next(); row !== undefined; row = cursor.next()) {
      const { address } = row;
      const isDeleted = entries.hasMark(address, marks.deleted);
      const overflowBytes = isDeleted ? 0 : overflowBytesOf(format, row);
      // `marks.stored` means that the key had a row on disk, but the table may since have discarded it as expired.
      stored.removeKey(row, entries.hasMark(address, marks.stored) && format.discardsExpired !== true, pacer);
      if (!entries.hasMark(address, marks.sameOverflow)) {
        overflow.removeKey(row, entries.hasMark(address, marks.storedOverflow), pacer);
        if (overflowBytes > 0) overflowing.push(address);
      }
      if (isDeleted ? pacer.spend(1) : writer.add(row, row.valueAt, row.end - overflowBytes)) await writer.catchUp();
    }
  }
  await writer.endSegment();
  const overflowBytes = await writeOverflow(table, overflowing, pacer);
  await changes.end(frozen, pacer);
  return writer.writtenBytes + overflowBytes;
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

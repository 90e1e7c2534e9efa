import { type Cursor, Row } from './blocks/row.ts';
import type { Entries } from './memory/entries.ts';
import type { Address } from './memory/heap.ts';
import { SORT_LENGTH_MAX, sortByKey } from './memory/key-order.ts';
import type { Pacer } from './pacer.ts';
import type { TableParts } from './table-parts.ts';

export function pointToEntry(row: Row, { changes: { entries }, format }: TableParts, address: Address): Row {
  const { bytes, view } = entries.slabOf(address);
  row.bytes = bytes;
  row.view = view;
  row.valueAt = entries.valueAt(address);
  row.keyAt = row.valueAt - entries.keyBytesOf(address);
  row.end = row.valueAt + entries.valueBytesOf(address);
  row.hash = entries.hashOf(address);
  row.partition = row.hash % format.partitions;
  row.address = address;
  return row;
}

class ChangeCursor implements Cursor {
  readonly #table: TableParts;
  readonly #addresses: Uint32Array;
  readonly #row = new Row();
  #next = 0;

  constructor(table: TableParts, addresses: Uint32Array) {
    this.#table = table;
    this.#addresses = addresses;
  }

  next(): Row | undefined {
    if (this.#next === this.#addresses.length) return undefined;
    return pointToEntry(this.#row, this.#table, this.#addresses[this.#next++] as number);
  }
}

/** Collects the cursors of `sortedChunks`, and lets other work run between chunks. */
export async function changeCursors(...parameters: Parameters<typeof sortedChunks>): Promise<Cursor[]> {
  const [, , pacer] = parameters;
  const cursors: Cursor[] = [];
  for (const cursor of sortedChunks(...parameters)) {
    cursors.push(cursor);
    if (pacer.spend(0)) await pacer.pause();
  }
  return cursors;
}

/** Sorts a frozen view of one partition's changes (`lists`) in bounded chunks, and yields a cursor for each chunk. */
export function* sortedChunks(
  table: TableParts,
  lists: readonly Uint32Array[],
  pacer: Pacer,
  isWanted: (entries: Entries, address: Address) => boolean = () => true,
): Generator<Cursor> {
  const { entries } = table.changes;
  for (const list of lists) {
    for (let from = 0; from < list.length;) {
      const chunk: Address[] = [];
      let keyBytes = 0;
      const first = from;
      for (; from < list.length && from - first < SORT_LENGTH_MAX && keyBytes < 64 * SORT_LENGTH_MAX; from += 1) {
        const address = list[from] as number;
        if (address === 0 || !isWanted(entries, address)) continue;
        chunk.push(address);
        keyBytes += entries.keyBytesOf(address);
      }
      const addresses = new Uint32Array(chunk);
      sortByKey(entries, addresses);
      pacer.spend((from - first) / 4, keyBytes);
      yield new ChangeCursor(table, addresses);
    }
  }
}

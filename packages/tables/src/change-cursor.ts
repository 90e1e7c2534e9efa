import { type Cursor, Row } from './blocks/row.ts';
import type { Entries } from './memory/entries.ts';
import type { Place } from './memory/heap.ts';
import { sortByKey, sortLengthMax } from './memory/key-order.ts';
import type { Pacer } from './pacer.ts';
import type { TableParts } from './table-parts.ts';

/** Points `row` to an entry. */
export function pointToEntry(row: Row, { changes: { entries }, format }: TableParts, place: Place): Row {
  const { bytes, view } = entries.slabOf(place);
  row.bytes = bytes;
  row.view = view;
  row.valueAt = entries.valueAt(place);
  row.keyAt = row.valueAt - entries.keyBytesOf(place);
  row.end = row.valueAt + entries.valueBytesOf(place);
  row.hash = entries.hashOf(place);
  row.partition = row.hash % format.partitions;
  row.place = place;
  return row;
}

class ChangeCursor implements Cursor {
  readonly #table: TableParts;
  readonly #places: Uint32Array;
  readonly #row = new Row();
  #next = 0;

  constructor(table: TableParts, places: Uint32Array) {
    this.#table = table;
    this.#places = places;
  }

  next(): Row | undefined {
    if (this.#next === this.#places.length) return undefined;
    return pointToEntry(this.#row, this.#table, this.#places[this.#next++] as number);
  }
}

/** Like `sortedChunks`, with pauses. */
export async function changeCursors(...parameters: Parameters<typeof sortedPieces>): Promise<Cursor[]> {
  const [, , pacer] = parameters;
  const cursors: Cursor[] = [];
  for (const cursor of sortedPieces(...parameters)) {
    cursors.push(cursor);
    if (pacer.spend(0)) await pacer.pause();
  }
  return cursors;
}

/** Sorts the frozen changes of one partition in chunks of bounded size, and yields a cursor for each chunk. */
export function* sortedPieces(
  table: TableParts,
  lists: readonly Uint32Array[],
  pacer: Pacer,
  isWanted: (entries: Entries, place: Place) => boolean = () => true,
): Generator<Cursor> {
  const { entries } = table.changes;
  for (const list of lists) {
    for (let from = 0; from < list.length; ) {
      const piece: Place[] = [];
      let keyBytes = 0;
      const first = from;
      for (; from < list.length && from - first < sortLengthMax && keyBytes < 64 * sortLengthMax; from += 1) {
        const place = list[from] as number;
        if (place === 0 || !isWanted(entries, place)) continue;
        piece.push(place);
        keyBytes += entries.keyBytesOf(place);
      }
      const places = new Uint32Array(piece);
      sortByKey(entries, places);
      pacer.spend((from - first) / 4, keyBytes);
      yield new ChangeCursor(table, places);
    }
  }
}

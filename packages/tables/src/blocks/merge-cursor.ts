import type { Cursor, Row } from './row.ts';

interface Source {
  readonly cursor: Cursor;
  row: Row;
}

/** Merges sorted cursors. If a row in memory and a stored row have the same key, only the one in memory is returned. */
export class MergeCursor implements Cursor {
  /** A binary min-heap. */
  readonly #heap: Source[] = [];
  #isStarted = false;

  constructor(cursors: readonly Cursor[]) {
    for (const cursor of cursors) {
      const row = cursor.next();
      if (row !== undefined) this.#heap.push({ cursor, row });
    }
    this.#heap.sort(compare);
  }

  next(): Row | undefined {
    const heap = this.#heap;
    const previous = heap[0]?.row;
    if (this.#isStarted && previous !== undefined) {
      const { bytes, keyAt, valueAt, hash } = previous;
      this.#advance();
      const row = heap[0]?.row;
      if (row?.hash === hash && row.compareKey(bytes, keyAt, valueAt) === 0) this.#advance();
    }
    this.#isStarted = true;
    return heap[0]?.row;
  }

  #advance(): void {
    const heap = this.#heap;
    let source = heap[0] as Source;
    const row = source.cursor.next();
    if (row === undefined) source = heap.pop() as Source;
    else source.row = row;
    if (heap.length === 0) return;
    let at = 0;
    for (let child = 1; child < heap.length; child = 2 * at + 1) {
      if (child + 1 < heap.length && compare(heap[child + 1] as Source, heap[child] as Source) < 0) child += 1;
      if (compare(source, heap[child] as Source) <= 0) break;
      heap[at] = heap[child] as Source;
      at = child;
    }
    heap[at] = source;
  }
}

function compare(left: Source, right: Source): number {
  return left.row.compare(right.row) || left.row.location - right.row.location;
}

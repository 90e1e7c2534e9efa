import { viewOf } from '@holdfast/base';

export const noKey: Uint8Array = new Uint8Array(0);
const noView = viewOf(noKey);

/**
 * Points to a key and its value, which are adjacent in a disk block or in a slab of the cache's heap. Cursors reuse one
 * row for all records.
 */
export class Row {
  bytes = noKey;
  view = noView;
  keyAt = 0;
  valueAt = 0;
  end = 0;
  hash = 0;
  /** Rows are ordered by partition, then by key. The partition of a session is its shard. */
  partition = 0;
  /**
   * Identifies a stored row: the number of its segment (a range of blocks) in the high bits, the row number in the low
   * bits. 0 for a row in a slab.
   */
  location = 0;
  /** The row's heap address, or 0 for a row in a block. */
  address = 0;

  get key(): Uint8Array {
    return this.bytes.subarray(this.keyAt, this.valueAt);
  }

  get value(): Uint8Array {
    return this.bytes.subarray(this.valueAt, this.end);
  }

  compareKey(key: Uint8Array, from = 0, to = key.length): number {
    return compareRanges(this.bytes, this.keyAt, this.valueAt, key, from, to);
  }

  compare(other: Row): number {
    return this.partition - other.partition || this.compareKey(other.bytes, other.keyAt, other.valueAt);
  }
}

export function compareRanges(
  left: Uint8Array,
  leftAt: number,
  leftEnd: number,
  right: Uint8Array,
  rightAt: number,
  rightEnd: number,
): number {
  const length = Math.min(leftEnd - leftAt, rightEnd - rightAt);
  for (let i = 0; i < length; i += 1) {
    const difference = (left[leftAt + i] as number) - (right[rightAt + i] as number);
    if (difference !== 0) return difference;
  }
  return leftEnd - leftAt - (rightEnd - rightAt);
}

/** Iterates over rows in order. */
export interface Cursor {
  /** The result is valid until the next call. */
  next(): Row | undefined;
}

/** Describes how a table's rows are partitioned, and indexed by expiry and label. */
export interface RowFormat {
  readonly partitions: number;
  /** Infinity if the row does not expire. */
  readonly expiryOf?: (view: DataView, valueAt: number) => number;
  /** Calls `add` with the hash of each of the row's labels (a session's user and tags), by which scans can filter. */
  readonly labelsOf?: (view: DataView, valueAt: number, add: (labelHash: number) => void) => void;
}

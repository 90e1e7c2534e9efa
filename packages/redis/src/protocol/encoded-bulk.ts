/**
 * Encodes GET replies back to back into a shared chunk, as the values are read. A pipeline's replies within one chunk
 * then form one byte range, which can be sent without a copy.
 */
import { setText } from '@holdfast/protocol';

export const BULK_CHUNK_BYTES = 32_768;
const VALUE_BYTES_MAX = BULK_CHUNK_BYTES / 4;
const HEAD_BYTES_MIN = '$0\r\n'.length;

let chunk = Buffer.alloc(0);
let usedBytes = 0;

/** A bulk string, which is the same in both protocol versions, as a range of a shared chunk. */
export class EncodedBulk {
  readonly chunk: Buffer;
  readonly from: number;
  readonly to: number;
  readonly valueBytes: number;

  constructor(chunk: Buffer, from: number, to: number, valueBytes: number) {
    this.chunk = chunk;
    this.from = from;
    this.to = to;
    this.valueBytes = valueBytes;
  }
}

/** Encodes `data`, without its first `skippedBytes`, as a bulk string. Returns undefined for a large value. */
export function encodeBulk(data: Uint8Array, skippedBytes: number): EncodedBulk | undefined {
  const valueBytes = data.length - skippedBytes;
  if (valueBytes < 0 || valueBytes > VALUE_BYTES_MAX || skippedBytes > HEAD_BYTES_MIN) return undefined;
  const digits = String(valueBytes);
  const headBytes = digits.length + 3;
  if (usedBytes + headBytes + valueBytes + 2 > chunk.length) {
    chunk = Buffer.allocUnsafeSlow(BULK_CHUNK_BYTES);
    usedBytes = 0;
  }
  const from = usedBytes;
  const valueAt = from + headBytes;
  usedBytes = valueAt + valueBytes + 2;
  // Copy all of `data`, and overwrite the skipped bytes with the RESP header. That is cheaper than creating a subarray.
  chunk.set(data, valueAt - skippedBytes);
  chunk[from] = 0x24;
  setText(chunk, from + 1, digits);
  endLine(valueAt);
  endLine(usedBytes);
  return new EncodedBulk(chunk, from, usedBytes, valueBytes);
}

function endLine(end: number): void {
  chunk[end - 2] = 0x0d;
  chunk[end - 1] = 0x0a;
}

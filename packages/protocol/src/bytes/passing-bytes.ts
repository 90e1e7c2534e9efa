import { markAsUntransferable } from 'node:worker_threads';

const poolBytes = 32_768;
let pool = new ArrayBuffer(0);
let used = poolBytes;

/** Zeros, for what is sent or copied soon. Small pieces share their memory: each allocation costs a microsecond. */
export function passingBytes(sizeBytes: number): Uint8Array {
  if (sizeBytes > poolBytes / 4) return new Uint8Array(sizeBytes);
  // One such size would make the pieces of all others overlap.
  if (sizeBytes >>> 0 !== sizeBytes) throw new RangeError(`${sizeBytes} is not a valid byte count`);
  if (used + sizeBytes >= poolBytes) {
    pool = new ArrayBuffer(poolBytes);
    // Who passes a piece on to another thread must not take the others along.
    markAsUntransferable(pool);
    used = 0;
  }
  used += sizeBytes;
  return new Uint8Array(pool, used - sizeBytes, sizeBytes);
}

export function passingCopy(bytes: Uint8Array): Uint8Array {
  const copy = passingBytes(bytes.length);
  copy.set(bytes);
  return copy;
}

import { markAsUntransferable } from 'node:worker_threads';

const POOL_BYTES = 32_768;
let pool = new ArrayBuffer(0);
let used = POOL_BYTES;

/** Zeroed bytes for short-lived use. Small arrays share a pool, because each allocation costs a microsecond. */
export function pooledBytes(sizeBytes: number): Uint8Array {
  if (sizeBytes > POOL_BYTES / 4) return new Uint8Array(sizeBytes);
  // A negative or fractional size would make later allocations overlap.
  if (sizeBytes >>> 0 !== sizeBytes) throw new RangeError(`${sizeBytes} is not a valid byte count`);
  if (used + sizeBytes >= POOL_BYTES) {
    pool = new ArrayBuffer(POOL_BYTES);
    // Transferring one array to another thread must not detach the rest of the pool.
    markAsUntransferable(pool);
    used = 0;
  }
  used += sizeBytes;
  return new Uint8Array(pool, used - sizeBytes, sizeBytes);
}

export function pooledCopy(bytes: Uint8Array): Uint8Array {
  const copy = pooledBytes(bytes.length);
  copy.set(bytes);
  return copy;
}

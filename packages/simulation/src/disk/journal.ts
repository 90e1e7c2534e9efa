/** The file format of the simulated engine. Each batch is a u32 length, a u32 checksum and its changes. */
import { crc32 } from 'node:zlib';

/** A put, or a deletion if the value is undefined. The key's bytes are held as a Latin-1 string. */
export type Change = readonly [key: string, value: Uint8Array | undefined];

const HEADER_BYTES = 8;
const DELETED = -1;

/** Each change is a u32 key length, an i32 value length, the key and the value. */
export function encodeBatch(changes: readonly Change[]): Buffer {
  const size = changes.reduce(
    (sum, [key, value]) => sum + HEADER_BYTES + key.length + (value?.length ?? 0),
    HEADER_BYTES,
  );
  const bytes = Buffer.allocUnsafe(size);
  let at = HEADER_BYTES;
  for (const [key, value] of changes) {
    at = bytes.writeUInt32LE(key.length, at);
    at = bytes.writeInt32LE(value?.length ?? DELETED, at);
    at += bytes.write(key, at, 'latin1');
    if (value === undefined) continue;
    bytes.set(value, at);
    at += value.length;
  }
  bytes.writeUInt32LE(size, 0);
  bytes.writeUInt32LE(crc32(bytes.subarray(HEADER_BYTES)), 4);
  return bytes;
}

/** Returns the changes of all batches before the first torn one. */
export function decodeJournal(bytes: Buffer): Change[] {
  const changes: Change[] = [];
  for (let at = 0; at + HEADER_BYTES <= bytes.length;) {
    const end = at + bytes.readUInt32LE(at);
    const checksum = bytes.readUInt32LE(at + 4);
    at += HEADER_BYTES;
    if (end < at || end > bytes.length || crc32(bytes.subarray(at, end)) !== checksum) break;
    while (at < end) {
      const valueAt = at + HEADER_BYTES + bytes.readUInt32LE(at);
      const length = bytes.readInt32LE(at + 4);
      const key = bytes.toString('latin1', at + HEADER_BYTES, valueAt);
      at = valueAt + Math.max(0, length);
      changes.push([key, length === DELETED ? undefined : bytes.subarray(valueAt, at)]);
    }
  }
  return changes;
}

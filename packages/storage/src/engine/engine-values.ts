import { checksum, viewOf } from '../bytes/bytes.ts';

/**
 * Every unencrypted value begins with a checksum, because LevelDB does not verify its blocks on reads. The checksum
 * also covers the key, to detect a value under the wrong key.
 */
const CHECKSUM_BYTES = 4;

/** Reused for all but large values, because an allocation would dominate the cost of wrapping. */
const scratch = new Uint8Array(131_072);

export function wrapValue(key: Uint8Array, ...parts: readonly Uint8Array[]): Uint8Array {
  return wrapInScratch(key, parts).slice();
}

/** Prepends the checksum. The result is valid only until the next value is wrapped. */
export function wrapInScratch(key: Uint8Array, parts: readonly Uint8Array[]): Uint8Array {
  let end = CHECKSUM_BYTES + key.length;
  for (const part of parts) end += part.length;
  // Lay out [4 spare bytes][key][value], so that one call checksums key and value. The checksum then overwrites the 4
  // bytes before the value, and the result is a view of [checksum][value].
  const bytes = end <= scratch.length ? scratch : new Uint8Array(end);
  bytes.set(key, CHECKSUM_BYTES);
  let at = CHECKSUM_BYTES + key.length;
  for (const part of parts) {
    bytes.set(part, at);
    at += part.length;
  }
  const sum = checksum(bytes.subarray(CHECKSUM_BYTES, end));
  const stored = bytes.subarray(key.length, end);
  stored[0] = sum;
  stored[1] = sum >>> 8;
  stored[2] = sum >>> 16;
  stored[3] = sum >>> 24;
  return stored;
}

/** Returns a view of the value, or undefined if the checksum does not match. */
export function unwrapValue(key: Uint8Array, stored: Uint8Array): Uint8Array | undefined {
  if (stored.length < CHECKSUM_BYTES) return undefined;
  const value = stored.subarray(CHECKSUM_BYTES);
  return viewOf(stored).getUint32(0, true) === checksum(value, checksum(key)) ? value : undefined;
}

import { checksum, viewOf } from '../bytes/bytes.ts';

/**
 * Every stored value begins with a checksum over its key and itself: LevelDB hands out a flipped bit without a word
 * (it does not check its blocks on reads), and a value under another key would be as wrong.
 */
const CHECKSUM_BYTES = 4;

/** For all but large values: memory of its own would cost more than all else about one. */
const scratch = new Uint8Array(131_072);

export function wrapValue(key: Uint8Array, ...parts: readonly Uint8Array[]): Uint8Array {
  return wrapInPassing(key, parts).slice();
}

/** Good until the next value is wrapped. */
export function wrapInPassing(key: Uint8Array, parts: readonly Uint8Array[]): Uint8Array {
  let end = CHECKSUM_BYTES + key.length;
  for (const part of parts) end += part.length;
  // Key and value side by side are summed in one call. The sum then takes the place before the value.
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

/** The value in `stored`, a view; undefined when it is not what was once stored under `key`. */
export function unwrapValue(key: Uint8Array, stored: Uint8Array): Uint8Array | undefined {
  if (stored.length < CHECKSUM_BYTES) return undefined;
  const value = stored.subarray(CHECKSUM_BYTES);
  return viewOf(stored).getUint32(0, true) === checksum(value, checksum(key)) ? value : undefined;
}

/** Whether this is the key of an immutable data block: it begins with `ff fe` and ends with an ascending block number. */
export function isBlockKey(key: Uint8Array): boolean {
  return key[0] === 0xff && key[1] === 0xfe;
}

/** Reads the block number from the key's last 6 bytes, which are big-endian. */
export function blockNumberOf(key: Uint8Array): number {
  return key.subarray(-6).reduce((number, byte) => number * 256 + byte, 0);
}

/** Keys that begin with `ff fe` hold immutable data blocks. They end with an ascending, big-endian block number. */
export function isBlockKey(key: Uint8Array): boolean {
  return key[0] === 0xff && key[1] === 0xfe;
}

/** The low 48 bits of a block key. */
export function blockNumberOf(key: Uint8Array): number {
  return key.subarray(-6).reduce((number, byte) => number * 256 + byte, 0);
}

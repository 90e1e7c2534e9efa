/** The keys under which tables are stored in the engine. None contains user data. */

const kinds = { root: 16, block: 32, bitmap: 33 } as const;
/** The length of every key's prefix: two marker bytes, and one byte for the kind of key. */
export const KEY_PREFIX_BYTES = 3;

export const rootKey = newKey(kinds.root);

/**
 * Each new block gets a higher key, and block keys sort before all keys that get overwritten. LevelDB's new SST files
 * therefore do not overlap the files of older blocks, so it need not compact those files.
 */
export function blockKey(number: number): Uint8Array {
  const key = numberedKey(kinds.block, number, 6);
  key[1] = 0xfe;
  return key;
}

export function bitmapKey(firstBlock: number): Uint8Array {
  return numberedKey(kinds.bitmap, firstBlock, 6);
}

export function numberedKey(kind: number, number: number, numberBytes: number): Uint8Array {
  const key = newKey(kind, numberBytes);
  for (let at = key.length - 1, rest = number; at >= KEY_PREFIX_BYTES; at -= 1, rest = Math.floor(rest / 256))
    key[at] = rest;
  return key;
}

export function newKey(kind: number, restBytes = 0): Uint8Array {
  const key = new Uint8Array(KEY_PREFIX_BYTES + restBytes);
  key[0] = 0xff;
  key[1] = 0xff;
  key[2] = kind;
  return key;
}

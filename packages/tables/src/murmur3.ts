/** The hash of table keys. It is stored and replicated, so it must never change. */

/** MurmurHash3, x86, 32 bits (Austin Appleby, public domain), over `bytes` up to `length`. */
export function murmur3(bytes: Uint8Array, length: number, seed: number): number {
  return hashIdAt(new DataView(bytes.buffer, bytes.byteOffset, length), 0, length, seed);
}

export function hashIdAt(view: DataView, from: number, to: number, seed = 0): number {
  let hash = seed | 0;
  let next = from;
  for (; next + 4 <= to; next += 4) hash = mix(hash, view.getInt32(next, true));
  let tail = 0;
  for (let i = to - 1; i >= next; i--) tail = (tail << 8) | view.getUint8(i);
  return finish(hash ^ scramble(tail) ^ (to - from));
}

/** Adds one 32-bit word to a running hash. */
export function mix(hash: number, word: number): number {
  // Stay within signed 32 bits, or V8 would allocate a heap number for every call.
  const mixed = hash ^ scramble(word);
  return (Math.imul((mixed << 13) | (mixed >>> 19), 5) + 0xe6546b64) | 0;
}

/** Spreads every bit over the whole hash; the result is not negative. */
export function finish(hash: number): number {
  hash ^= hash >>> 16;
  hash = Math.imul(hash, 0x85ebca6b);
  hash ^= hash >>> 13;
  hash = Math.imul(hash, 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}

export function scramble(word: number): number {
  const spread = Math.imul(word, 0xcc9e2d51);
  return Math.imul((spread << 15) | (spread >>> 17), 0x1b873593);
}

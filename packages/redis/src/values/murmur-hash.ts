/** MurmurHash64A, computed on 32-bit halves because BigInt would allocate at every step. */

const FACTOR_HIGH = 0xc6a4a793;
const FACTOR_LOW = 0x5bd1e995;

/** A mutable 64-bit integer. */
class Word {
  high = 0;
  low = 0;

  xor(high: number, low: number): this {
    this.high ^= high;
    this.low ^= low;
    return this;
  }

  /** `word ^= word >>> 47` */
  fold(): this {
    return this.xor(0, this.high >>> 15);
  }

  /** Multiplies by the hash's constant, modulo 2^64. */
  multiply(): this {
    const { high, low } = this;
    // Each partial product has at most 47 bits, so a double holds it exactly.
    const carry = ((low >>> 16) * FACTOR_LOW + Math.floor(((low & 0xffff) * FACTOR_LOW) / 0x10000)) / 0x10000;
    this.high = ((carry | 0) + Math.imul(low, FACTOR_HIGH) + Math.imul(high, FACTOR_LOW)) | 0;
    this.low = Math.imul(low, FACTOR_LOW);
    return this;
  }
}

/** Takes a 32-bit seed, and returns the hash's halves as signed integers. */
export function murmurHash64(bytes: Uint8Array, seed: number): { readonly high: number; readonly low: number } {
  const hash = new Word().xor(0, bytes.length).multiply().xor(0, seed);
  const block = new Word();
  for (let at = 0; at < bytes.length; at += 8) {
    block.low = paddedInt32(bytes, at);
    block.high = paddedInt32(bytes, at + 4);
    if (at + 8 <= bytes.length) block.multiply().fold().multiply();
    hash.xor(block.high, block.low).multiply();
  }
  return hash.fold().multiply().fold();
}

/** Little-endian, with zeros beyond the end. */
function paddedInt32(bytes: Uint8Array, at: number): number {
  return (bytes[at] ?? 0) | ((bytes[at + 1] ?? 0) << 8) | ((bytes[at + 2] ?? 0) << 16) | ((bytes[at + 3] ?? 0) << 24);
}

import { finish } from '../murmur3.ts';

/**
 * A new filter has up to 0.5% false positives. After two calls of `halve`, it has 4 to 8 bits per key and up to 15%
 * false positives. `PROBES` is optimal for 4 bits.
 */
const BITS_PER_KEY = 16;
const PROBES = 3;

/** A Bloom filter of key hashes. Its size is a power of two, so that it can be halved without the keys. */
export class BloomFilter {
  #bits: Uint8Array;

  constructor(keys: number) {
    this.#bits = new Uint8Array(2 ** Math.ceil(Math.log2(Math.max(1, (keys * BITS_PER_KEY) / 8))));
  }

  get sizeBytes(): number {
    return this.#bits.length;
  }

  add(hash: number): void {
    const bits = this.#bits;
    const step = finish(hash) | 1;
    for (let i = 0, bit = hash | 0; i < PROBES; i += 1, bit = (bit + step) | 0) {
      const at = (bit >>> 3) & (bits.length - 1);
      bits[at] = (bits[at] as number) | (1 << (bit & 7));
    }
  }

  mayHave(hash: number): boolean {
    const bits = this.#bits;
    const step = finish(hash) | 1;
    for (let i = 0, bit = hash | 0; i < PROBES; i += 1, bit = (bit + step) | 0) {
      if (((bits[(bit >>> 3) & (bits.length - 1)] as number) & (1 << (bit & 7))) === 0) return false;
    }
    return true;
  }

  /** Halves the filter's size, unless it is one byte already. This raises the rate of false positives. */
  halve(): void {
    const bits = this.#bits;
    if (bits.length === 1) return;
    const half = bits.slice(bits.length / 2);
    for (let at = 0; at < half.length; at += 1) half[at] = (half[at] as number) | (bits[at] as number);
    this.#bits = half;
  }
}

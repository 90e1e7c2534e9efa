/** IDs, names, values and sizes at the edges of our encodings, for the simulator, property tests and stress tests. */
import type { Random } from '../world/random.ts';

/** Lengths at which a MessagePack format, a fixed-width field, a fast path or a size limit reaches its maximum. */
const edges = [1, 16, 32, 64, 128, 256, 512, 1_024, 32_768, 45_056, 65_536, 131_072, 1_048_576, 3_145_728, 8_388_608];
const BYTE_ORDER_MARK = '\uFEFF';
/** Characters that decoders, patterns, protocols or JavaScript objects treat specially. */
const prefixes = ['', '', BYTE_ORDER_MARK, BYTE_ORDER_MARK.repeat(2), '\0', '\uFFFD', '\uFFFF', '\r\n', '*', '%2F'];
/** Characters of one to four bytes in UTF-8. */
const fillers = ['k', 'k', 'é', '€', '😀'];
const reservedNames = ['__proto__', 'constructor', 'toString', 'length', '0', '-0', '4294967295'];
const invalidUtf8 = [[0xff], [0x80], [0xc0, 0x80], [0xed, 0xa0, 0x80], [0xe2, 0x82], [0xf4, 0x90, 0x80, 0x80]];
const integerBits = [5, 7, 8, 15, 16, 31, 32, 53, 63];

const encoder = new TextEncoder();

export class BoundaryInputs {
  readonly #random: Random;

  constructor(random: Random) {
    this.#random = random;
  }

  /** A random size from 0 to `max`, at most 2 away from `max` or from one of `edges`. */
  size(max: number): number {
    const edge = this.#random.pick([...edges.filter((length) => length < max), max]);
    return Math.max(0, Math.min(max, edge - 2 + this.#random.below(5)));
  }

  /** Well-formed text of a boundary length in UTF-8, not empty. An ASCII `suffix` can make it unique. */
  text(bytesMax: number, suffix = ''): string {
    return this.#textOf(Math.max(1, this.size(bytesMax) - suffix.length)) + suffix;
  }

  /** Distinct names of equal length, often `bytesMax`, which must be at least 16. */
  series(count: number, bytesMax: number): string[] {
    const digits = String(count).length;
    const sizeBytes = this.#random.chance(0.5) ? bytesMax : this.size(bytesMax);
    const start = this.#textOf(Math.max(1, sizeBytes - digits));
    return Array.from({ length: count }, (_, i) => start + String(i).padStart(digits, '0'));
  }

  /** A name that a lossy decoder or a truncated length would confuse with `name`. At most three bytes longer. */
  twin(name: string): string {
    return this.#random.pick([BYTE_ORDER_MARK + name, BYTE_ORDER_MARK + name, `${name}\0`, `${name}k`]);
  }

  #textOf(sizeBytes: number): string {
    const prefix = this.#random.pick(prefixes.filter((text) => byteLength(text) <= sizeBytes));
    const filler = this.#random.pick(fillers);
    const freeBytes = sizeBytes - byteLength(prefix);
    const width = byteLength(filler);
    return prefix + filler.repeat(Math.floor(freeBytes / width)) + 'k'.repeat(freeBytes % width);
  }

  /** A field name: like `text`, or a name that JavaScript objects treat specially. */
  name(bytesMax: number): string {
    const reserved = this.#random.pick(reservedNames);
    return reserved.length <= bytesMax && this.#random.chance(0.15) ? reserved : this.text(bytesMax);
  }

  /** Distinct IDs or names, among them pairs that a lossy decoder or a truncated length would confuse. */
  names(count: number, bytesMax: number): string[] {
    const names = new Set<string>();
    while (names.size < count) {
      const name = this.name(bytesMax);
      const twin = this.twin(name);
      names.add(name);
      if (names.size < count && byteLength(twin) <= bytesMax) names.add(twin);
    }
    return [...names];
  }

  /** A Redis key, member or value: text, text with invalid UTF-8 in it, or random bytes. Not empty. */
  bytes(bytesMax: number): Uint8Array {
    const bytes = encoder.encode(this.text(bytesMax));
    const kind = this.#random.below(4);
    if (kind === 0) return this.#random.bytes(bytes.length);
    if (kind === 1) {
      const invalid = this.#random.pick(invalidUtf8).slice(0, bytes.length);
      bytes.set(invalid, this.#random.pick([0, bytes.length - invalid.length]));
    }
    return bytes;
  }

  /** A random integer of either sign. Its magnitude is at most 1 away from a power of two at which an encoding changes. */
  integer(): bigint {
    const magnitude = 2n ** BigInt(this.#random.pick(integerBits)) + BigInt(this.#random.below(3) - 1);
    return this.#random.chance(0.5) ? magnitude : -magnitude;
  }
}

function byteLength(text: string): number {
  return encoder.encode(text).length;
}

import type { Address } from './heap.ts';

/** The top bits of a hash select a sub-table, called a segment. Each grows on its own, so that no rehash takes long. */
const SEGMENT_BITS = 8;
const SEGMENT_SHIFT = 32 - SEGMENT_BITS;
const SLOTS_MIN = 8;
const SEGMENTS = 1 << SEGMENT_BITS;
/** Shared by all unused segments, and never written. */
const noSlots = new Uint32Array(2);

/** A hash table from key hashes to addresses, with linear probing. It does not store the keys. */
export class AddressTable {
  size = 0;
  readonly #isWanted: (address: Address) => boolean;
  /** For each segment, pairs of hash and address. Address 0 marks an empty slot. */
  readonly #slots = Array.from({ length: SEGMENTS }, (): Uint32Array => noSlots);
  readonly #counts = new Uint32Array(SEGMENTS);

  /** @param isWanted whether `find` should stop at this address, whose hash matches */
  constructor(isWanted: (address: Address) => boolean) {
    this.#isWanted = isWanted;
  }

  /** Returns 0 if there is no match. */
  find(hash: number): Address {
    const slots = this.#slotsOf(hash);
    const mask = slots.length - 1;
    for (let at = homeOf(hash) & mask; ; at = (at + 2) & mask) {
      const address = slots[at + 1] as number;
      if (address === 0) return 0;
      if (slots[at] === hash && this.#isWanted(address)) return address;
    }
  }

  has(hash: number): boolean {
    const slots = this.#slotsOf(hash);
    const mask = slots.length - 1;
    for (let at = homeOf(hash) & mask; slots[at + 1] !== 0; at = (at + 2) & mask) if (slots[at] === hash) return true;
    return false;
  }

  /** The address with this hash, or 0 unless there is exactly one. */
  only(hash: number): Address {
    const slots = this.#slotsOf(hash);
    const mask = slots.length - 1;
    let found = 0;
    for (let at = homeOf(hash) & mask; slots[at + 1] !== 0; at = (at + 2) & mask) {
      if (slots[at] !== hash) continue;
      if (found !== 0) return 0;
      found = slots[at + 1] as number;
    }
    return found;
  }

  /** Loads the slots of `hashes` into the CPU cache. Overwrites each hash with its first matching address, or with 0. */
  prefetch(hashes: Uint32Array): void {
    let sum = 0;
    for (let i = 0; i < hashes.length; i += 1) {
      const hash = hashes[i] as number;
      const slots = this.#slotsOf(hash);
      sum |= slots[(homeOf(hash) & (slots.length - 1)) + 1] as number;
    }
    for (let i = 0; i < hashes.length; i += 1) {
      const hash = hashes[i] as number;
      const slots = sum === 0 ? noSlots : this.#slotsOf(hash);
      let at = homeOf(hash) & (slots.length - 1);
      while (slots[at + 1] !== 0 && slots[at] !== hash) at = (at + 2) & (slots.length - 1);
      hashes[i] = slots[at + 1] as number;
    }
  }

  add(hash: number, address: Address): void {
    const slots = this.#slotsOf(hash);
    if (this.#count(hash, 1) * 8 > slots.length * 3) this.#slots[hash >>> SEGMENT_SHIFT] = grown(slots);
    insert(this.#slotsOf(hash), hash, address);
  }

  replace(hash: number, address: Address, by: Address): void {
    const slots = this.#slotsOf(hash);
    slots[this.#slotOf(slots, hash, address) + 1] = by;
  }

  remove(hash: number, address: Address): void {
    const slots = this.#slotsOf(hash);
    const mask = slots.length - 1;
    this.#count(hash, -1);
    // A lookup stops at the first empty slot, so fill the hole by shifting later entries back. An entry must not move
    // before its home slot, where lookups for it start.
    let hole = this.#slotOf(slots, hash, address);
    for (let at = (hole + 2) & mask; slots[at + 1] !== 0; at = (at + 2) & mask) {
      const wanted = homeOf(slots[at] as number) & mask;
      if (((at - wanted) & mask) < ((at - hole) & mask)) continue;
      slots[hole] = slots[at] as number;
      slots[hole + 1] = slots[at + 1] as number;
      hole = at;
    }
    slots[hole + 1] = 0;
  }

  /** Visits up to `steps` slots, wrapping around at the end, until `visit` returns false. @returns the next call's `from` */
  walk(from: number, steps: number, visit: (address: Address) => boolean): number {
    let segment = from >>> SEGMENT_SHIFT;
    let at = from & ((1 << SEGMENT_SHIFT) - 1);
    for (let left = steps; left > 0; left -= 1) {
      const slots = this.#slots[segment] as Uint32Array;
      if (slots === noSlots || 2 * at >= slots.length) {
        segment = (segment + 1) & (SEGMENTS - 1);
        at = 0;
        continue;
      }
      const address = slots[2 * at + 1] as number;
      at += 1;
      if (address !== 0 && !visit(address)) break;
    }
    return ((segment << SEGMENT_SHIFT) | at) >>> 0;
  }

  #slotsOf(hash: number): Uint32Array {
    return this.#slots[hash >>> SEGMENT_SHIFT] as Uint32Array;
  }

  /** Returns the new number of addresses in the segment. */
  #count(hash: number, change: number): number {
    const count = (this.#counts[hash >>> SEGMENT_SHIFT] as number) + change;
    this.#counts[hash >>> SEGMENT_SHIFT] = count;
    this.size += change;
    return count;
  }

  #slotOf(slots: Uint32Array, hash: number, address: Address): number {
    const mask = slots.length - 1;
    let at = homeOf(hash) & mask;
    while (slots[at + 1] !== address) {
      if (slots[at + 1] === 0) throw new Error(`address ${address} is not in the table`);
      at = (at + 2) & mask;
    }
    return at;
  }
}

/** The first slot to probe. The hash is remixed, because keys often arrive shard by shard, with equal low hash bits. */
function homeOf(hash: number): number {
  return (Math.imul(hash, 0x9e3779b1) >>> 12) << 1;
}

function insert(slots: Uint32Array, hash: number, address: Address): void {
  const mask = slots.length - 1;
  let at = homeOf(hash) & mask;
  while (slots[at + 1] !== 0) at = (at + 2) & mask;
  slots[at] = hash;
  slots[at + 1] = address;
}

function grown(slots: Uint32Array): Uint32Array {
  const larger = new Uint32Array(2 * Math.max(SLOTS_MIN, slots.length));
  for (let at = 0; at < slots.length; at += 2) {
    const address = slots[at + 1] as number;
    if (address !== 0) insert(larger, slots[at] as number, address);
  }
  return larger;
}

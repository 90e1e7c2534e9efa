import { type Cache, Threshold } from '@holdfast/base';

const trackedKeys = new Threshold('redis.trackedKeys', 1_000_000, [1, 4]);
/** The approximate memory per (key, reader) pair, excluding the key's name. */
const ITEM_OVERHEAD_BYTES = 160;
/** A full table evicts up to this many extra keys, because finding a Map's oldest key must skip its deleted slots. */
const EVICTION_BATCH_KEYS = 1_024;

/** Which clients may have cached which keys. When it is full, it evicts the oldest keys. */
export class TrackingTable<Reader> implements Cache {
  sizeBytes = 0;
  /** The number of (key, reader) pairs. */
  items = 0;
  /** Most keys have one reader, and an array of one is much smaller than a set. */
  readonly #readers = new Map<string, readonly [Reader] | Set<Reader>>();
  readonly #ids = new Map<Reader, Set<string>>();
  readonly #onEvicted: (id: string, reader: Reader) => void;
  #sizeBytesMax: number;
  #keysMax: number | undefined;

  constructor(sizeBytesMax: number, onEvicted: (id: string, reader: Reader) => void) {
    this.#sizeBytesMax = sizeBytesMax;
    this.#onEvicted = onEvicted;
  }

  get keys(): number {
    return this.#readers.size;
  }

  get ids(): string[] {
    return [...this.#readers.keys()];
  }

  /** The limit on tracked keys. With 0, only the table's memory is limited. */
  get keysMax(): number {
    return this.#keysMax ?? trackedKeys.value;
  }

  set keysMax(keysMax: number) {
    this.#keysMax = keysMax;
    this.#evict();
  }

  resize(sizeBytesMax: number): void {
    this.#sizeBytesMax = sizeBytesMax;
    this.#evict();
  }

  hasKeysOf(reader: Reader): boolean {
    return (this.#ids.get(reader)?.size ?? 0) > 0;
  }

  /** Whether this reader, or by default any, may have cached the key. */
  has(id: string, reader?: Reader): boolean {
    return (reader === undefined ? this.#readers : this.#ids.get(reader))?.has(id) === true;
  }

  add(id: string, reader: Reader): void {
    const ids = this.#ids.get(reader) ?? new Set<string>();
    if (ids.has(id)) return;
    this.#ids.set(reader, ids.add(id));
    const readers = this.#readers.get(id);
    if (readers instanceof Set) readers.add(reader);
    else this.#readers.set(id, readers === undefined ? [reader] : new Set([...readers, reader]));
    this.#count(id, 1);
    this.#evict();
  }

  take(id: string): Iterable<Reader> | undefined {
    const readers = this.#readers.get(id);
    if (readers === undefined) return undefined;
    this.#readers.delete(id);
    for (const reader of readers) {
      this.#ids.get(reader)?.delete(id);
      this.#count(id, -1);
    }
    return readers;
  }

  removeReader(reader: Reader): void {
    const ids = this.#ids.get(reader);
    this.#ids.delete(reader);
    // If this reader owns every entry, clear the table: deleting the keys one by one would block the node.
    if (ids?.size === this.items) {
      this.#readers.clear();
      this.items = 0;
      this.sizeBytes = 0;
      return;
    }
    for (const id of ids ?? []) {
      const readers = this.#readers.get(id);
      if (readers instanceof Set && readers.size > 1) readers.delete(reader);
      else this.#readers.delete(id);
      this.#count(id, -1);
    }
  }

  #count(id: string, items: 1 | -1): void {
    this.items += items;
    this.sizeBytes += items * (ITEM_OVERHEAD_BYTES + 2 * id.length);
  }

  #isFull(spareKeys: number): boolean {
    const { keysMax } = this;
    if (keysMax > 0 && this.keys + spareKeys > keysMax) return true;
    return this.sizeBytes + spareKeys * ITEM_OVERHEAD_BYTES > this.#sizeBytesMax;
  }

  #evict(): void {
    if (!this.#isFull(0)) return;
    trackedKeys.hits += 1;
    const limit = Math.min(this.keysMax || this.keys, this.keys);
    const spareKeys = Math.min(EVICTION_BATCH_KEYS, limit >> 6);
    for (const id of this.#readers.keys()) {
      if (!this.#isFull(spareKeys)) return;
      for (const reader of this.take(id) ?? []) this.#onEvicted(id, reader);
    }
  }
}

import type { Cache } from '@holdfast/base';

/** A map that evicts its least recently used entries beyond a total size. */
export class BoundedCache<Key, Value> implements Cache {
  /** The size limit before any `resize`. */
  readonly fullSize: number;
  readonly #entries = new Map<Key, Value>();
  #sizeMax: number;
  readonly #sizeOf: (value: Value) => number;
  #size = 0;

  constructor(sizeMax: number, sizeOf: (value: Value) => number) {
    this.fullSize = sizeMax;
    this.#sizeMax = sizeMax;
    this.#sizeOf = sizeOf;
  }

  get sizeBytes(): number {
    return this.#size;
  }

  resize(sizeMax: number): void {
    this.#sizeMax = sizeMax;
    this.#evict();
  }

  get(key: Key): Value | undefined {
    const value = this.#entries.get(key);
    if (value !== undefined) this.set(key, value);
    return value;
  }

  set(key: Key, value: Value): void {
    this.#delete(key);
    this.#entries.set(key, value);
    this.#size += this.#sizeOf(value);
    this.#evict();
  }

  clear(): void {
    this.#entries.clear();
    this.#size = 0;
  }

  /** Keeps the newest entry unless it exceeds `fullSize`, so that a large script can still run in a shrunken cache. */
  #evict(): void {
    if (this.#size <= this.#sizeMax) return;
    for (const oldest of this.#entries.keys()) {
      if (this.#entries.size === 1 && this.#size <= this.fullSize) return;
      this.#delete(oldest);
      if (this.#size <= this.#sizeMax) return;
    }
  }

  #delete(key: Key): void {
    const value = this.#entries.get(key);
    if (value !== undefined) this.#size -= this.#sizeOf(value);
    this.#entries.delete(key);
  }
}

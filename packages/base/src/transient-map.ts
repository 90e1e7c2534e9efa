const SETS_PER_MAP_MIN = 256;

/**
 * A map for entries that live only milliseconds. A long-lived `Map` moves to V8's old generation. Each rehash then
 * leaves a discarded table there, which keeps its entries alive until a full GC. To avoid that, this class periodically
 * replaces its `Map` with a new one.
 */
export class TransientMap<Key, Value> {
  #map = new Map<Key, Value>();
  #sets = 0;

  get size(): number {
    return this.#map.size;
  }

  has(key: Key): boolean {
    return this.#map.has(key);
  }

  get(key: Key): Value | undefined {
    return this.#map.get(key);
  }

  set(key: Key, value: Value): void {
    this.#sets += 1;
    if (this.#sets > SETS_PER_MAP_MIN + 2 * this.#map.size) {
      this.#map = new Map(this.#map);
      this.#sets = 0;
    }
    this.#map.set(key, value);
  }

  delete(key: Key): boolean {
    return this.#map.delete(key);
  }

  clear(): void {
    this.#map.clear();
  }

  /** In insertion order. Do not call `set` while iterating. */
  values(): Iterable<Value> {
    return this.#map.values();
  }
}

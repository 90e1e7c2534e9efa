const setsPerMapMin = 256;

/**
 * A map for what comes and goes within milliseconds. One of JavaScript that has grown old leaves its outworn tables in
 * old memory, from where they keep alive what stood in them, until all memory is searched. This one moves to a new map
 * now and then, and so stays young.
 */
export class PassingMap<Key, Value> {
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
    if (this.#sets > setsPerMapMin + 2 * this.#map.size) {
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

  /** In the order of their coming. Nothing may be set while they are read. */
  values(): Iterable<Value> {
    return this.#map.values();
  }
}

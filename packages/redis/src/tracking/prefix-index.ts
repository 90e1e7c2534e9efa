/** Maps BCAST prefixes, as Latin-1 strings, to clients. Matching a key costs one lookup per distinct prefix length. */
export class PrefixIndex<Reader> {
  readonly #byLength = new Map<number, Map<string, Set<Reader>>>();

  get isEmpty(): boolean {
    return this.#byLength.size === 0;
  }

  get size(): number {
    return [...this.#byLength.values()].reduce((sum, { size }) => sum + size, 0);
  }

  add(prefix: string, reader: Reader): void {
    const prefixes = this.#byLength.get(prefix.length) ?? new Map<string, Set<Reader>>();
    this.#byLength.set(prefix.length, prefixes.set(prefix, (prefixes.get(prefix) ?? new Set<Reader>()).add(reader)));
  }

  remove(prefix: string, reader: Reader): void {
    const prefixes = this.#byLength.get(prefix.length);
    const readers = prefixes?.get(prefix);
    readers?.delete(reader);
    if (readers?.size === 0) prefixes?.delete(prefix);
    if (prefixes?.size === 0) this.#byLength.delete(prefix.length);
  }

  hasMatch(key: string): boolean {
    for (const [length, prefixes] of this.#byLength) if (prefixes.has(key.slice(0, length))) return true;
    return false;
  }

  forEachMatch(key: string, visit: (reader: Reader, prefix: string) => void): void {
    for (const [length, prefixes] of this.#byLength) {
      const prefix = key.slice(0, length);
      for (const reader of prefixes.get(prefix) ?? []) visit(reader, prefix);
    }
  }
}

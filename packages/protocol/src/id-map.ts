import { createHash } from 'node:crypto';

/** V8 hashes a longer string by its length alone, so a Map compares it with every key of that length. */
export const HASHED_LENGTH_MAX = 16_383;

type LongKey = { readonly id: string };
type Key = string | LongKey;

/** A map by session id whose lookups stay fast with many very long ids. */
export class IdMap<V> {
  readonly #values = new Map<Key, V>();
  #keysByDigest: Map<string, LongKey> | undefined;
  /** Cached, because callers look up one ID several times in a row. */
  #lastKey: LongKey | undefined;

  has(id: string): boolean {
    return this.#values.has(this.#keyOf(id));
  }

  get(id: string): V | undefined {
    return this.#values.get(this.#keyOf(id));
  }

  set(id: string, value: V): void {
    this.#values.set(this.#keyOf(id), value);
  }

  *keys(): Generator<string> {
    for (const [id] of this) yield id;
  }

  *[Symbol.iterator](): Generator<[string, V]> {
    for (const [key, value] of this.#values) yield [typeof key === 'string' ? key : key.id, value];
  }

  #keyOf(id: string): Key {
    if (id.length <= HASHED_LENGTH_MAX) return id;
    if (id === this.#lastKey?.id) return this.#lastKey;
    const digest = createHash('sha256').update(id).digest('base64');
    this.#keysByDigest ??= new Map();
    const key = this.#keysByDigest.get(digest) ?? { id };
    this.#keysByDigest.set(digest, key);
    this.#lastKey = key;
    return key;
  }
}

/** A hash, set, list or sorted set of the source, assembled from pages. */
import { createHash } from 'node:crypto';
import { type CollectionKind, type CollectionMember, isRequestError, legacyLimits } from '@holdfast/protocol';
import { encodeField, encodeText, encodeValue, fieldNameOf } from '@holdfast/redis/values';

/**
 * A larger collection is stored member by member, as if Redis commands had built it. If it were stored as one value,
 * every lookup would decode all members.
 */
const INLINE_MEMBERS_MAX = 128;
const empty = new Uint8Array(0);
const bytesOf = (text: string): Buffer => Buffer.from(text, 'latin1');

/** Holds bytes as Latin-1 strings, which take far less memory than buffers. */
export class SourceCollection {
  readonly kind: CollectionKind;
  sizeBytes = 0;
  /** The members, or the fields of a hash. */
  readonly #names: string[] = [];
  /**
   * Maps each of `#names` to its hash value or score, or to '' in a set. It also detects names that a scan repeats.
   * Unused for lists.
   */
  readonly #values = new Map<string, string>();
  #content: Uint8Array | undefined;

  constructor(kind: CollectionKind) {
    this.kind = kind;
  }

  get size(): number {
    return this.#names.length;
  }

  /** @param items as Redis returns them */
  add(items: readonly Buffer[]): void {
    const isPaired = this.kind === 'hash' || this.kind === 'zset';
    for (let i = 0; i < items.length; i += isPaired ? 2 : 1) {
      const name = items[i]?.toString('latin1') ?? '';
      const value = isPaired ? (items[i + 1]?.toString('latin1') ?? '') : '';
      if (!this.#values.has(name)) {
        this.#names.push(name);
        this.sizeBytes += name.length + value.length;
      }
      if (this.kind !== 'list') this.#values.set(name, value);
    }
  }

  /**
   * The bytes that are hashed to detect changes. They are equal for equal collections, whatever their scan order or
   * storage form.
   */
  get content(): Uint8Array {
    this.#content ??= this.toValue() ?? this.#hash();
    return this.#content;
  }

  /** One encoded value for a small hash or set, otherwise the collection itself. */
  get data(): Uint8Array | SourceCollection {
    return (this.size <= INLINE_MEMBERS_MAX ? this.toValue() : undefined) ?? this;
  }

  #hash(): Uint8Array {
    const hash = createHash('sha1').update(this.kind);
    for (const name of this.kind === 'list' ? this.#names : this.#names.sort()) {
      const value = this.#values.get(name) ?? '';
      hash.update(`${name.length},${value.length},${name}${value}`, 'latin1');
    }
    return hash.digest();
  }

  /** A hash or set of up to 1 MiB as one value. It is sorted, because the markers of imported keys hold its digest. */
  toValue(): Uint8Array | undefined {
    if (this.kind === 'list' || this.kind === 'zset' || this.sizeBytes + this.size > legacyLimits.valueBytesMax)
      return undefined;
    try {
      const data = encodeValue(this.kind === 'hash' ? this.#sortedFields() : new Set(this.#names.sort()));
      return data.length <= legacyLimits.valueBytesMax ? data : undefined;
    } catch (error) {
      // The encoded value has too many items.
      if (isRequestError(error)) return undefined;
      throw error;
    }
  }

  #sortedFields(): Map<string, Uint8Array> {
    const fields = Array.from(
      this.#values,
      ([name, value]) => [fieldNameOf(bytesOf(name)), encodeText(bytesOf(value))] as const,
    );
    return new Map(fields.sort(([left], [right]) => (left < right ? -1 : 1)));
  }

  *members(): Generator<CollectionMember> {
    for (const text of this.#names) {
      const [name, value] = [bytesOf(text), this.#values.get(text) ?? ''];
      if (this.kind === 'hash') yield { name: encodeField(name), value: encodeText(bytesOf(value)), score: 0 };
      else if (this.kind === 'set') yield { name: encodeText(name), value: empty, score: 0 };
      else if (this.kind === 'list') yield { name: empty, value: encodeText(name), score: 0 };
      else yield { name, value: empty, score: Number(value.replace('inf', 'Infinity')) };
    }
  }
}

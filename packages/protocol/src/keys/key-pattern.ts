import { excerpt } from '../bytes/text.ts';
import { invalid } from '../errors.ts';
import { checkText } from '../limits/check-values.ts';
import { scopeTest } from '../operations/shared/scope.ts';
import { endOfMatch, globSigns } from './glob-elements.ts';
import { keyOf } from './key-ids.ts';

export const PATTERN_BYTES_MAX = 1_024;
/** The most bytes of a key that a pattern compares. */
export const PATTERN_ELEMENTS_MAX = 256;
const BYTE_VALUES = 256;
const literalStart = /^(?:[^*?[\\]|\\.)*/su;

/** For each value of a byte, 1 if it matches. */
type Element = Uint8Array;
const anyByte: Element = new Uint8Array(BYTE_VALUES).fill(1);

/**
 * A Redis glob pattern with at most one `*`, for the keys of one database. The elements before the star are compared with
 * the start of a key and the others with its end, so a match never backtracks, and takes one step for each element.
 */
export class KeyPattern {
  /** The text with which every matching key begins. */
  readonly prefix: string;
  readonly #db: number;
  readonly #hasPrefix: (id: string) => boolean;
  readonly #head: Element[] = [];
  /** Undefined if the pattern has no star. */
  readonly #tail: Element[] | undefined;
  /** Whether the pattern is its prefix and a star, as most are. */
  readonly #isPrefix: boolean;

  /** @throws {RequestError} VALIDATION, TOO_LARGE */
  constructor(pattern: string, db: number) {
    checkText(pattern, 'the pattern', PATTERN_BYTES_MAX);
    if (/\p{Cc}/u.test(pattern)) throw invalid('the pattern contains a control character', 'match it with ?');
    const bytes = Buffer.from(pattern);
    for (let at = 0; at < bytes.length;) {
      if (bytes[at] === globSigns.STAR) {
        if (this.#tail?.length) throw invalid(`the pattern ${excerpt(pattern)} has more than one *`, ONE_STAR);
        this.#tail = [];
        at += 1;
        continue;
      }
      const element = new Uint8Array(BYTE_VALUES);
      for (let byte = 0; byte < BYTE_VALUES; byte += 1) element[byte] = Number(endOfMatch(bytes, at, byte) > 0);
      (this.#tail ?? this.#head).push(element);
      at = Math.abs(endOfMatch(bytes, at, 0));
    }
    if (this.#head.length + (this.#tail?.length ?? 0) > PATTERN_ELEMENTS_MAX)
      throw invalid(`the pattern compares more than ${PATTERN_ELEMENTS_MAX} bytes of a key`, 'replace some with *');
    this.prefix = (literalStart.exec(pattern)?.[0] ?? '').replace(/\\(.)/gsu, '$1');
    this.#db = db;
    this.#hasPrefix = scopeTest({ prefix: this.prefix, db });
    this.#isPrefix = this.#tail?.length === 0 && this.#head.length === Buffer.byteLength(this.prefix);
  }

  /** Whether the pattern matches the key that is stored under this session ID. */
  matches(id: string): boolean {
    if (!this.#hasPrefix(id)) return false;
    if (this.#isPrefix) return true;
    const key = cachedKeyOf(this.#db, id);
    if (key === undefined) return false;
    const [head, tail] = [this.#head, this.#tail];
    if (tail === undefined) return key.length === head.length && matchesAt(head, key, 0);
    const tailAt = key.length - tail.length;
    return tailAt >= head.length && matchesAt(head, key, 0) && matchesAt(tail, key, tailAt);
  }

  /** Whether some key matches both patterns. */
  overlaps(other: KeyPattern): boolean {
    const fixed = [this, other].find((each) => each.#tail === undefined);
    // If both have a star, a key can be so long that no head meets a tail.
    const length = fixed === undefined ? 2 * PATTERN_ELEMENTS_MAX : fixed.#head.length;
    const [ours, theirs] = [this.#elementsFor(length), other.#elementsFor(length)];
    if (this.#db !== other.#db || ours === undefined || theirs === undefined) return false;
    return ours.every((element, at) => element.some((isMatch, byte) => isMatch === 1 && theirs[at]?.[byte] === 1));
  }

  /** The element for each byte of a key of this length. Undefined if no such key matches. */
  #elementsFor(length: number): Element[] | undefined {
    const starBytes = length - this.#head.length - (this.#tail?.length ?? 0);
    if (starBytes < 0 || (starBytes > 0 && this.#tail === undefined)) return undefined;
    return [...this.#head, ...Array<Element>(starBytes).fill(anyByte), ...(this.#tail ?? [])];
  }
}

const ONE_STAR = 'use ? or [a-z] for parts of a fixed length, or set one policy for each prefix';

function matchesAt(elements: readonly Element[], key: Uint8Array, from: number): boolean {
  for (let at = 0; at < elements.length; at += 1) if (elements[at]?.[key[from + at] as number] !== 1) return false;
  return true;
}

let last: { readonly db: number; readonly id: string; readonly key: Buffer | undefined } | undefined;

/** Encodes a key only once while it is compared with several patterns. */
function cachedKeyOf(db: number, id: string): Buffer | undefined {
  if (last?.id !== id || last.db !== db) last = { db, id, key: keyOf(db, id) };
  return last.key;
}

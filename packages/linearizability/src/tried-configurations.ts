import type { SessionState } from './session-model.ts';

const FULL = 0xffff_ffff;

interface Tried {
  readonly state: SessionState;
  readonly added: readonly number[];
}

/**
 * The configurations that a search for a linearization has visited. An operation is required if it certainly took
 * effect, and optional otherwise. Optional operations with the same effect form a group. A configuration consists of
 * the required operations ordered so far, the resulting state, and the number of operations used from each group.
 */
export class TriedConfigurations {
  /** One bit per operation, set if the operation is ordered or optional. */
  readonly #bits: Uint32Array;
  readonly #initial: Uint32Array;
  /** All words of `#bits` below this index are full. */
  #firstWord = 0;
  /** All words of `#bits` above this index have their initial value. */
  #lastWord = 0;
  /** The visited configurations that no other one covers (see `isNew`), by ordered operations and session state. */
  readonly #tried = new Map<string, readonly Tried[]>();

  /**
   * @param size the total number of operations
   * @param numbers the required operations
   */
  constructor(size: number, numbers: Iterable<number>) {
    this.#bits = new Uint32Array((size >>> 5) + 1).fill(FULL);
    for (const number of numbers) this.remove(number);
    this.#initial = this.#bits.slice();
  }

  has(number: number): boolean {
    return (((this.#bits[number >>> 5] ?? 0) >>> (number & 31)) & 1) === 1;
  }

  add(number: number): void {
    const word = number >>> 5;
    this.#bits[word] = (this.#bits[word] ?? 0) | (1 << (number & 31));
    if (word > this.#lastWord) this.#lastWord = word;
  }

  remove(number: number): void {
    const word = number >>> 5;
    this.#bits[word] = (this.#bits[word] ?? 0) & ~(1 << (number & 31));
    if (word < this.#firstWord) this.#firstWord = word;
  }

  /**
   * Records the current configuration. Returns false if an earlier one covers it, that is, allowed every continuation
   * that it allows. A covering configuration has the same required operations and session, and at least the same
   * possible expiry times. It has also used at most as many optional operations from each group.
   *
   * @param added the number of ordered operations from each group of optional operations
   */
  isNew(state: SessionState, added: readonly number[]): boolean {
    const key = this.#key(`${state.writer} ${state.rev} ${state.ttlMs}`);
    const known = this.#tried.get(key) ?? [];
    if (known.some((other) => allowsAll(other, state, added))) return false;
    const here: Tried = { state, added: [...added] };
    this.#tried.set(key, [...known.filter((other) => !allowsAll(here, other.state, other.added)), here]);
    return true;
  }

  /**
   * Builds a key for `#tried` from `session` and `#bits`. Only `#firstWord` to `#lastWord` are needed to identify the
   * bits.
   */
  #key(session: string): string {
    const bits = this.#bits;
    while (this.#lastWord > 0 && bits[this.#lastWord] === this.#initial[this.#lastWord]) this.#lastWord -= 1;
    while (this.#firstWord < this.#lastWord && bits[this.#firstWord] === FULL) this.#firstWord += 1;
    let key = `${session} ${this.#firstWord}`;
    for (let word = this.#firstWord; word <= this.#lastWord; word += 1) key += ` ${(bits[word] ?? 0).toString(36)}`;
    return key;
  }
}

function allowsAll(tried: Tried, state: SessionState, added: readonly number[]): boolean {
  return (
    tried.state.earliestGoneNs <= state.earliestGoneNs &&
    tried.state.latestAliveNs >= state.latestAliveNs &&
    tried.added.every((count, index) => count <= (added[index] ?? 0))
  );
}

import type { LogIndex, Term } from '@holdfast/raft';

/** The location of an entry's data. `segment` is its log file's in-memory `ordinal`, or 0 until the entry is written. */
export interface EntryLocation {
  readonly segment: number;
  readonly offset: number;
  readonly sizeBytes: number;
  readonly checksum: number;
  readonly typeCode: number;
}

const FIRST_CAPACITY = 1_024;

/**
 * Holds each retained entry's term, type, size, checksum and location, in ring buffers (25 bytes per entry). The
 * position before the first entry is the base.
 */
export class EntryIndex {
  #base: { readonly index: LogIndex; readonly term: Term };
  #count = 0;
  #mask = FIRST_CAPACITY - 1;
  #terms = new Float64Array(FIRST_CAPACITY);
  #offsets = new Uint32Array(FIRST_CAPACITY);
  #sizes = new Uint32Array(FIRST_CAPACITY);
  #checksums = new Uint32Array(FIRST_CAPACITY);
  #segments = new Uint32Array(FIRST_CAPACITY);
  #types = new Uint8Array(FIRST_CAPACITY);

  constructor(base: { readonly index: LogIndex; readonly term: Term }) {
    this.#base = base;
  }

  /** The position before the first entry: that of the installed snapshot, or of the last compacted entry. */
  get base(): { readonly index: LogIndex; readonly term: Term } {
    return this.#base;
  }
  get firstIndex(): LogIndex {
    return this.#base.index + 1;
  }
  get lastIndex(): LogIndex {
    return this.#base.index + this.#count;
  }
  get lastTerm(): Term {
    return this.#count === 0 ? this.#base.term : this.#termAt(this.lastIndex);
  }

  /** Undefined below the base and above the last entry. */
  term(index: LogIndex): Term | undefined {
    if (index === this.#base.index) return this.#base.term;
    return this.#has(index) ? this.#termAt(index) : undefined;
  }

  location(index: LogIndex): EntryLocation {
    if (!this.#has(index)) throw new RangeError(`entry ${index} is not in ${this.firstIndex}..${this.lastIndex}`);
    const slot = index & this.#mask;
    return {
      segment: this.#segments[slot] ?? 0,
      offset: this.#offsets[slot] ?? 0,
      sizeBytes: this.#sizes[slot] ?? 0,
      checksum: this.#checksums[slot] ?? 0,
      typeCode: this.#types[slot] ?? 0,
    };
  }

  push(term: Term, typeCode: number, sizeBytes: number, checksum: number): void {
    if (this.#count > this.#mask) this.#grow();
    this.#count += 1;
    const slot = this.lastIndex & this.#mask;
    this.#terms[slot] = term;
    this.#types[slot] = typeCode;
    this.#sizes[slot] = sizeBytes;
    this.#checksums[slot] = checksum;
    this.#segments[slot] = 0;
  }

  /**
   * Records an entry's file location, unless the entry was removed or replaced while it waited to be written. Comparing
   * terms detects a replacement, because index and term identify an entry (log matching, Raft thesis §3.5).
   */
  locate(index: LogIndex, term: Term, segment: number, offset: number): void {
    if (!this.#has(index) || this.#termAt(index) !== term) return;
    const slot = index & this.#mask;
    this.#segments[slot] = segment;
    this.#offsets[slot] = offset;
  }

  truncateFrom(index: LogIndex): void {
    if (index <= this.lastIndex) this.#count = Math.max(0, index - this.firstIndex);
  }

  /** Drops everything up to and including `index`, which becomes the base. */
  dropThrough(index: LogIndex): void {
    const term = this.term(index);
    if (term === undefined) throw new RangeError(`entry ${index} is not in ${this.firstIndex}..${this.lastIndex}`);
    this.#count -= index - this.#base.index;
    this.#base = { index, term };
  }

  /** Drops all entries. The next entry will follow `base`. */
  reset(base: { readonly index: LogIndex; readonly term: Term }): void {
    this.#base = base;
    this.#count = 0;
  }

  #has(index: LogIndex): boolean {
    return index > this.#base.index && index <= this.lastIndex;
  }

  #termAt(index: LogIndex): Term {
    return this.#terms[index & this.#mask] ?? 0;
  }

  #grow(): void {
    const capacity = (this.#mask + 1) * 2;
    const first = this.firstIndex;
    const last = this.lastIndex;
    const oldMask = this.#mask;
    const move = <T extends Float64Array | Uint32Array | Uint8Array>(from: T, to: T): T => {
      for (let index = first; index <= last; index += 1) to[index & (capacity - 1)] = from[index & oldMask] ?? 0;
      return to;
    };
    this.#terms = move(this.#terms, new Float64Array(capacity));
    this.#offsets = move(this.#offsets, new Uint32Array(capacity));
    this.#sizes = move(this.#sizes, new Uint32Array(capacity));
    this.#checksums = move(this.#checksums, new Uint32Array(capacity));
    this.#segments = move(this.#segments, new Uint32Array(capacity));
    this.#types = move(this.#types, new Uint8Array(capacity));
    this.#mask = capacity - 1;
  }
}

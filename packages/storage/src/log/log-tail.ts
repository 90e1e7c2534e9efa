import type { Entry, LogIndex } from '@holdfast/raft';

/** The memory that an entry uses in addition to its data. */
const ENTRY_OVERHEAD_BYTES = 128;
/**
 * The newest entry above this size does not count toward the cache limit. Otherwise it could exceed the limit by itself
 * and be evicted as soon as it is written. Reading it back to send or apply it would then block the event loop.
 */
const LARGE_ENTRY_BYTES = 2 * 1_048_576;
/** The array is compacted only after this many leading slots are unused. */
const COMPACT_AFTER = 4_096;

/**
 * Caches the newest entries, so that applying them and sending them to up-to-date followers reads no file. The cache is
 * bounded in bytes, but never evicts an unwritten entry.
 */
export class LogTail {
  #entries: (Entry | undefined)[] = [];
  /** The array position of the oldest cached entry. */
  #start = 0;
  #firstIndex = 0;
  #bytes = 0;
  #largeIndex = 0;
  readonly #bytesMax: number;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get sizeBytes(): number {
    return this.#bytes;
  }

  get(index: LogIndex): Entry | undefined {
    return index < this.#firstIndex ? undefined : this.#entries[this.#start + index - this.#firstIndex];
  }

  push(entry: Entry): void {
    if (this.#length() === 0) this.#firstIndex = entry.index;
    this.#entries.push(entry);
    if (entry.data.length > LARGE_ENTRY_BYTES) this.#largeIndex = entry.index;
    this.#bytes += entry.data.length + ENTRY_OVERHEAD_BYTES;
  }

  truncateFrom(index: LogIndex): void {
    while (this.#length() > 0 && this.#firstIndex + this.#length() > index) {
      const entry = this.#entries.pop();
      if (entry !== undefined) this.#bytes -= entry.data.length + ENTRY_OVERHEAD_BYTES;
    }
  }

  /** Evicts the oldest entries while the cache is over its limit, stopping at the first unwritten one. */
  trim(isWritten: (index: LogIndex) => boolean): void {
    while (this.#isOverfull() && this.#length() > 0 && isWritten(this.#firstIndex)) this.#shift();
  }

  dropThrough(index: LogIndex): void {
    while (this.#length() > 0 && this.#firstIndex <= index) this.#shift();
  }

  #isOverfull(): boolean {
    return this.#bytes - (this.get(this.#largeIndex)?.data.length ?? 0) > this.#bytesMax;
  }

  #length(): number {
    return this.#entries.length - this.#start;
  }

  #shift(): void {
    const entry = this.#entries[this.#start];
    this.#entries[this.#start] = undefined;
    this.#start += 1;
    this.#firstIndex += 1;
    if (entry !== undefined) this.#bytes -= entry.data.length + ENTRY_OVERHEAD_BYTES;
    if (this.#start >= COMPACT_AFTER && this.#start * 2 >= this.#entries.length) {
      this.#entries = this.#entries.slice(this.#start);
      this.#start = 0;
    }
  }
}

import type { Table } from './table.ts';

/** How many extra hash table slots `evictRetired` scans in each cache. Scanning them takes a few milliseconds. */
const SLOTS_PER_STEP = 16_384;

/** Sizes the caches of all tables. What is cached never affects the replicated state. */
export class TableCaches<Name extends string> {
  readonly #tables: () => Readonly<Record<Name, Table>>;
  readonly #shares: Readonly<Record<Name, number>>;
  #sizeBytes: number;
  #isEnabled = true;

  /** @param shares each table's fraction of `sizeBytes` */
  constructor(tables: () => Readonly<Record<Name, Table>>, shares: Readonly<Record<Name, number>>, sizeBytes: number) {
    this.#tables = tables;
    this.#shares = shares;
    this.#sizeBytes = sizeBytes;
  }

  bytesOf(name: Name): number {
    return this.#isEnabled ? this.#shares[name] * this.#sizeBytes : 0;
  }

  /** While caching is disabled, a changed entry leaves memory as soon as a checkpoint has written it. */
  setEnabled(isEnabled: boolean): void {
    this.#isEnabled = isEnabled;
    for (const [name, { entries }] of Object.entries<Table>(this.#tables())) {
      entries.memoryBytes = this.bytesOf(name as Name);
    }
  }

  /** Sets the size, and enables caching again after `retire`. */
  resize(sizeBytes: number): void {
    this.#sizeBytes = sizeBytes;
    this.setEnabled(true);
  }

  /** Stops caching, and stops reusing the current slabs. Their memory is freed once all their entries are gone. */
  retire(): void {
    this.setEnabled(false);
    for (const { entries } of Object.values<Table>(this.#tables())) entries.heap.retire();
  }

  /**
   * Does a bounded step of eviction, between log entries. Changed entries stay until a checkpoint.
   * @returns the bytes of retired memory that are still in use
   */
  evictRetired(): number {
    let leftBytes = 0;
    for (const { entries } of Object.values<Table>(this.#tables())) {
      entries.freeMemory(SLOTS_PER_STEP);
      leftBytes += entries.heap.retiredBytes;
    }
    return leftBytes;
  }
}

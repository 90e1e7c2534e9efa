import { Threshold } from '@holdfast/base';
import { type AccessRow, AccessRows, limits } from '@holdfast/protocol';
import type { SessionRecord } from '@holdfast/sessions';

/** Identifies a session, and distinguishes it from earlier sessions with the same ID. */
export type CountedSession = Pick<SessionRecord, 'id' | 'idHash' | 'createdRevision' | 'sizeBytes'>;

/**
 * Limits the total size of the sessions in one `access` command, which replicates their read counts. While a backup is
 * being merged in, updating a read count rewrites the whole session on every node.
 */
const commandBytes = new Threshold('replica.accessCommandBytes', 8 * 1_048_576, [256, 8_192]);

/**
 * Read counts, with one row per session in the order of first reads. They are kept in flat arrays, because tens of
 * thousands of objects that live for a second would cost more in garbage collection than the reads themselves.
 */
export class ReadCounts {
  readonly rows = AccessRows.of([]);
  /** An open-addressing hash table of (hash, row + 1) pairs, at most half full. */
  #slots = new Int32Array(64);
  /** The rows are replicated in several `access` commands. This lists where each command but the first starts. */
  #starts: AccessRow[] = [];
  /** The number of rows in the last command, and the total size of their sessions. */
  #lastLength = 0;
  #lastBytes = 0;

  get size(): number {
    return this.rows.length;
  }

  /** The row of a session; -1 when it has none. */
  find(session: CountedSession): AccessRow {
    const { rows } = this;
    if (rows.length === 0) return -1;
    const slots = this.#slots;
    const mask = slots.length - 1;
    const hash = session.idHash | 0;
    for (let slot = (hash << 1) & mask; slots[slot + 1] !== 0; slot = (slot + 2) & mask) {
      if (slots[slot] !== hash) continue;
      const row = (slots[slot + 1] as number) - 1;
      if (rows.createdRevision(row) === session.createdRevision && rows.hasId(row, session.id)) return row;
    }
    return -1;
  }

  /** Adds a row with a count of 0. The session must not have a row yet. */
  add({ id, idHash, createdRevision, sizeBytes }: CountedSession): AccessRow {
    if (4 * this.size >= this.#slots.length) this.#grow();
    const row = this.rows.add(id, createdRevision);
    this.#enter(idHash, row + 1);
    const isFull =
      this.#lastLength === limits.idsPerCommandMax || row - (this.#starts.at(-1) ?? 0) >= limits.batchBytesMax;
    if (isFull || commandBytes.isReachedBy(this.#lastBytes)) {
      this.#starts.push(row);
      this.#lastLength = 0;
      this.#lastBytes = 0;
    }
    this.#lastLength += 1;
    this.#lastBytes += sizeBytes;
    return row;
  }

  /** The byte offset in `rows` at which each `access` command ends. */
  get commandEnds(): readonly AccessRow[] {
    return [...this.#starts, this.rows.end];
  }

  note(row: AccessRow, reads: number, nowMs: number): void {
    const { rows } = this;
    rows.set(row, rows.count(row) + reads, Math.max(rows.lastAccessedAt(row), nowMs));
  }

  countAt(row: AccessRow): number {
    return row < 0 ? 0 : this.rows.count(row);
  }

  lastAccessedAt(row: AccessRow): number {
    return row < 0 ? 0 : this.rows.lastAccessedAt(row);
  }

  /** Keeps the allocated memory for reuse. */
  clear(): void {
    this.#slots.fill(0);
    this.rows.clear();
    this.#starts = [];
    this.#lastLength = 0;
    this.#lastBytes = 0;
  }

  #enter(hash: number, value: number): void {
    const slots = this.#slots;
    const mask = slots.length - 1;
    let slot = (hash << 1) & mask;
    while (slots[slot + 1] !== 0) slot = (slot + 2) & mask;
    slots[slot] = hash;
    slots[slot + 1] = value;
  }

  #grow(): void {
    const slots = this.#slots;
    this.#slots = new Int32Array(2 * slots.length);
    for (let slot = 0; slot < slots.length; slot += 2) {
      if (slots[slot + 1] !== 0) this.#enter(slots[slot] as number, slots[slot + 1] as number);
    }
  }
}

import { type Access, setText, textAt } from '@holdfast/protocol';
import type { SessionRecord } from '@holdfast/sessions';

/** What tells a session from all others, also from earlier ones of its id. */
export type CountedSession = Pick<SessionRecord, 'id' | 'idHash' | 'createdRevision'>;

/** The numbers of a row. */
const at = { createdRevision: 0, count: 1, lastAccessedAt: 2, idFrom: 3, idTo: 4 } as const;
const rowLength = 5;
const rowsMin = 16;

/**
 * Reads by session, in rows in the order of their first. Numbers and bytes only: tens of thousands of objects that live
 * for a second would cost the collector more than the reads themselves.
 */
export class ReadCounts {
  #rows = new Float64Array(rowsMin * rowLength);
  /** Hash and row + 1 in turn, half of them free at least. */
  #slots = new Int32Array(4 * rowsMin);
  #ids = new Uint8Array(0);
  #idBytes = 0;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** The row of a session; -1 when it has none. */
  find({ id, idHash, createdRevision }: CountedSession): number {
    const slots = this.#slots;
    const mask = slots.length - 1;
    for (let slot = (idHash << 1) & mask; slots[slot + 1] !== 0; slot = (slot + 2) & mask) {
      const row = (slots[slot + 1] as number) - 1;
      if (slots[slot] !== (idHash | 0) || this.#numberAt(row, at.createdRevision) !== createdRevision) continue;
      if (this.#idAt(row) === id) return row;
    }
    return -1;
  }

  /** A row without reads, for a session that has none yet. */
  add({ id, idHash, createdRevision }: CountedSession): number {
    this.#makeRoom(3 * id.length);
    const row = this.#size++;
    const start = row * rowLength;
    this.#rows[start + at.createdRevision] = createdRevision;
    this.#rows[start + at.count] = 0;
    this.#rows[start + at.lastAccessedAt] = 0;
    this.#rows[start + at.idFrom] = this.#idBytes;
    this.#idBytes = setText(this.#ids, this.#idBytes, id);
    this.#rows[start + at.idTo] = this.#idBytes;
    this.#enter(idHash, row + 1);
    return row;
  }

  note(row: number, reads: number, nowMs: number): void {
    this.#rows[row * rowLength + at.count] = this.countAt(row) + reads;
    this.#rows[row * rowLength + at.lastAccessedAt] = Math.max(this.lastAccessedAt(row), nowMs);
  }

  /** 0 for no row. */
  countAt(row: number): number {
    return row < 0 ? 0 : this.#numberAt(row, at.count);
  }

  /** 0 for no row. */
  lastAccessedAt(row: number): number {
    return row < 0 ? 0 : this.#numberAt(row, at.lastAccessedAt);
  }

  /** Up to so many rows from one on. */
  accesses(from: number, countMax: number): Access[] {
    const accesses: Access[] = [];
    for (let row = from; row < Math.min(this.#size, from + countMax); row += 1) {
      accesses.push({
        id: this.#idAt(row),
        createdRevision: this.#numberAt(row, at.createdRevision),
        count: this.countAt(row),
        lastAccessedAt: this.lastAccessedAt(row),
      });
    }
    return accesses;
  }

  /** Keeps its memory for the next. */
  clear(): void {
    this.#slots.fill(0);
    this.#size = 0;
    this.#idBytes = 0;
  }

  #numberAt(row: number, column: number): number {
    return this.#rows[row * rowLength + column] as number;
  }

  #idAt(row: number): string {
    return textAt(this.#ids, this.#numberAt(row, at.idFrom), this.#numberAt(row, at.idTo)) as string;
  }

  #enter(hash: number, value: number): void {
    const slots = this.#slots;
    const mask = slots.length - 1;
    let slot = (hash << 1) & mask;
    while (slots[slot + 1] !== 0) slot = (slot + 2) & mask;
    slots[slot] = hash;
    slots[slot + 1] = value;
  }

  #makeRoom(idBytes: number): void {
    if (this.#idBytes + idBytes > this.#ids.length) {
      const ids = new Uint8Array(2 * (this.#idBytes + idBytes));
      ids.set(this.#ids);
      this.#ids = ids;
    }
    if (this.#size * rowLength < this.#rows.length) return;
    const [rows, slots] = [this.#rows, this.#slots];
    this.#rows = new Float64Array(2 * rows.length);
    this.#rows.set(rows);
    this.#slots = new Int32Array(2 * slots.length);
    for (let slot = 0; slot < slots.length; slot += 2) {
      if (slots[slot + 1] !== 0) this.#enter(slots[slot] as number, slots[slot + 1] as number);
    }
  }
}

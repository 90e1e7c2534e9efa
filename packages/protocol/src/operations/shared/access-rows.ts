import { plainBytes, setText } from '../../bytes/in-place.ts';
import { readText } from '../../bytes/layout.ts';
import { malformed } from '../../bytes/pack.ts';

/** New reads of one session. They are ignored if it has been removed or recreated since `createdRevision`. */
export interface Access {
  readonly id: string;
  readonly createdRevision: number;
  readonly count: number;
  readonly lastAccessedAt: number;
}

/** The byte offset of a row. The first row is at 0. */
export type AccessRow = number;

/** Offsets within a row: the u16 length of the ID, three f64 values, then the ID. */
const at = { idBytes: 0, createdRevision: 2, count: 10, lastAccessedAt: 18, id: 26 } as const;
const WHAT = 'the access command';

/**
 * `Access` records, kept in their log encoding. A busy node records tens of thousands a second, and every node applies
 * them, so they are collected, sent and read without conversion.
 */
export class AccessRows {
  /** Only the bytes before `end` are valid. */
  bytes: Uint8Array;
  view: DataView;
  end: number;
  /** The number of rows. */
  length: number;

  private constructor(bytes: Uint8Array, length: number) {
    this.bytes = bytes;
    this.end = bytes.length;
    this.length = length;
    this.view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  static of(accesses: readonly Access[]): AccessRows {
    const rows = new AccessRows(new Uint8Array(0), 0);
    for (const { id, createdRevision, count, lastAccessedAt } of accesses) {
      rows.set(rows.add(id, createdRevision), count, lastAccessedAt);
    }
    return rows.part(0, rows.length);
  }

  /** Validates `length` rows, and returns a view of them. @throws {RequestError} VALIDATION */
  static read(bytes: Uint8Array, length: number): AccessRows {
    const rows = new AccessRows(plainBytes(bytes), length);
    let row = 0;
    for (let left = length; left > 0; left -= 1) {
      rows.#check(row);
      row = rows.after(row);
    }
    if (row !== rows.end) throw malformed(WHAT, 'it goes on behind its end');
    return rows;
  }

  /** The offset at which the row's ID ends and the next row begins. */
  after(row: AccessRow): AccessRow {
    return row + at.id + this.view.getUint16(row + at.idBytes);
  }

  idFrom(row: AccessRow): number {
    return row + at.id;
  }

  id(row: AccessRow): string {
    return readText(this.bytes, row + at.id, this.after(row), WHAT);
  }

  /** Whether the row has this ID. A matching ASCII ID is recognized without decoding the row's bytes. */
  hasId(row: AccessRow, id: string): boolean {
    const { bytes } = this;
    const from = row + at.id;
    let same = 0;
    while (same < id.length && id.charCodeAt(same) < 0x80 && bytes[from + same] === id.charCodeAt(same)) same += 1;
    return same === id.length ? from + same === this.after(row) : this.id(row) === id;
  }

  createdRevision(row: AccessRow): number {
    return this.view.getFloat64(row + at.createdRevision);
  }

  count(row: AccessRow): number {
    return this.view.getFloat64(row + at.count);
  }

  lastAccessedAt(row: AccessRow): number {
    return this.view.getFloat64(row + at.lastAccessedAt);
  }

  /** Appends a row with a count of 0. `id` must be within the size limit for IDs. */
  add(id: string, createdRevision: number): AccessRow {
    const row = this.end;
    this.#reserve(row + at.id + 3 * id.length);
    this.end = setText(this.bytes, row + at.id, id);
    this.length += 1;
    this.view.setUint16(row + at.idBytes, this.end - row - at.id);
    this.view.setFloat64(row + at.createdRevision, createdRevision);
    this.set(row, 0, 0);
    return row;
  }

  set(row: AccessRow, count: number, lastAccessedAt: number): void {
    this.view.setFloat64(row + at.count, count);
    this.view.setFloat64(row + at.lastAccessedAt, lastAccessedAt);
  }

  /** Copies up to `lengthMax` rows, stopping after the row that reaches `bytesMax`. */
  part(from: AccessRow, lengthMax: number, bytesMax = Number.POSITIVE_INFINITY): AccessRows {
    let end = from;
    let length = 0;
    for (; length < lengthMax && end < this.end && end - from < bytesMax; length += 1) end = this.after(end);
    return new AccessRows(this.bytes.slice(from, end), length);
  }

  clear(): void {
    this.end = 0;
    this.length = 0;
  }

  *[Symbol.iterator](): Generator<Access> {
    for (let row = 0; row < this.end; row = this.after(row)) {
      yield {
        id: this.id(row),
        createdRevision: this.createdRevision(row),
        count: this.count(row),
        lastAccessedAt: this.lastAccessedAt(row),
      };
    }
  }

  #check(row: AccessRow): void {
    if (row + at.id > this.end || this.after(row) > this.end) throw malformed(WHAT, 'it ends too early');
    if (!this.#isAscii(row + at.id, this.after(row))) this.id(row);
    checkWhole(this.createdRevision(row), 'createdRevision');
    checkWhole(this.count(row), 'count');
    checkWhole(this.lastAccessedAt(row), 'lastAccessedAt');
  }

  #isAscii(from: number, to: number): boolean {
    let bits = 0;
    let next = from;
    for (; next + 4 <= to; next += 4) bits |= this.view.getInt32(next, true);
    for (; next < to; next += 1) bits |= this.view.getUint8(next);
    return (bits & 0x80808080) === 0;
  }

  #reserve(sizeBytes: number): void {
    if (sizeBytes <= this.bytes.length) return;
    const bytes = new Uint8Array(2 * sizeBytes);
    bytes.set(this.bytes);
    this.bytes = bytes;
    this.view = new DataView(bytes.buffer);
  }
}

function checkWhole(value: number, name: string): void {
  if (!Number.isSafeInteger(value)) throw malformed(WHAT, `${name} is not a whole number`);
}

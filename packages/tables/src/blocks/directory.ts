/**
 * A segment is a sequence of blocks of sorted rows. Its directory indexes the rows by ordinal (row number) and by label
 * (a secondary key: a session's user or tag). It has the same layout in memory and on disk:
 *
 *     header    u32 rows, u32 blocks, u32 postings, u32 bytes per row entry
 *     rows      u32 key hash, u32 end offset in the segment, f64 expiry if the table's rows can expire
 *     blocks    u32 first ordinal, u32 end offset of its fence
 *     postings  u32, ascending: the high bits of a label's hash, then the ordinal of a row with it
 *     fences    the beginning of each block's first key
 */
import { ByteBuffer, firstWhere, invariant, Threshold, viewOf } from '@holdfast/base';
import { NEVER } from '../memory/expiry-bounds.ts';
import { compareRanges, type Row, type RowFormat } from './row.ts';

export const ORDINAL_BITS = 14;
export const ORDINAL_MASK = (1 << ORDINAL_BITS) - 1;
const rowsMax = new Threshold('sessions.segmentRows', ORDINAL_MASK + 1, [2, 8]);
const postingsMax = new Threshold('sessions.segmentPostings', 49_152, [1, 4]);
export const FENCE_BYTES_MAX = 64;
const HEADER_BYTES = 16;
export const entryBytes = { plain: 8, expiring: 16, block: 8, posting: 4 } as const;

export class Directory {
  readonly rows: number;
  readonly blocks: number;
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  readonly #postings: number;
  readonly #rowBytes: number;
  readonly #blocksAt: number;
  readonly #postingsAt: number;
  readonly #fencesAt: number;

  /** @throws {RangeError} if the bytes are not a directory */
  constructor(bytes: Uint8Array) {
    const view = viewOf(bytes);
    this.#bytes = bytes;
    this.#view = view;
    this.rows = view.getUint32(0);
    this.blocks = view.getUint32(4);
    this.#postings = view.getUint32(8);
    this.#rowBytes = view.getUint32(12);
    this.#blocksAt = HEADER_BYTES + this.rows * this.#rowBytes;
    this.#postingsAt = this.#blocksAt + this.blocks * entryBytes.block;
    this.#fencesAt = this.#postingsAt + this.#postings * entryBytes.posting;
    if (this.#fenceAt(this.blocks) !== bytes.length) throw new RangeError('a directory has the wrong length');
    for (let block = 0; block < this.blocks; block += 1) {
      if (this.firstOrdinalOf(block) > this.rows) throw new RangeError('a block begins after the last row');
    }
  }

  hashOf(ordinal: number): number {
    return this.#view.getUint32(HEADER_BYTES + ordinal * this.#rowBytes);
  }

  /** The total size of the rows before this one. */
  offsetOf(ordinal: number): number {
    return ordinal === 0 ? 0 : this.#view.getUint32(HEADER_BYTES + (ordinal - 1) * this.#rowBytes + 4);
  }

  sizeOf(ordinal: number): number {
    return this.offsetOf(ordinal + 1) - this.offsetOf(ordinal);
  }

  expiryOf(ordinal: number): number {
    if (this.#rowBytes === entryBytes.plain) return NEVER;
    return this.#view.getFloat64(HEADER_BYTES + ordinal * this.#rowBytes + 8);
  }

  /** Makes searches for expired rows skip this row. This changes only the directory in memory, not the stored one. */
  clearExpiry(ordinal: number): void {
    this.#view.setFloat64(HEADER_BYTES + ordinal * this.#rowBytes + 8, NEVER);
  }

  firstOrdinalOf(block: number): number {
    return block === this.blocks ? this.rows : this.#view.getUint32(this.#blocksAt + block * entryBytes.block);
  }

  blockOf(ordinal: number): number {
    return firstWhere(1, this.blocks, (block) => this.firstOrdinalOf(block) > ordinal) - 1;
  }

  fenceOf(block: number): Uint8Array {
    return this.#bytes.subarray(this.#fenceAt(block), this.#fenceAt(block + 1));
  }

  /** Compares a block's first key with `key`. Undefined if its stored prefix (the fence) is too short to decide. */
  compareFence(block: number, key: Uint8Array): number | undefined {
    const from = this.#fenceAt(block);
    const order = compareRanges(
      this.#bytes,
      from,
      this.#fenceAt(block + 1),
      key,
      0,
      Math.min(key.length, FENCE_BYTES_MAX),
    );
    return order === 0 && key.length >= FENCE_BYTES_MAX ? undefined : order;
  }

  /** The first row number at or after `from` whose row may have this label, or `rows` if none. */
  nextWith(labelHash: number, from: number): number {
    const label = labelHash >>> ORDINAL_BITS;
    const postingAt = (i: number) => this.#view.getUint32(this.#postingsAt + i * entryBytes.posting);
    const wanted = label * (ORDINAL_MASK + 1) + from;
    const i = firstWhere(0, this.#postings, (at) => postingAt(at) >= wanted);
    return i < this.#postings && postingAt(i) >>> ORDINAL_BITS === label ? postingAt(i) & ORDINAL_MASK : this.rows;
  }

  #fenceAt(block: number): number {
    return this.#fencesAt + (block === 0 ? 0 : this.#view.getUint32(this.#blocksAt + block * entryBytes.block - 4));
  }
}

export class DirectoryBuilder {
  rows = 0;
  sizeBytes = 0;
  readonly #format: RowFormat;
  readonly #rows = new ByteBuffer();
  readonly #blocks = new ByteBuffer();
  readonly #fences = new ByteBuffer();
  readonly #postings: number[] = [];
  readonly #addLabel = (labelHash: number): void => {
    this.#postings.push((labelHash & ~ORDINAL_MASK) | this.rows);
  };

  constructor(format: RowFormat) {
    this.#format = format;
  }

  get isFull(): boolean {
    return rowsMax.isReachedBy(this.rows) || postingsMax.isReachedBy(this.#postings.length);
  }

  beginBlock({ bytes, keyAt, valueAt }: Row): void {
    this.#fences.append(bytes, keyAt, Math.min(valueAt, keyAt + FENCE_BYTES_MAX));
    this.#blocks.uint32(this.rows);
    this.#blocks.uint32(this.#fences.length);
  }

  add({ hash, view, valueAt }: Row, sizeBytes: number): void {
    const { expiryOf, labelsOf } = this.#format;
    this.sizeBytes += sizeBytes;
    invariant(this.rows <= ORDINAL_MASK && this.sizeBytes <= 0xffff_ffff, 'ordinals and offsets fit their fields');
    this.#rows.uint32(hash);
    this.#rows.uint32(this.sizeBytes);
    if (expiryOf !== undefined) this.#rows.float64(expiryOf(view, valueAt));
    labelsOf?.(view, valueAt, this.#addLabel);
    this.rows += 1;
  }

  finish(): Uint8Array {
    const out = new ByteBuffer();
    out.uint32(this.rows);
    out.uint32(this.#blocks.length / entryBytes.block);
    out.uint32(this.#postings.length);
    out.uint32(this.#format.expiryOf === undefined ? entryBytes.plain : entryBytes.expiring);
    out.append(this.#rows.contents);
    out.append(this.#blocks.contents);
    for (const posting of new Uint32Array(this.#postings).sort()) out.uint32(posting);
    out.append(this.#fences.contents);
    return out.contents.slice();
  }
}

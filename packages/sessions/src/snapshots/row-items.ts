/** Converts between table rows and snapshot items without decoding them. */

import { ByteBuffer, copyBytes } from '@holdfast/base';
import { limits, type RequestError, textAt, unsupportedFormat } from '@holdfast/protocol';
import { hashIdAt, mix, pointToEntry, Row, type Table } from '@holdfast/tables';
import { HIDDEN_ID_BYTE } from '../bytes.ts';
import { foldNumber, type HashBytes } from '../hash.ts';
import { nameLengthsIn } from '../records/field-history.ts';
import { hasOverflowRow, headAt, headFlags, LABELS_AT, RECORD_FORMAT } from '../records/record-codec.ts';
import { RECORD_HEAD_AT, writePreface } from '../records/stored-record.ts';
import { ID_LENGTH_BYTES, userIndexAt } from '../records/user-indexes.ts';
import { damagedSnapshot } from './snapshot-items.ts';

/** The type bytes of a MessagePack type: its one-byte form, up to `shortMax`, and its 8-, 16- and 32-bit forms. */
interface Header {
  readonly short: number;
  readonly shortMax: number;
  readonly long: readonly [number | undefined, number, number];
}
const integer: Header = { short: 0, shortMax: 127, long: [0xcc, 0xcd, 0xce] };
const array: Header = { short: 0x90, shortMax: 15, long: [undefined, 0xdc, 0xdd] };
const text: Header = { short: 0xa0, shortMax: 31, long: [0xd9, 0xda, 0xdb] };

/**
 * u16 ID length, u32 value length, ID, value, and `overflow` (session data too large for the row). The value is the
 * row's, without its first 12 bytes, which the receiver recomputes.
 */
export function writeSessionItem(out: ByteBuffer, { bytes, keyAt, valueAt, end }: Row, overflow?: Uint8Array): void {
  out.uint16(valueAt - keyAt);
  out.uint32(end - valueAt - RECORD_HEAD_AT);
  out.append(bytes, keyAt, valueAt);
  out.append(bytes, valueAt + RECORD_HEAD_AT, end);
  if (overflow !== undefined) out.append(overflow);
}

/** u16 user length, user, and in MessagePack `[number of sessions that did not fit the list, [session ID, ...]]`. */
export function writeUserIndexItem(out: ByteBuffer, { bytes, view, keyAt, valueAt, end }: Row): void {
  out.uint16(valueAt - keyAt);
  out.append(bytes, keyAt, valueAt);
  writeHeader(out, array, 2);
  writeHeader(out, integer, view.getUint32(valueAt + userIndexAt.untracked));
  writeHeader(out, array, view.getUint16(valueAt + userIndexAt.count));
  for (let at = valueAt + userIndexAt.ids; at < end;) {
    const from = at + ID_LENGTH_BYTES;
    at = from + view.getUint16(at);
    writeHeader(out, text, at - from);
    out.append(bytes, from, at);
  }
}

/** For rows with fixed-size values (tombstones and read counts): the value, then the ID. */
export function writeFixedItem(out: ByteBuffer, { bytes, keyAt, valueAt, end }: Row): void {
  out.append(bytes, valueAt, end);
  out.append(bytes, keyAt, valueAt);
}

/** u16 key length, key and value. */
export function writeRowItem(out: ByteBuffer, { bytes, keyAt, valueAt, end }: Row): void {
  out.uint16(valueAt - keyAt);
  out.append(bytes, keyAt, end);
}

function writeHeader(out: ByteBuffer, { short, shortMax, long }: Header, value: number): void {
  if (value <= shortMax) out.uint8(short + value);
  else if (value <= 0xff && long[0] !== undefined) out.uint16((long[0] << 8) | value);
  else if (value <= 0xffff) {
    out.uint8(long[1]);
    out.uint16(value);
  } else {
    out.uint8(long[2]);
    out.uint32(value);
  }
}

/**
 * Validates items and inserts them into tables. A returned row is valid until the next call.
 * Its methods throw {@link RequestError} CORRUPT or UPGRADE_REQUIRED.
 */
export class ItemLoader {
  readonly #hashBytes: HashBytes;
  readonly #row = new Row();
  readonly #userIndex = new ByteBuffer();
  /** The underlying buffer of the current item. Many items share it. */
  #bytes: Uint8Array = new Uint8Array(0);
  #view: DataView = new DataView(this.#bytes.buffer);
  #at = 0;
  #end = 0;
  #what = '';

  constructor(hashBytes: HashBytes) {
    this.#hashBytes = hashBytes;
  }

  session(table: Table, item: Uint8Array): Row {
    const view = this.#begin(item, 'a session');
    const idBytes = view.getUint16(this.#take(2));
    const valueBytes = view.getUint32(this.#take(4));
    const id = this.#at;
    const isHidden = idBytes > 1 && this.#bytes[id] === HIDDEN_ID_BYTE;
    if (isHidden) this.#take(1);
    this.#text(isHidden ? idBytes - 1 : idBytes);
    const head = this.#take(LABELS_AT);
    if (view.getUint8(head) !== RECORD_FORMAT) {
      throw unsupportedFormat(`a session is stored in format ${view.getUint8(head)}`);
    }
    const flags = view.getUint8(head + headAt.flags);
    const sizeBytes = view.getUint32(head + headAt.sizeBytes);
    const collectionSizeBytes = (flags & headFlags.collection) === 0 ? 0 : 4;
    const labelsHash = this.#hashLabels(head);
    const hashes = { labelsHash, fieldsHash: this.#hashFields(head, this.#end - sizeBytes - collectionSizeBytes) };
    this.#take(collectionSizeBytes);
    const data = this.#take(sizeBytes);
    const apart = (flags & headFlags.apart) !== 0;
    if (
      this.#at !== this.#end ||
      apart !== hasOverflowRow({ sizeBytes }) ||
      head + valueBytes !== (apart ? data : this.#end)
    ) {
      throw this.#damaged('does not have its declared size');
    }
    if (this.#hashBytes(this.#bytes.subarray(data, this.#end), 0) >>> 0 !== view.getUint32(head + headAt.dataHash)) {
      throw this.#damaged('does not match its checksum');
    }
    const row = this.#make(table, id, idBytes, RECORD_HEAD_AT + this.#end - head);
    writePreface(row, row.valueAt, hashes, data - head);
    copyBytes(this.#bytes, head, this.#end, row.bytes, row.valueAt + RECORD_HEAD_AT);
    return this.#insert(table, row);
  }

  userIndex(table: Table, item: Uint8Array): Row {
    const userBytes = this.#begin(item, 'a per-user index').getUint16(this.#take(2));
    const user = this.#text(userBytes);
    const userIndex = this.#userIndex;
    userIndex.length = 0;
    if (this.#header(array) !== 2) throw this.#damaged('is malformed');
    userIndex.uint32(this.#header(integer));
    const count = this.#header(array);
    userIndex.uint16(count);
    for (let left = count; left > 0; left -= 1) {
      const idBytes = this.#header(text);
      if (idBytes > limits.idBytesMax) throw this.#damaged('is malformed');
      userIndex.uint16(idBytes);
      userIndex.append(this.#bytes, this.#text(idBytes), this.#at);
    }
    if (this.#at !== this.#end || count > limits.sessionsPerUserMax) throw this.#damaged('is malformed');
    const row = this.#make(table, user, userBytes, userIndex.length);
    copyBytes(userIndex.bytes, 0, userIndex.length, row.bytes, row.valueAt);
    return this.#insert(table, row);
  }

  fixed(table: Table, item: Uint8Array, valueBytes: number, what: string): void {
    this.#begin(item, what);
    const value = this.#take(valueBytes);
    const idBytes = item.length - valueBytes;
    if (idBytes === 0 || idBytes > limits.idBytesMax) throw this.#damaged('is malformed');
    const row = this.#make(table, this.#text(idBytes), idBytes, valueBytes);
    copyBytes(this.#bytes, value, value + valueBytes, row.bytes, row.valueAt);
    this.#insert(table, row);
  }

  row(table: Table, item: Uint8Array, what: string): void {
    const keyBytes = this.#begin(item, what).getUint16(this.#take(2));
    const key = this.#take(keyBytes);
    if (keyBytes === 0 || this.#at === this.#end) throw this.#damaged('is malformed');
    const row = this.#make(table, key, keyBytes, this.#end - this.#at);
    copyBytes(this.#bytes, this.#at, this.#end, row.bytes, row.valueAt);
    this.#insert(table, row);
  }

  #begin({ buffer, byteOffset, length }: Uint8Array, what: string): DataView {
    if (buffer !== this.#bytes.buffer) {
      this.#bytes = new Uint8Array(buffer);
      this.#view = new DataView(buffer);
    }
    this.#at = byteOffset;
    this.#end = byteOffset + length;
    this.#what = what;
    return this.#view;
  }

  /** @returns the offset of the consumed bytes */
  #take(length: number): number {
    if (this.#at + length > this.#end) throw this.#damaged('is too short');
    this.#at += length;
    return this.#at - length;
  }

  #text(length: number): number {
    const bytes = this.#bytes;
    const from = this.#take(length);
    let bits = 0;
    for (let i = from; i < from + length; i += 1) bits |= bytes[i] as number;
    if (bits >= 0x80 && textAt(bytes, from, from + length) === undefined)
      throw this.#damaged('has a name that is not text');
    return from;
  }

  #header({ short, shortMax, long }: Header): number {
    const view = this.#view;
    const first = view.getUint8(this.#take(1));
    if (first >= short && first <= short + shortMax) return first - short;
    if (first === long[0]) return view.getUint8(this.#take(1));
    if (first === long[1]) return view.getUint16(this.#take(2));
    if (first === long[2]) return view.getUint32(this.#take(4));
    throw this.#damaged('is malformed');
  }

  /** Computes the same hash as `hashLabels`, from the encoded user and tags. */
  #hashLabels(head: number): number {
    const view = this.#view;
    const hasUser = (view.getUint8(head + headAt.flags) & headFlags.user) !== 0;
    const tags = view.getUint8(head + headAt.tags);
    const userHash = this.#hashText(view.getUint16(head + headAt.userBytes), 2);
    if (!hasUser && tags === 0) return 0;
    let hash = hasUser ? userHash : 1;
    for (let left = tags; left > 0; left -= 1) hash = this.#hashText(view.getUint8(this.#take(1)), hash);
    return hash;
  }

  /** Computes the same hash as `hashFields`, from the encoded field revisions. */
  #hashFields(head: number, to: number): number {
    const view = this.#view;
    const count = view.getUint16(head + headAt.fields);
    if (count === 0) return 0;
    const lengths = nameLengthsIn(view, { from: this.#at, to, count });
    if (lengths === undefined) throw this.#damaged('does not have its declared size');
    let hash = 0;
    for (const length of lengths) {
      this.#take(2);
      hash = this.#hashText(length, hash);
      hash = mix(hash, foldNumber(view.getFloat64(this.#take(8))));
    }
    return hash >>> 0;
  }

  #hashText(length: number, seed: number): number {
    return hashIdAt(this.#view, this.#text(length), this.#at, seed);
  }

  #make(table: Table, key: number, keyBytes: number, valueBytes: number): Row {
    const hash = hashIdAt(this.#view, key, key + keyBytes);
    if (table.find(hash, this.#bytes, this.#view, key, key + keyBytes) !== 0) throw this.#damaged('occurs twice');
    return pointToEntry(this.#row, table, table.make(hash, this.#bytes, keyBytes, valueBytes, key));
  }

  #insert(table: Table, row: Row): Row {
    table.insert(row.address, 0);
    return row;
  }

  #damaged(problem: string): RequestError {
    return damagedSnapshot(`${this.#what} ${problem}`);
  }
}

/**
 * MessagePack for arrays of plain values, encoded by msgpackr. Before decoding, a scan rejects extensions, maps,
 * records, excessive depth or item counts, wrong lengths and invalid UTF-8. Decoding therefore cannot run code, reach a
 * prototype, allocate out of proportion to its input, or differ between Node.js versions.
 */

import { isUtf8 as isUtf8Natively } from 'node:buffer';
import { invalid, type RequestError } from '../errors.ts';
import { unpackerOf } from './legacy-text.ts';
import { Packer } from './packer.ts';
import { textOfBytes } from './text.ts';

export type Packed = null | boolean | number | string | Uint8Array | readonly Packed[];

/** Text of at least this size is validated as UTF-8 natively. For shorter text, a loop is faster. */
const NATIVE_CHECK_BYTES = 512;

const packer = new Packer({ useRecords: false, moreTypes: false });

/** Encodes a plain array. The result may be a view on a shared buffer, but later calls never overwrite its bytes. */
export function encodeArray(values: readonly Packed[]): Uint8Array {
  return packer.encode(values, encodedBytesMax(values));
}

function encodedBytesMax(values: readonly Packed[]): number {
  let sizeBytes = 5 + 9 * values.length;
  for (const value of values) {
    if (typeof value === 'string') sizeBytes += 3 * value.length;
    else if (typeof value === 'object' && value !== null) {
      sizeBytes += Array.isArray(value) ? encodedBytesMax(value) : value.length;
    }
  }
  return sizeBytes;
}

export interface PackLimits {
  /** The maximum nesting depth; the outermost array counts as 1. */
  readonly depthMax: number;
  readonly itemsMax: number;
  /** Also accept maps and timestamps, which only session data contains. Default false. */
  readonly anyValue?: boolean;
}

const defaultLimits: PackLimits = { depthMax: 4, itemsMax: 65_536 };

/**
 * Decodes bytes that must be exactly one msgpack array. Binary values are views on `bytes`.
 * @param what names the thing in the error: `the store command`
 * @throws {RequestError} VALIDATION
 */
export function decodeArray(bytes: Uint8Array, what: string, limits = defaultLimits): unknown[] {
  const problem = scan(bytes, limits);
  if (problem !== undefined) throw malformed(what, problem);
  const first = bytes[0] ?? 0;
  if (!(first >= 0x90 && first <= 0x9f) && first !== 0xdc && first !== 0xdd)
    throw malformed(what, 'it is not an array');
  return unpackerOf(bytes).value() as unknown[];
}

export function malformed(what: string, problem: string): RequestError {
  return invalid(`${what} is malformed: ${problem}`, 'use a client and nodes of the same version of Holdfast');
}

const TOO_SHORT = 'it ends too early';

export function tooManyItems(itemsMax: number): string {
  return `it has more than ${itemsMax} values`;
}

/** Walks bytes that must be one msgpack value, without building it; returns what is wrong with them, if anything. */
export function scan(bytes: Uint8Array, limits: PackLimits): string | undefined {
  const end = scanValue(bytes, 0, limits);
  if (typeof end === 'string') return end;
  return end === bytes.length ? undefined : 'there are bytes after its end';
}

/** Counts the values scanned, even if the scan fails. */
export interface ParseCount {
  values: number;
}

/** Walks the msgpack value at `from`; returns where it ends, or what is wrong with it. */
export function scanValue(
  bytes: Uint8Array,
  from: number,
  { depthMax, itemsMax, anyValue = false }: PackLimits,
  count?: ParseCount,
): number | string {
  const end = bytes.length;
  // `left` counts the unread values of the current array, and `outer` those of the enclosing arrays. `outer` is created
  // lazily, so scanning a scalar allocates nothing.
  let left = 1;
  let outer: number[] | undefined;
  let items = 0;
  let at = from;
  for (;;) {
    while (left === 0) {
      const resumed = outer?.pop();
      if (resumed === undefined) return at;
      left = resumed;
    }
    left -= 1;
    if (at >= end) return TOO_SHORT;
    items += 1;
    if (count !== undefined) count.values += 1;
    if (items > itemsMax) return tooManyItems(itemsMax);
    const token = bytes[at++] ?? 0;
    if (token < 0x80 || token >= 0xe0 || token === 0xc0 || token === 0xc2 || token === 0xc3) continue;
    let textBytes = -1;
    let arrayItems = -1;
    if (token >= 0xa0 && token <= 0xbf) textBytes = token & 0x1f;
    else if (token >= 0x90 && token <= 0x9f) arrayItems = token & 0x0f;
    else if (anyValue && token >= 0x80 && token <= 0x8f) arrayItems = (token & 0x0f) * 2;
    // Floats and integers: the two lowest bits give the size.
    else if (token >= 0xca && token <= 0xd3) at += 1 << (token & 3);
    else if (token >= 0xc4 && token <= 0xc6) {
      const size = 1 << (token - 0xc4);
      at += size + readLength(bytes, at, size);
    } else if (token >= 0xd9 && token <= 0xdb) {
      const size = 1 << (token - 0xd9);
      textBytes = readLength(bytes, at, size);
      at += size;
    } else if (token === 0xdc || token === 0xdd || (anyValue && token >= 0xde)) {
      const size = 2 << (token & 1);
      // A map has a key and a value for each entry.
      arrayItems = readLength(bytes, at, size) * (token >= 0xde ? 2 : 1);
      at += size;
    } else if (anyValue && (token === 0xc7 || token === 0xd6 || token === 0xd7)) {
      // The only accepted extension is msgpack's timestamp, of 4, 8 or 12 bytes.
      const size = token === 0xc7 ? readLength(bytes, at++, 1) : token === 0xd6 ? 4 : 8;
      if (bytes[at] !== 0xff || ![4, 8, 12].includes(size)) return unusedKind(token);
      at += 1 + size;
    } else return unusedKind(token);
    if (at > end) return TOO_SHORT;
    if (textBytes >= 0) {
      if (textBytes > end - at) return TOO_SHORT;
      if (!isUtf8(bytes, at, at + textBytes)) return 'it holds text that is not UTF-8';
      at += textBytes;
    } else if (arrayItems >= 0) {
      // Every item takes at least one byte. Reject a count above the remaining bytes before a decoder allocates for it.
      if (arrayItems > end - at) return TOO_SHORT;
      outer ??= [];
      if (outer.length >= depthMax) return `its arrays are nested deeper than ${depthMax}`;
      outer.push(left);
      left = arrayItems;
    }
  }
}

function unusedKind(token: number): string {
  return `it holds a value of a kind that is not used here (0x${token.toString(16)})`;
}

/** Reads a big-endian length. Bytes beyond the end count as zero, so the caller must check for truncated input. */
export function readLength(bytes: Uint8Array, at: number, size: number): number {
  let length = 0;
  for (let i = 0; i < size; i++) length = length * 256 + (bytes[at + i] ?? 0);
  return length;
}

function isUtf8(bytes: Uint8Array, from: number, to: number): boolean {
  if (to - from >= NATIVE_CHECK_BYTES) return isUtf8Natively(bytes.subarray(from, to));
  let i = from;
  for (; i + 4 <= to; i += 4) {
    if (((bytes[i] ?? 0) | (bytes[i + 1] ?? 0) | (bytes[i + 2] ?? 0) | (bytes[i + 3] ?? 0)) >= 0x80) break;
  }
  for (; i < to; i++) {
    if ((bytes[i] ?? 0) >= 0x80) return textOfBytes(bytes.subarray(i, to)) !== undefined;
  }
  return true;
}

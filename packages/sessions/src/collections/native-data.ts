/**
 * A Redis collection as non-Redis clients see it: a hash is a map, a set or list is an array, and a sorted set is an
 * array of [member, score] pairs. A hash or set is in insertion order, as if it were stored in one record. A stream is
 * an array of [ID, fields and values] pairs, without its consumer groups.
 */

import { copyBytes, viewOf } from '@holdfast/base';
import { legacyLimits, limits, packedStreamEntries, textAt, tooLarge } from '@holdfast/protocol';
import type { SessionRecord } from '../types.ts';
import { collectionKindOf } from './head.ts';
import { type Page, type Part, parts } from './page.ts';
import { openCollection, type PagedCollection } from './paged-collection.ts';
import type { ReadPage } from './pager.ts';

type Stored = Pick<SessionRecord, 'data' | 'collectionBytes'>;

/** Up to this length, a loop copies faster than a native call. Such short content is always stored in the leaf itself. */
const SHORT_BYTES_MAX = 32;
const RADIX = 1_024;
/** Encoding a stream entry costs as much as this many collection members, because its ID must be formatted. */
const STREAM_ROW_WEIGHT = 8;

/** A session's data, with a collection encoded as one value. Null if the collection is too large for that. */
export function nativeData({ data, collectionBytes }: Stored, read: ReadPage): Uint8Array | null {
  if (collectionBytes === 0) return data;
  const collection = openCollection(data, read);
  return collectionBytes > bytesMaxOf(collection) ? null : encode(collection);
}

/** @throws {RequestError} TOO_LARGE */
export function requireNativeData({ data, collectionBytes }: Stored, read: ReadPage): Uint8Array {
  if (collectionBytes === 0) return data;
  const collection = openCollection(data, read);
  if (collectionBytes <= bytesMaxOf(collection)) return encode(collection);
  const what = `this Redis ${collection.kind} of ${collection.size} members, read as one value,`;
  throw tooLarge(what, collectionBytes, bytesMaxOf(collection));
}

export function isStream({ data, collectionBytes }: Stored): boolean {
  return collectionBytes > 0 && collectionKindOf(data) === 'stream';
}

/** The cost of encoding a collection, in members, for limiting a log entry's work. 0 for other sessions. */
export function memberCountOf(record: Stored, read: ReadPage): number {
  if (record.collectionBytes === 0) return 0;
  const { kind, size } = openCollection(record.data, read);
  return kind === 'stream' ? STREAM_ROW_WEIGHT * size : size;
}

function bytesMaxOf({ size }: PagedCollection): number {
  return size > limits.largeValueMembersMax ? legacyLimits.valueBytesMax : limits.valueBytesMax;
}

function encode(collection: PagedCollection): Uint8Array {
  if (collection.kind !== 'stream') return encodeMembers(collection);
  const entries = [...packedStreamEntries(collection)];
  const header = new Uint8Array(5);
  return Buffer.concat([header.subarray(0, writeHeader(viewOf(header), false, entries.length)), ...entries]);
}

function encodeMembers({ kind, size, sizeBytes, members, pager }: PagedCollection): Uint8Array {
  const data = new Uint8Array(sizeBytes);
  const view = viewOf(data);
  let end = writeHeader(view, kind === 'hash', size);
  const append = (leaf: Page, at: number, part: Part): void => {
    const start = leaf.startOf(at, part);
    const length = leaf.lengthOf(at, part);
    if (length > SHORT_BYTES_MAX) data.set(pager.content(leaf, at, part), end);
    else copyBytes(leaf.buffer, start, start + length, data, end);
    end += length;
  };
  const starts = new Uint32Array(size + 1).fill(sizeBytes);
  const scores = new Float64Array(size);
  let rank = 0;
  members.visitAll((leaf, at) => {
    const start = end;
    starts[rank] = start;
    scores[rank++] = leaf.scoreAt(at);
    if (kind === 'zset') end += 6;
    append(leaf, at, parts.name);
    append(leaf, at, parts.value);
    if (kind !== 'zset') return;
    // Encode [member, score] in MessagePack: an array header, a str32 or bin32, and a float64.
    data[start] = 0x92;
    data[start + 1] = textAt(data, start + 6, end) === undefined ? 0xc6 : 0xdb;
    view.setUint32(start + 2, end - start - 6);
    data[end] = 0xcb;
    view.setFloat64(end + 1, leaf.scoreAt(at));
    end += 9;
  });
  if (end !== sizeBytes) throw new Error('the size of a collection does not match its members');
  if (kind === 'list' || kind === 'zset') return data;
  return reordered(data, starts, sortedIndices(scores, pager.head.nextSequence));
}

function writeHeader(view: DataView, isMap: boolean, size: number): number {
  if (size <= 0x0f) {
    view.setUint8(0, (isMap ? 0x80 : 0x90) | size);
    return 1;
  }
  if (size <= 0xffff) {
    view.setUint8(0, isMap ? 0xde : 0xdc);
    view.setUint16(1, size);
    return 3;
  }
  view.setUint8(0, isMap ? 0xdf : 0xdd);
  view.setUint32(1, size);
  return 5;
}

/** Copies `data` with its members in `order`. @param starts each member's offset, then the end of the last */
function reordered(data: Uint8Array, starts: Uint32Array, order: Uint32Array): Uint8Array {
  const result = data.slice();
  for (let i = 0, end = starts[0] as number; i < order.length; i++) {
    const index = order[i] as number;
    const start = starts[index] as number;
    const length = (starts[index + 1] as number) - start;
    copyBytes(data, start, start + length, result, end);
    end += length;
  }
  return result;
}

/**
 * Returns the indices of `numbers` (integers below `bound`), ordered by value. It uses a radix sort for speed, because
 * even deleting a set encodes all its members, to report them to watchers.
 */
function sortedIndices(numbers: Float64Array, bound: number): Uint32Array {
  let order: Uint32Array = new Uint32Array(numbers.length).map((_, index) => index);
  for (let unit = 1; unit < bound; unit *= RADIX) order = sortedByDigit(numbers, order, unit);
  return order;
}

function sortedByDigit(numbers: Float64Array, order: Uint32Array, unit: number): Uint32Array {
  const digitOf = (index: number): number => ((numbers[index] as number) / unit) & (RADIX - 1);
  const ends = new Uint32Array(RADIX);
  for (let index = 0; index < order.length; index++) (ends[digitOf(index)] as number)++;
  for (let digit = 1; digit < RADIX; digit++) (ends[digit] as number) += ends[digit - 1] as number;
  const sorted = new Uint32Array(order.length);
  for (let i = order.length - 1; i >= 0; i--) {
    const index = order[i] as number;
    sorted[--(ends[digitOf(index)] as number)] = index;
  }
  return sorted;
}

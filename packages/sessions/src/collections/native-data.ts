/**
 * A collection as native clients see it: a hash is a map, a set or list is an array, and a sorted set is an array of
 * [member, score] pairs. A hash or set gives the same value as if it were stored in one record.
 */
import { legacyLimits, limits, textAt, tooLarge } from '@holdfast/protocol';
import { viewOf } from '../bytes.ts';
import type { SessionRecord } from '../types.ts';
import { type Part, parts } from './page.ts';
import { openCollection, type PagedCollection } from './paged-collection.ts';
import type { ReadPage } from './pager.ts';
import type { Position } from './tree.ts';

type Stored = Pick<SessionRecord, 'data' | 'collectionBytes'>;

/** Up to this length, a loop copies faster than a native call. No page size moves so few bytes to an overflow page. */
const shortBytesMax = 32;

/** The data of any session. Null for a collection that exceeds the limits of one value. */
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

function bytesMaxOf({ size }: PagedCollection): number {
  return size > limits.largeValueMembersMax ? legacyLimits.valueBytesMax : limits.valueBytesMax;
}

function encode({ kind, size, sizeBytes, members, pager }: PagedCollection): Uint8Array {
  const data = new Uint8Array(sizeBytes);
  const view = viewOf(data);
  let end = writeHeader(view, kind === 'hash', size);
  const append = ({ leaf, at }: Position, part: Part): void => {
    const length = leaf.lengthOf(at, part);
    if (length > shortBytesMax) data.set(pager.content(leaf, at, part), end);
    else for (let i = 0, start = leaf.startOf(at, part); i < length; i++) data[end + i] = leaf.buffer[start + i] ?? 0;
    end += length;
  };
  const positions = [...members.range(0, size)];
  for (const position of kind === 'hash' || kind === 'set' ? inInsertionOrder(positions) : positions) {
    const start = end;
    if (kind === 'zset') end += 6;
    append(position, parts.name);
    append(position, parts.value);
    if (kind !== 'zset') continue;
    // A pair of a str32 or bin32, and a float64.
    data[start] = 0x92;
    data[start + 1] = textAt(data, start + 6, end) === undefined ? 0xc6 : 0xdb;
    view.setUint32(start + 2, end - start - 6);
    data[end] = 0xcb;
    view.setFloat64(end + 1, position.leaf.scoreAt(position.at));
    end += 9;
  }
  if (end !== sizeBytes) throw new Error('the size of a collection does not match its members');
  return data;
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

/** Insertion numbers are distinct. Sorting them alone is much faster than sorting with a comparison function. */
function inInsertionOrder(positions: readonly Position[]): Position[] {
  const numbers = new Float64Array(positions.map(({ leaf, at }) => leaf.scoreAt(at))).sort();
  const ordered = positions.slice();
  for (const position of positions) {
    const number = position.leaf.scoreAt(position.at);
    let low = 0;
    for (let high = numbers.length; high - low > 1; ) {
      const middle = (low + high) >>> 1;
      if ((numbers[middle] as number) <= number) low = middle;
      else high = middle;
    }
    ordered[low] = position;
  }
  return ordered;
}

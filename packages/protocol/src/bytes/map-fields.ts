/**
 * Reads and replaces the top-level fields of session data that is a msgpack map with string keys, without decoding the
 * values. Unchanged fields keep their exact bytes.
 */

import { invalid, type RequestError, tooLarge } from '../errors.ts';
import { checkItems } from '../limits/check-items.ts';
import { limits } from '../limits/limits.ts';
import { textAt } from './in-place.ts';
import { type ParseCount, readLength, scan, scanValue } from './pack.ts';
import { pooledBytes } from './pooled-bytes.ts';

/** A field's value may nest one level less than session data, because the session's own map uses one level. */
const fieldLimits = { depthMax: limits.valueDepthMax - 1, itemsMax: limits.valueItemsMax, anyValue: true };

/** The byte offsets of a field within the data. */
export interface MapField {
  /** The offset of the field's key. */
  readonly start: number;
  readonly valueStart: number;
  readonly end: number;
}

/** The fields by name, in stored order. @throws {RequestError} VALIDATION unless `data` is a map with string keys */
export function readFields(data: Uint8Array, count?: ParseCount & { fields: number }): Map<string, MapField> {
  const fields = new Map<string, MapField>();
  const head = readMapHead(data);
  let at = head.headBytes;
  for (let left = head.fields; left > 0; left -= 1) {
    const key = readKey(data, at);
    if (count !== undefined) count.fields += 1;
    const end = scanValue(data, key.end, fieldLimits, count);
    if (typeof end === 'string') throw notFields(end);
    if (fields.has(key.name)) throw notFields(`it holds the field ${JSON.stringify(key.name.slice(0, 40))} twice`);
    fields.set(key.name, { start: at, valueStart: key.end, end });
    at = end;
  }
  if (at !== data.length) throw notFields('there are bytes after its end');
  return fields;
}

/** Why these bytes are not a valid field value; undefined if they are. */
export function fieldValueProblem(value: Uint8Array): string | undefined {
  return scan(value, fieldLimits);
}

/**
 * Returns the data with fields set or removed. Existing fields keep their order; new ones follow in the order given.
 * @param fields the result of `readFields(data)`
 * @param changes the new msgpack value of each field; undefined removes the field
 * @throws {RequestError} TOO_LARGE over `sizeBytesMax`; VALIDATION for too many fields or nested values
 */
export function spliceFields(
  data: Uint8Array,
  fields: ReadonlyMap<string, MapField>,
  changes: ReadonlyMap<string, Uint8Array | undefined>,
  sizeBytesMax: number = limits.valueBytesMax,
): Uint8Array {
  const parts: Uint8Array[] = [];
  let count = fields.size;
  // Each run of unchanged bytes is copied at once.
  let keptFrom: number | undefined;
  fields.forEach((field, name) => {
    keptFrom ??= field.start;
    if (!changes.has(name)) return;
    const value = changes.get(name);
    parts.push(data.subarray(keptFrom, value === undefined ? field.start : field.valueStart));
    if (value === undefined) count -= 1;
    else parts.push(value);
    keptFrom = undefined;
  });
  if (keptFrom !== undefined) parts.push(data.subarray(keptFrom));
  for (const [name, value] of changes) {
    if (value === undefined || fields.has(name)) continue;
    const key = Buffer.from(name);
    parts.push(new Uint8Array(textHead(key.length)), key, value);
    count += 1;
  }
  return join(encodeMapHead(count), parts, sizeBytesMax);
}

/** Builds a map from encoded field values. Throws like `spliceFields`. */
export function dataOfFields(values: ReadonlyMap<string, Uint8Array | undefined>): Uint8Array {
  return spliceFields(new Uint8Array(0), new Map(), values);
}

function join(head: readonly number[], parts: readonly Uint8Array[], sizeBytesMax: number): Uint8Array {
  let sizeBytes = head.length;
  for (const part of parts) sizeBytes += part.length;
  if (sizeBytes > sizeBytesMax) {
    const what = 'the session data with these fields';
    throw tooLarge(what, sizeBytes, sizeBytesMax);
  }
  const joined = pooledBytes(sizeBytes);
  let at = 0;
  for (const byte of head) joined[at++] = byte;
  for (const part of parts) {
    joined.set(part, at);
    at += part.length;
  }
  checkItems(joined);
  return joined;
}

function readMapHead(data: Uint8Array): { readonly fields: number; readonly headBytes: number } {
  const token = data[0] ?? 0xc0;
  if (token >= 0x80 && token <= 0x8f) return { fields: token & 0x0f, headBytes: 1 };
  if (token === 0xde && data.length >= 3) return { fields: readLength(data, 1, 2), headBytes: 3 };
  if (token === 0xdf && data.length >= 5) return { fields: readLength(data, 1, 4), headBytes: 5 };
  throw notFields('it is not a map');
}

function readKey(data: Uint8Array, at: number): { readonly name: string; readonly end: number } {
  const token = data[at] ?? 0xc0;
  let start = at + 1;
  let length = token & 0x1f;
  if (token === 0xd9 || token === 0xda || token === 0xdb) {
    const size = token === 0xd9 ? 1 : token === 0xda ? 2 : 4;
    length = readLength(data, start, size);
    start += size;
  } else if (token < 0xa0 || token > 0xbf) throw notFields('a key of it is not text');
  const end = start + length;
  if (end > data.length) throw notFields('it ends too early');
  const name = textAt(data, start, end);
  if (name === undefined) throw notFields('a key of it is not UTF-8');
  return { name, end };
}

function encodeMapHead(fields: number): readonly number[] {
  if (fields <= 0x0f) return [0x80 | fields];
  if (fields <= 0xffff) return [0xde, fields >>> 8, fields & 0xff];
  return [0xdf, fields >>> 24, (fields >>> 16) & 0xff, (fields >>> 8) & 0xff, fields & 0xff];
}

/** The MessagePack header for a string of this many bytes. */
export function textHead(length: number): readonly number[] {
  if (length <= 0x1f) return [0xa0 | length];
  if (length <= 0xff) return [0xd9, length];
  if (length <= 0xffff) return [0xda, length >>> 8, length & 0xff];
  return [0xdb, length >>> 24, (length >>> 16) & 0xff, (length >>> 8) & 0xff, length & 0xff];
}

function notFields(problem: string): RequestError {
  return invalid(
    `the session data has no fields: ${problem}`,
    'fields can be changed where the data is an object; replace other data as a whole, with store',
  );
}

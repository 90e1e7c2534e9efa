/**
 * A session's encoded metadata (its head) records the revisions at which fields of its data last changed: for each
 * field u16 length, name and f64 revision.
 *
 * State machine versions 1 to 3 also record names of 64 KiB and more, with only the low 16 bits of their length. Such
 * records remain on disk and in snapshots and backups, so the readers here work out the true lengths.
 */

import { viewOf } from '@holdfast/base';
import { textAt } from '@holdfast/protocol';
import type { FieldRevision } from '../types.ts';
import { headAt, headFlags, labelsEnd, type ViewedBytes } from './record-codec.ts';

/** The longest field name whose length fits into 16 bits. */
const FIELD_NAME_BYTES_MAX = 0xffff;

const LENGTH_BYTES = 2;
const REVISION_BYTES = 8;

export interface FieldRange {
  readonly from: number;
  readonly to: number;
  readonly count: number;
}

/** Locates the field revisions in a record's head, whose user and tags must be valid. */
export function fieldRangeIn(source: ViewedBytes, start: number, headBytes: number): FieldRange {
  const { view } = source;
  const isCollection = (view.getUint8(start + headAt.flags) & headFlags.collection) !== 0;
  const to = start + headBytes - (isCollection ? 4 : 0);
  return { from: labelsEnd(source, start), to, count: view.getUint16(start + headAt.fields) };
}

/** Whether the stored name lengths do not add up to the range's size, as when a length overflowed 16 bits. */
export function hasOverflowed(view: DataView, { from, to, count }: FieldRange): boolean {
  let at = from;
  for (let left = count; left > 0; left -= 1) {
    if (at + LENGTH_BYTES > to) return true;
    at += LENGTH_BYTES + view.getUint16(at) + REVISION_BYTES;
  }
  return at !== to;
}

/** The true length of each name; undefined if the bytes are malformed. */
export function nameLengthsIn(view: DataView, range: FieldRange): number[] | undefined {
  return hasOverflowed(view, range) ? overflowedLengths(view, range) : storedLengths(view, range);
}

/** Undefined if the bytes are malformed. */
export function readFieldRevisions(source: ViewedBytes, range: FieldRange): FieldRevision[] | undefined {
  return decode(source, range, nameLengthsIn(source.view, range));
}

/**
 * Reproduces a bug of state machine versions 1 to 3, because the state hashes depend on it: if a name's length
 * overflowed, the rest of the name is misread as further fields. Undefined if that gives invalid text or overruns
 * `bytes`.
 * @param bytes the record from its first field revision to the end of its data
 */
export function readLegacyFieldRevisions(bytes: Uint8Array, count: number): FieldRevision[] | undefined {
  const view = viewOf(bytes);
  const range = { from: 0, to: bytes.length, count };
  return decode({ bytes, view }, range, storedLengths(view, range));
}

function storedLengths(view: DataView, { from, to, count }: FieldRange): number[] | undefined {
  const lengths: number[] = [];
  for (let at = from; lengths.length < count;) {
    if (at + LENGTH_BYTES > to) return undefined;
    const length = view.getUint16(at);
    at += LENGTH_BYTES + length + REVISION_BYTES;
    if (at > to) return undefined;
    lengths.push(length);
  }
  return lengths;
}

/**
 * Recovers lengths that were truncated to 16 bits, by adding 65,536 until a plausible revision follows the name. Part
 * of a name can be mistaken for a revision only if it contains NUL bytes.
 */
function overflowedLengths(view: DataView, range: FieldRange): number[] | undefined {
  const lengths: number[] = [];
  let at = range.from;
  while (lengths.length < range.count) {
    if (at + LENGTH_BYTES > range.to) return undefined;
    const nameAt = at + LENGTH_BYTES;
    let end = nameAt + view.getUint16(at);
    while (end + REVISION_BYTES <= range.to && !isRevision(view.getFloat64(end))) end += FIELD_NAME_BYTES_MAX + 1;
    lengths.push(end - nameAt);
    at = end + REVISION_BYTES;
  }
  return at === range.to ? lengths : undefined;
}

function isRevision(value: number): boolean {
  return value >= 1 && value < 2 ** 40 && Number.isInteger(value);
}

function decode(
  { bytes, view }: ViewedBytes,
  { from }: FieldRange,
  lengths: readonly number[] | undefined,
): FieldRevision[] | undefined {
  if (lengths === undefined) return undefined;
  const fields: FieldRevision[] = [];
  let at = from;
  for (const length of lengths) {
    const end = at + LENGTH_BYTES + length;
    const field = textAt(bytes, at + LENGTH_BYTES, end);
    if (field === undefined) return undefined;
    fields.push({ field, revision: view.getFloat64(end) });
    at = end + REVISION_BYTES;
  }
  return fields;
}

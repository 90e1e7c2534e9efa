/**
 * Sessions as bytes, in the engine and in snapshots. A value is: u8 format, u8 flags, u8 tag count, u8 zero, f64
 * created, accessed, expires, ttl, access count, created revision, revision, fields revision, lifetime (absent ones 0,
 * marked by flags), u32 data size, u32 data hash, u16 user length, u16 fields, user, for each tag u8 length and tag, for
 * each field u16 length, name and f64 revision, u32 collection size if flagged, then the data unless it is kept apart.
 */

import { invariant } from '@holdfast/base';
import { corrupt, RequestError, setText, unsupportedFormat } from '@holdfast/protocol';
import { textOf, utf8Length } from '../bytes.ts';
import { hashFields, hashId, hashLabels } from '../hash.ts';
import type { FieldRevision, SessionRecord } from '../types.ts';

export const RECORD_FORMAT = 1;
export const headFlags = { expires: 1, ttl: 2, user: 4, apart: 8, lifetime: 16, collection: 32 } as const;
/**
 * The offsets of the fixed fields in a record's head, the part before its data. User, tags and field revisions follow,
 * in this order.
 */
export const headAt = {
  flags: 1,
  tags: 2,
  createdAt: 4,
  lastAccessedAt: 12,
  expiresAt: 20,
  ttlMs: 28,
  accessCount: 36,
  createdRevision: 44,
  revision: 52,
  fieldsRevision: 60,
  lifetimeMs: 68,
  sizeBytes: 76,
  dataHash: 80,
  userBytes: 84,
  fields: 86,
} as const;
export const LABELS_AT = 88;

export interface ViewedBytes {
  readonly bytes: Uint8Array;
  readonly view: DataView;
}

/** Data up to this size is stored inline. Larger data has a separate row, which touches do not rewrite. */
const INLINE_DATA_BYTES_MAX = 1_024;

export function hasOverflowRow({ sizeBytes }: Pick<SessionRecord, 'sizeBytes'>): boolean {
  return sizeBytes > INLINE_DATA_BYTES_MAX;
}

/** A session without its data, which is enough for lists and counts. */
export type SessionHead = Omit<SessionRecord, 'data'>;

export function headBytesOf({ user, tags, fields, collectionBytes }: SessionRecord): number {
  let total = LABELS_AT + (user === null ? 0 : utf8Length(user));
  for (const tag of tags) total += 1 + utf8Length(tag);
  for (const { field } of fields) total += 10 + utf8Length(field);
  return collectionBytes > 0 ? total + 4 : total;
}

/**
 * @param start an offset with `headBytesOf(record)` bytes of free space
 * @returns the offset at which the head ends
 */
export function writeHead(record: SessionHead, { bytes, view }: ViewedBytes, start: number): number {
  const { expiresAt, ttlMs, lifetimeMs, user, tags, fields } = record;
  invariant(tags.length <= 0xff && fields.length <= 0xffff, 'a record has too many tags or field revisions');
  invariant(record.sizeBytes <= 0xffff_ffff && record.collectionBytes <= 0xffff_ffff, 'a record is too large');
  view.setUint8(start, RECORD_FORMAT);
  view.setUint8(
    start + headAt.flags,
    (expiresAt === null ? 0 : headFlags.expires) |
      (ttlMs === null ? 0 : headFlags.ttl) |
      (user === null ? 0 : headFlags.user) |
      (hasOverflowRow(record) ? headFlags.apart : 0) |
      (record.collectionBytes > 0 ? headFlags.collection : 0) |
      (lifetimeMs === null ? 0 : headFlags.lifetime),
  );
  view.setUint16(start + headAt.tags, tags.length << 8);
  view.setFloat64(start + headAt.createdAt, record.createdAt);
  view.setFloat64(start + headAt.lastAccessedAt, record.lastAccessedAt);
  view.setFloat64(start + headAt.expiresAt, expiresAt ?? 0);
  view.setFloat64(start + headAt.ttlMs, ttlMs ?? 0);
  view.setFloat64(start + headAt.accessCount, record.accessCount);
  view.setFloat64(start + headAt.createdRevision, record.createdRevision);
  view.setFloat64(start + headAt.revision, record.revision);
  view.setFloat64(start + headAt.fieldsRevision, record.fieldsRevision);
  view.setFloat64(start + headAt.lifetimeMs, lifetimeMs ?? 0);
  view.setUint32(start + headAt.sizeBytes, record.sizeBytes);
  view.setUint32(start + headAt.dataHash, record.dataHash);
  view.setUint16(start + headAt.fields, fields.length);
  let at = start + LABELS_AT;
  if (user !== null) at = setText(bytes, at, user);
  invariant(at - start - LABELS_AT <= 0xffff, 'the user of a record is too long');
  view.setUint16(start + headAt.userBytes, at - start - LABELS_AT);
  for (const tag of tags) {
    const lengthAt = at;
    at = setText(bytes, at + 1, tag);
    invariant(at - lengthAt - 1 <= 0xff, 'a tag of a record is too long');
    bytes[lengthAt] = at - lengthAt - 1;
  }
  for (const { field, revision } of fields) {
    const lengthAt = at;
    at = setText(bytes, at + 2, field);
    // Before state machine version 4, a name's length could overflow these 16 bits: see `field-history.ts`.
    view.setUint16(lengthAt, at - lengthAt - 2);
    view.setFloat64(at, revision);
    at += 8;
  }
  if (record.collectionBytes === 0) return at;
  view.setUint32(at, record.collectionBytes);
  return at + 4;
}

/** Decodes the tags of the encoded session at `start`, without validation. */
export function tagsIn({ bytes, view }: ViewedBytes, start: number): readonly string[] {
  const count = view.getUint8(start + headAt.tags);
  if (count === 0) return noTags;
  const tags: string[] = [];
  let at = start + LABELS_AT + view.getUint16(start + headAt.userBytes);
  for (let left = count; left > 0; left -= 1) {
    const end = at + 1 + (bytes[at] as number);
    tags.push(textOf(bytes, at + 1, end));
    at = end;
  }
  return tags;
}

/** The offset just after the user and tags of the encoded session at `start`. */
export function labelsEnd({ bytes, view }: ViewedBytes, start: number): number {
  let at = start + LABELS_AT + view.getUint16(start + headAt.userBytes);
  for (let left = view.getUint8(start + headAt.tags); left > 0; left -= 1) at += 1 + (bytes[at] as number);
  return at;
}

const noTags: readonly string[] = [];

/**
 * Decodes the session value from `start` to `end`, without verifying its data, which is a view on `bytes`.
 * @param dataEnd data that is kept apart follows the value, up to here
 * @throws {RequestError} CORRUPT; UPGRADE_REQUIRED for a format this version does not know
 */
export function decodeSession(
  id: string,
  shards: number,
  { bytes, view }: ViewedBytes,
  start: number,
  end: number,
  dataEnd: number,
): SessionRecord {
  if (start === end) throw damagedSession();
  if (bytes[start] !== RECORD_FORMAT) throw unsupportedFormat(`session ${id} is stored in format ${bytes[start]}`);
  try {
    const set = view.getUint8(start + headAt.flags);
    const sizeBytes = view.getUint32(start + headAt.sizeBytes);
    let at = start + LABELS_AT;
    /** Returns where the skipped bytes begin. */
    const skip = (length: number): number => {
      at += length;
      if (at > end) throw damagedSession();
      return at - length;
    };
    const userAt = skip(view.getUint16(start + headAt.userBytes));
    const user = (set & headFlags.user) === 0 ? null : textOf(bytes, userAt, at);
    const tags: string[] = [];
    for (let left = view.getUint8(start + headAt.tags); left > 0; left--)
      tags.push(textOf(bytes, skip(view.getUint8(skip(1))), at));
    const fields: FieldRevision[] = [];
    for (let left = view.getUint16(start + headAt.fields); left > 0; left--) {
      const field = textOf(bytes, skip(view.getUint16(skip(2))), at);
      fields.push({ field, revision: view.getFloat64(skip(8)) });
    }
    const collectionBytes = (set & headFlags.collection) === 0 ? 0 : view.getUint32(skip(4));
    const data = (set & headFlags.apart) === 0 ? bytes.subarray(skip(sizeBytes), at) : bytes.subarray(end, dataEnd);
    if (at !== end) throw damagedSession();
    const idHash = hashId(id);
    // The properties are in the same order as in `withData`, so that both results share one V8 hidden class.
    return {
      id,
      shard: idHash % shards,
      data,
      sizeBytes,
      collectionBytes,
      createdAt: view.getFloat64(start + headAt.createdAt),
      lastAccessedAt: view.getFloat64(start + headAt.lastAccessedAt),
      expiresAt: (set & headFlags.expires) === 0 ? null : view.getFloat64(start + headAt.expiresAt),
      ttlMs: (set & headFlags.ttl) === 0 ? null : view.getFloat64(start + headAt.ttlMs),
      lifetimeMs: (set & headFlags.lifetime) === 0 ? null : view.getFloat64(start + headAt.lifetimeMs),
      accessCount: view.getFloat64(start + headAt.accessCount),
      createdRevision: view.getFloat64(start + headAt.createdRevision),
      revision: view.getFloat64(start + headAt.revision),
      user,
      tags,
      fieldsRevision: view.getFloat64(start + headAt.fieldsRevision),
      fields,
      idHash,
      dataHash: view.getUint32(start + headAt.dataHash),
      labelsHash: hashLabels(user, tags),
      fieldsHash: hashFields(fields),
    };
  } catch (error) {
    throw error instanceof RequestError ? error : damagedSession();
  }
}

export function damagedSession(): RequestError {
  return corrupt(
    'the stored bytes of a session are damaged',
    'the state of this node must be rebuilt from a snapshot and the log',
  );
}

import type { SessionMetadata } from '@holdfast/protocol';
import type { SessionRecord } from '../types.ts';
import type { SessionHead } from './record-codec.ts';

/** Commands treat an expired session as absent, even if it has not been removed yet. */
export function isLive(record: SessionRecord, timeMs: number): boolean {
  return record.expiresAt === null || record.expiresAt > timeMs;
}

/** The expiry of a session that is used at `timeMs`: the earlier of its sliding and its absolute limit. */
export function expiryFrom(
  timeMs: number,
  ttlMs: number | null,
  createdAt: number,
  lifetimeMs: number | null,
): number | null {
  if (ttlMs === null && lifetimeMs === null) return null;
  const slidingMs = ttlMs === null ? Number.MAX_SAFE_INTEGER : timeMs + ttlMs;
  const absoluteMs = lifetimeMs === null ? Number.MAX_SAFE_INTEGER : createdAt + lifetimeMs;
  return Math.min(slidingMs, absoluteMs, Number.MAX_SAFE_INTEGER);
}

/** The expiry after a touch at `timeMs`. A null `ttlMs` keeps the session's TTL. */
export function expiryAfterTouch(record: SessionRecord, ttlMs: number | null, timeMs: number): number | null {
  const sliding = ttlMs ?? record.ttlMs;
  return sliding === null ? record.expiresAt : expiryFrom(timeMs, sliding, record.createdAt, record.lifetimeMs);
}

/** The size that clients see: for a collection, that of all its members. */
export function logicalBytes(record: Pick<SessionHead, 'sizeBytes' | 'collectionBytes'>): number {
  return record.collectionBytes || record.sizeBytes;
}

export function metadataOf(record: SessionHead): Writable<SessionMetadata> {
  return {
    createdAt: record.createdAt,
    lastAccessedAt: record.lastAccessedAt,
    expiresAt: record.expiresAt,
    ttlMs: record.ttlMs,
    lifetimeMs: record.lifetimeMs,
    sizeBytes: logicalBytes(record),
    accessCount: record.accessCount,
    revision: record.revision,
    user: record.user,
    tags: record.tags,
  };
}

export function withTimes(
  record: SessionRecord,
  lastAccessedAt: number,
  expiresAt: number | null,
  ttlMs: number | null,
  revision: number,
): SessionRecord {
  const touched = plain(record);
  touched.lastAccessedAt = lastAccessedAt;
  touched.expiresAt = expiresAt;
  touched.ttlMs = ttlMs;
  touched.revision = revision;
  return touched;
}

type Writable<T> = { -readonly [Field in keyof T]: T[Field] };
export type WritableRecord = Writable<SessionRecord>;

/** A copy with data properties instead of getters. Assigning to it is much cheaper than spreading it. */
export function plain(record: SessionRecord): WritableRecord {
  return withData(record, record.data);
}

/** Copies a record with new data. It lists every field, because V8 is several times slower with a spread object. */
export function withData(record: SessionHead, data: Uint8Array): WritableRecord {
  return {
    id: record.id,
    shard: record.shard,
    data,
    sizeBytes: record.sizeBytes,
    collectionBytes: record.collectionBytes,
    createdAt: record.createdAt,
    lastAccessedAt: record.lastAccessedAt,
    expiresAt: record.expiresAt,
    ttlMs: record.ttlMs,
    lifetimeMs: record.lifetimeMs,
    accessCount: record.accessCount,
    createdRevision: record.createdRevision,
    revision: record.revision,
    user: record.user,
    tags: record.tags,
    fieldsRevision: record.fieldsRevision,
    fields: record.fields,
    idHash: record.idHash,
    dataHash: record.dataHash,
    labelsHash: record.labelsHash,
    fieldsHash: record.fieldsHash,
  };
}

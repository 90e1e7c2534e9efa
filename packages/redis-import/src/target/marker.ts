/**
 * The tag on every imported session. It records the source and what was written, so that any later run can decide from
 * the session alone whether an application has modified it.
 */
import { createHash } from 'node:crypto';
import { loadedTag, type Session, type SessionMetadata } from '@holdfast/protocol';

export interface Marker {
  /** Undefined in legacy markers, which were written before version 0.2 and also lack `ttlMs`. */
  readonly sourceId: string | undefined;
  /** Expiry on the source's clock. */
  readonly expiresAt: number | null;
  readonly ttlMs: number | null;
  readonly digest: string;
}

const format = /^redis-import:([\w-]{8}):(-|\w+):(-|\w+):([\w-]+)$/;
const legacyFormat = /^redis-import:(-|\d+):([\w-]+)$/;
/** Numbers are written in base 36, to keep the tag within 64 bytes. */
const RADIX = 36;
const LEGACY_TOLERANCE_MS = 10_000;

export function sourceIdOf(name: string): string {
  return createHash('sha1').update(name).digest('base64url').slice(0, 8);
}

/** The digest includes the ID, so that a session moved to another ID counts as modified although it keeps its tag. */
export function digestOf(id: string, data: Uint8Array): string {
  return createHash('sha1').update(id).update(data).digest('base64url').slice(0, 16);
}

export function tagOf({ sourceId, expiresAt, ttlMs, digest }: Marker & { readonly sourceId: string }): string {
  return `redis-import:${sourceId}:${expiresAt?.toString(RADIX) ?? '-'}:${ttlMs?.toString(RADIX) ?? '-'}:${digest}`;
}

export function markerOf({ tags }: SessionMetadata): Marker | undefined {
  const tag = tags.find((each) => each.startsWith('redis-import:')) ?? '';
  const parse = (text: string, base: number) => (text === '-' ? null : Number.parseInt(text, base));
  const [, sourceId, expiry = '-', ttl = '-', digest] = format.exec(tag) ?? [];
  if (digest !== undefined) return { sourceId, expiresAt: parse(expiry, RADIX), ttlMs: parse(ttl, RADIX), digest };
  const [, legacyExpiry = '-', legacyDigest] = legacyFormat.exec(tag) ?? [];
  if (legacyDigest === undefined) return undefined;
  return { sourceId: undefined, expiresAt: parse(legacyExpiry, 10), ttlMs: null, digest: legacyDigest };
}

/**
 * Whether the session has an import's tag, and still the expiry that the import set. Since version 0.2, imports
 * recreate sessions stored as one value, so their `expiresAt - createdAt` equals the tagged TTL until an application
 * changes the expiry.
 */
export function hasImportedExpiry(metadata: SessionMetadata): boolean {
  const { createdAt, expiresAt, ttlMs } = metadata;
  const marker = markerOf(metadata);
  if (marker === undefined) return false;
  if (expiresAt === null || marker.expiresAt === null) return expiresAt === marker.expiresAt;
  const countsFromCreation = expiresAt - createdAt === ttlMs;
  if (marker.sourceId !== undefined) return countsFromCreation && ttlMs === marker.ttlMs;
  // Imports before version 0.2 updated sessions in place, so their expiry can only be compared approximately.
  return countsFromCreation || Math.abs(marker.expiresAt - expiresAt) <= LEGACY_TOLERANCE_MS;
}

/**
 * Whether an imported collection is unchanged. It may be too large to read back. Instead, this compares its revision
 * and expiry with the values that the cluster recorded in a tag at the upload.
 */
export function isUnmodifiedCollection(metadata: SessionMetadata): boolean {
  return metadata.tags.includes(loadedTag(metadata)) && markerOf(metadata) !== undefined;
}

/** Whether the expiry and data are as imported. The tag alone proves nothing, because partial updates preserve it. */
export function isUnmodified({ id, data, metadata }: Session): boolean {
  const marker = markerOf(metadata);
  return hasImportedExpiry(metadata) && marker?.digest === digestOf(marker?.sourceId === undefined ? '' : id, data);
}

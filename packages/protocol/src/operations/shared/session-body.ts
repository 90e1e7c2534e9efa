/**
 * Sessions and metadata in responses. They are most of a node's output, so they have a custom binary layout.
 *
 * From byte 7, the head holds these f64 values: createdAt, lastAccessedAt, expiresAt, TTL in ms, size in bytes, access
 * count, revision, lifetime in ms. A metadata response has neither ID nor data.
 */

import { readInteger } from '../../bytes/layout.ts';
import { malformed } from '../../bytes/pack.ts';
import type { Codec } from '../../bytes/parts.ts';
import { type LabelledLayout, readLabelled, writeLabelled } from './labelled-body.ts';
import type { Session, SessionMetadata } from './session.ts';

const NUMBERS_AT = 7;
const flags = { expires: 1, ttl: 2, user: 4, lifetime: 8 } as const;
const layout: LabelledLayout = { format: 1, headBytes: 71, flagsMax: 15, userFlag: flags.user };
/** A scratch buffer for the head's numbers, which saves creating a DataView for each body. */
const numberBytes = new Uint8Array(layout.headBytes - NUMBERS_AT);
const numbers = new DataView(numberBytes.buffer);
const noData = new Uint8Array(0);

export const sessionCodec: Codec<Session> = { encode: encodeSessionBody, decode: decodeSessionBody };
export const metadataCodec: Codec<SessionMetadata> = { encode: encodeMetadataBody, decode: decodeMetadataBody };

function encodeMetadataBody(metadata: SessionMetadata): Uint8Array {
  return encodeSessionBody({ id: '', data: noData, metadata });
}

/** @throws {RequestError} VALIDATION */
function decodeMetadataBody(bytes: Uint8Array, what: string): SessionMetadata {
  const { id, data, metadata } = decodeSessionBody(bytes, what);
  if (id !== '' || data.length > 0) throw malformed(what, 'it has more than metadata');
  return metadata;
}

/** `data` is a view on `bytes`. @throws {RequestError} VALIDATION */
function decodeSessionBody(bytes: Uint8Array, what: string): Session {
  const { set, id, user, tags, data } = readLabelled(layout, bytes, what);
  const number = (position: number, name: string) => readInteger(bytes, NUMBERS_AT + 8 * position, name, what);
  const metadata: SessionMetadata = {
    createdAt: number(0, 'createdAt'),
    lastAccessedAt: number(1, 'lastAccessedAt'),
    expiresAt: (set & flags.expires) === 0 ? null : number(2, 'expiresAt'),
    ttlMs: (set & flags.ttl) === 0 ? null : number(3, 'ttlMs'),
    lifetimeMs: (set & flags.lifetime) === 0 ? null : number(7, 'lifetimeMs'),
    sizeBytes: number(4, 'sizeBytes'),
    accessCount: number(5, 'accessCount'),
    revision: number(6, 'revision'),
    user,
    tags,
  };
  return { id, data, metadata };
}

function encodeSessionBody({ id, data, metadata }: Session): Uint8Array {
  const { user, tags, expiresAt, ttlMs, lifetimeMs } = metadata;
  const set =
    (expiresAt === null ? 0 : flags.expires) |
    (ttlMs === null ? 0 : flags.ttl) |
    (lifetimeMs === null ? 0 : flags.lifetime);
  const body = writeLabelled(layout, set, { id, user, tags, data });
  numbers.setFloat64(0, metadata.createdAt);
  numbers.setFloat64(8, metadata.lastAccessedAt);
  numbers.setFloat64(16, expiresAt ?? 0);
  numbers.setFloat64(24, ttlMs ?? 0);
  numbers.setFloat64(32, metadata.sizeBytes);
  numbers.setFloat64(40, metadata.accessCount);
  numbers.setFloat64(48, metadata.revision);
  numbers.setFloat64(56, lifetimeMs ?? 0);
  body.set(numberBytes, NUMBERS_AT);
  return body;
}

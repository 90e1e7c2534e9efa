/** A restore chunk is a sequence of a snapshot's session items, each preceded by its u32 length. */

import { viewOf } from '@holdfast/base';
import {
  checkCommand,
  checkLegacyLimits,
  excerpt,
  hasLegacyLimits,
  invalid,
  problemOf,
  RequestError,
  sinceVersion,
  storeCommand,
} from '@holdfast/protocol';
import { isHiddenId } from '../bytes.ts';
import { CollectionAudit } from '../collections/collection-audit.ts';
import { collectionIdOf } from '../collections/record-ids.ts';
import type { HashBytes } from '../hash.ts';
import { decodeSessionAt } from '../snapshots/snapshot-items.ts';
import type { SessionRecord } from '../types.ts';
import { isCounter, summarize } from './page-summary.ts';

export const LENGTH_BYTES = 4;
const noData = new Uint8Array(0);
/** Collection IDs in chunks are below this. Every restore reserves that many of the cluster's IDs. */
export const COLLECTION_IDS_PER_RESTORE = 2 ** 32;

export function encodeRestoreChunk(items: readonly Uint8Array[]): Uint8Array {
  const chunk = new Uint8Array(items.reduce((sum, item) => sum + restoreItemBytes(item), 0));
  const view = viewOf(chunk);
  let at = 0;
  for (const item of items) {
    view.setUint32(at, item.length);
    chunk.set(item, at + LENGTH_BYTES);
    at += LENGTH_BYTES + item.length;
  }
  return chunk;
}

export function restoreItemBytes(item: Uint8Array): number {
  return LENGTH_BYTES + item.length;
}

/** @throws {RequestError} VALIDATION */
export function decodeRestoreChunk(chunk: Uint8Array, shards: number, hashBytes: HashBytes): SessionRecord[] {
  const view = viewOf(chunk);
  const records: SessionRecord[] = [];
  for (let at = 0; at < chunk.length;) {
    const start = at + LENGTH_BYTES;
    at = start + (start <= chunk.length ? view.getUint32(at) : 0);
    if (at > chunk.length) throw invalidChunk('it ends within a session');
    try {
      records.push(decodeSessionAt({ bytes: chunk, view }, start, at, shards, hashBytes));
    } catch (error) {
      // Report invalid input instead of CORRUPT: the bytes came from a client, not from this node's disk.
      throw error instanceof RequestError ? invalidChunk(error.message) : error;
    }
  }
  return records;
}

/**
 * Validates a whole chunk before any of it is staged.
 * @returns a checksum of collection pages and references to them, which must sum to 0 over all chunks
 * @throws {RequestError} VALIDATION, TOO_LARGE
 */
export function checkRecords(records: readonly SessionRecord[], version: number, allowsCollections: boolean): number {
  const audit = new CollectionAudit();
  for (const record of records) {
    if (version >= sinceVersion.strictRestore) checkStructure(record);
    const isHidden = isHiddenId(record.id);
    if (!isHidden) checkSession(record, version);
    if (!isHidden && record.collectionBytes === 0) continue;
    if (!allowsCollections) {
      throw invalidChunk(
        'it contains a Redis collection of state machine version 3',
        'finish upgrading the cluster first',
      );
    }
    checkCollectionRecord(record, audit);
  }
  return audit.checksum;
}

/** @throws {RequestError} VALIDATION */
function checkStructure(record: SessionRecord): void {
  checkCounters(record);
  if (!isHiddenId(record.id) && record.collectionBytes === 0) return;
  try {
    summarize(record);
  } catch (error) {
    throw invalidChunk(`a collection is malformed: ${problemOf(error)}`);
  }
}

export function checkCounters({ id, createdAt, lastAccessedAt, accessCount }: SessionRecord): void {
  for (const number of [createdAt, lastAccessedAt, accessCount]) {
    if (!isCounter(number)) throw invalidChunk(`session ${excerpt(id)} has the number ${number}`);
  }
}

export function checkSession(record: SessionRecord, version: number): void {
  const { id, ttlMs, lifetimeMs, user, tags } = record;
  // Skip the data of a collection, which is a tree root and not MessagePack.
  const data = record.collectionBytes > 0 ? noData : record.data;
  const command = Object.assign(storeCommand(id, data, { tags }), { ttlMs, lifetimeMs, user });
  if (hasLegacyLimits(version)) checkLegacyLimits(command);
  checkCommand(command);
  for (const number of [record.createdAt, record.lastAccessedAt, record.expiresAt ?? 0, record.accessCount]) {
    if (!Number.isSafeInteger(number) || number < 0) throw invalidChunk(`session ${id} has the number ${number}`);
  }
}

function checkCollectionRecord(record: SessionRecord, audit: CollectionAudit): void {
  try {
    const id = collectionIdOf(record);
    if (!Number.isInteger(id) || id < 0 || id >= COLLECTION_IDS_PER_RESTORE) throw new RangeError(`its ID is ${id}`);
    audit.add(record);
    if (audit.malformed !== undefined) throw new RangeError(audit.malformed);
  } catch (error) {
    throw invalidChunk(`a collection is malformed: ${problemOf(error)}`);
  }
}

export function invalidChunk(problem: string, hint = 'check the backup with holdfast backup verify'): RequestError {
  return invalid(`a chunk of the restore is invalid: ${problem}`, hint);
}

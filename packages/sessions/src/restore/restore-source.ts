/** The client's side of a restore: converts a snapshot to restore chunks. */

import { viewOf } from '@holdfast/base';
import { textAt } from '@holdfast/protocol';
import { HIDDEN_ID_BYTE, utf8Copy } from '../bytes.ts';
import { collectionIdOf, renumbered } from '../collections/record-ids.ts';
import type { HashBytes } from '../hash.ts';
import {
  hasOverflowRow,
  headAt,
  headBytesOf,
  headFlags,
  LABELS_AT,
  labelsEnd,
  writeHead,
} from '../records/record-codec.ts';
import { decodeSessionItem } from '../snapshots/snapshot-items.ts';
import { countSessions, ITEM_ID_AT, sessionBatches } from '../snapshots/snapshot-sessions.ts';
import type { SessionRecord } from '../types.ts';
import { encodeRestoreChunk, LENGTH_BYTES, restoreItemBytes } from './restore-chunk.ts';

/** Collection IDs are renumbered in ranges of this size, which keeps the mapping small. */
const RANGE_SIZE = 256;

export interface RestoreChunk {
  readonly chunk: Uint8Array;
  readonly sessions: number;
  readonly hasCollections: boolean;
}

/**
 * The snapshot is verified only at its end, so do not commit the restore until the iteration ends.
 * @param chunkBytes the size limit, which only a chunk with a single record can exceed
 * @throws {RequestError} CORRUPT, UPGRADE_REQUIRED
 */
export async function* restoreChunks(
  snapshot: AsyncIterable<Uint8Array>,
  hashBytes: HashBytes,
  chunkBytes: number,
): AsyncGenerator<RestoreChunk> {
  const ranges = new Map<number, number>();
  let group: Uint8Array[] = [];
  let bytes = 0;
  const chunkOfGroup = (): RestoreChunk => ({
    chunk: encodeRestoreChunk(group),
    sessions: countSessions(group),
    hasCollections: group.some(isOfCollection),
  });
  for await (const items of sessionBatches(snapshot, hashBytes)) {
    for (const original of items) {
      const short = withoutFieldRevisions(original);
      const item = isOfCollection(short) ? withSmallCollectionId(short, ranges, hashBytes) : short;
      if (group.length > 0 && bytes + restoreItemBytes(item) > chunkBytes) {
        yield chunkOfGroup();
        group = [];
        bytes = 0;
      }
      group.push(item);
      bytes += restoreItemBytes(item);
    }
  }
  if (group.length > 0) yield chunkOfGroup();
}

/**
 * Strips an encoded session's list of field names and the revisions at which they changed, which a restore would reset
 * anyway. It can be as large as the data, and release 0.2.0 wrote wrong lengths for very long names, so it is cut out
 * without being read. A malformed item is left as it is.
 */
export function withoutFieldRevisions(item: Uint8Array): Uint8Array {
  const head = headOffset(item);
  if (head + LABELS_AT > item.length || (item[head + headAt.fields] === 0 && item[head + headAt.fields + 1] === 0))
    return item;
  const view = viewOf(item);
  const from = labelsEnd({ bytes: item, view }, head);
  const to = item.length - view.getUint32(head + headAt.sizeBytes) - (isOfCollection(item) ? 4 : 0);
  if (!(from <= to)) return item;
  const short = new Uint8Array(item.length - (to - from));
  short.set(item.subarray(0, from));
  short.set(item.subarray(to), from);
  viewOf(short).setUint32(2, view.getUint32(2) - (to - from));
  viewOf(short).setUint16(head + headAt.fields, 0);
  return short;
}

/**
 * Adds to the timestamps of the sessions in a valid chunk, in place.
 * @param clockMs converts them to the log time of the cluster that receives them
 * @param pausedMs also postpones the expiries. A session keeps its age, by which per-user limits choose the oldest,
 *   unless it has a lifetime, which counts from its creation.
 */
export function shiftTimes(chunk: Uint8Array, clockMs: number, pausedMs: number): void {
  const view = viewOf(chunk);
  const shift = (at: number, byMs: number): void => view.setFloat64(at, Math.max(0, view.getFloat64(at) + byMs));
  for (const { head } of sessionOffsets(chunk)) {
    const flags = view.getUint8(head + headAt.flags);
    const ageShiftMs = clockMs + ((flags & headFlags.lifetime) === 0 ? 0 : pausedMs);
    shift(head + headAt.createdAt, ageShiftMs);
    shift(head + headAt.lastAccessedAt, ageShiftMs);
    if ((flags & headFlags.expires) !== 0) shift(head + headAt.expiresAt, clockMs + pausedMs);
  }
}

/**
 * Offers each session of a chunk that is live at `nowMs` to `isChosen`, and makes the chosen ones expired, in place. The
 * cluster then skips them, and frees the pages of their collections, which may be in any other chunk. Malformed
 * sessions are left to its validation.
 */
export function expireSessions(
  chunk: Uint8Array,
  nowMs: number,
  isChosen: (id: string, hasUser: boolean, hasExpiry: boolean) => boolean,
): void {
  const view = viewOf(chunk);
  for (const { id: idAt, head } of sessionOffsets(chunk)) {
    const id = head + LABELS_AT <= chunk.length ? textAt(chunk, idAt, head) : undefined;
    if (id === undefined) continue;
    const flags = view.getUint8(head + headAt.flags);
    const hasExpiry = (flags & headFlags.expires) !== 0;
    if (hasExpiry && view.getFloat64(head + headAt.expiresAt) <= nowMs) continue;
    if (!isChosen(id, (flags & headFlags.user) !== 0, hasExpiry)) continue;
    view.setUint8(head + headAt.flags, flags | headFlags.expires);
    view.setFloat64(head + headAt.expiresAt, 0);
  }
}

/** The latest expiry of a session in a chunk. Infinite if a session has none, or its metadata is cut off. */
export function latestExpiryIn(chunk: Uint8Array): number {
  const view = viewOf(chunk);
  let latestMs = 0;
  for (const { head } of sessionOffsets(chunk)) {
    const expires = head + LABELS_AT <= chunk.length && (view.getUint8(head + headAt.flags) & headFlags.expires) !== 0;
    if (!expires) return Number.POSITIVE_INFINITY;
    latestMs = Math.max(latestMs, view.getFloat64(head + headAt.expiresAt));
  }
  return latestMs;
}

/** Where the metadata of the item at `itemAt` begins, after its ID. For a truncated item, this can lie past the end. */
function headOffset(bytes: Uint8Array, itemAt = 0): number {
  const idBytes = ((bytes[itemAt] ?? 0) << 8) | (bytes[itemAt + 1] ?? 0);
  return itemAt + ITEM_ID_AT + idBytes;
}

/** Where each session's ID and metadata begin in a chunk. Hidden records, such as the pages of collections, are skipped. */
function* sessionOffsets(chunk: Uint8Array): Generator<{ readonly id: number; readonly head: number }> {
  const view = viewOf(chunk);
  for (let at = 0; at < chunk.length; at += LENGTH_BYTES + view.getUint32(at)) {
    const itemAt = at + LENGTH_BYTES;
    const id = itemAt + ITEM_ID_AT;
    if (chunk[id] !== HIDDEN_ID_BYTE) yield { id, head: headOffset(chunk, itemAt) };
  }
}

function isOfCollection(item: Uint8Array): boolean {
  const flags = item[headOffset(item) + headAt.flags] ?? 0;
  return item[ITEM_ID_AT] === HIDDEN_ID_BYTE || (flags & headFlags.collection) !== 0;
}

/** Renumbers an item's collection ID, so that a backup's sparse IDs fit into the range reserved for the restore. */
function withSmallCollectionId(item: Uint8Array, ranges: Map<number, number>, hashBytes: HashBytes): Uint8Array {
  try {
    const record = decodeSessionItem(item, 1, hashBytes);
    const from = Math.floor(collectionIdOf(record) / RANGE_SIZE);
    const to = ranges.get(from) ?? ranges.size;
    ranges.set(from, to);
    return encodeItem(renumbered(record, (to - from) * RANGE_SIZE, 1, hashBytes));
  } catch {
    // Pass a malformed record through. Validating the chunk reports it later.
    return item;
  }
}

export function encodeItem(record: SessionRecord): Uint8Array {
  const id = utf8Copy(record.id);
  const headBytes = headBytesOf(record);
  const bytes = new Uint8Array(ITEM_ID_AT + id.length + headBytes + record.sizeBytes);
  const view = viewOf(bytes);
  view.setUint16(0, id.length);
  view.setUint32(2, headBytes + (hasOverflowRow(record) ? 0 : record.sizeBytes));
  bytes.set(id, ITEM_ID_AT);
  writeHead(record, { bytes, view }, ITEM_ID_AT + id.length);
  bytes.set(record.data, bytes.length - record.sizeBytes);
  return bytes;
}

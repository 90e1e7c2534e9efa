/**
 * A snapshot is a stream of items (u8 kind, u32 length, payload), cut into chunks regardless of item boundaries. It
 * begins with the preamble and the state record, and ends with a trailer that holds the checksum and counters. The
 * tables lie between, in no fixed order.
 */

import { viewOf } from '@holdfast/base';
import { corrupt, limits, type RequestError } from '@holdfast/protocol';
import { textOf } from '../bytes.ts';
import type { HashBytes } from '../hash.ts';
import { damagedSession, decodeSession, headAt, headFlags, type ViewedBytes } from '../records/record-codec.ts';
import type { SessionRecord } from '../types.ts';

export const itemKinds = {
  preamble: 1,
  state: 2,
  client: 3,
  session: 4,
  trailer: 5,
  userIndex: 6,
  staged: 7,
  tombstone: 8,
  entry: 9,
  stagedSession: 10,
  stagedUserIndex: 11,
  spilledClient: 12,
  timedTombstone: 13,
  /** The read count and last access time of the session in the next item. */
  access: 14,
  /** These three kinds carry all tables but `system` as raw blocks, instead of row by row. See `block-items.ts`. */
  run: 15,
  block: 16,
  segment: 17,
  missedDeletions: 18,
} as const;
export const CHUNK_BYTES_MAX = 262_144;
export const ITEM_HEAD_BYTES = 5;
/** The largest item is a whole log entry, in an incremental backup. */
const ITEM_BYTES_MAX = limits.entryBytesMax + 1_024;

export interface ItemBytes {
  readonly kind: number;
  readonly payload: Uint8Array;
}

export interface Item {
  readonly kind: number;
  readonly parts: readonly Uint8Array[];
}

export async function* toChunks(slices: AsyncIterable<readonly Item[]>): AsyncGenerator<Uint8Array> {
  let chunk = new Uint8Array(CHUNK_BYTES_MAX);
  let used = 0;
  for await (const items of slices) {
    for (const { kind, parts } of items) {
      const head = new Uint8Array(ITEM_HEAD_BYTES);
      head[0] = kind;
      let itemBytes = 0;
      for (const part of parts) itemBytes += part.length;
      viewOf(head).setUint32(1, itemBytes);
      for (const part of [head, ...parts]) {
        if (part.length < CHUNK_BYTES_MAX - used) {
          chunk.set(part, used);
          used += part.length;
          continue;
        }
        for (let at = 0; at < part.length;) {
          const fragment = part.subarray(at, at + CHUNK_BYTES_MAX - used);
          chunk.set(fragment, used);
          used += fragment.length;
          at += fragment.length;
          if (used < CHUNK_BYTES_MAX) continue;
          yield chunk;
          chunk = new Uint8Array(CHUNK_BYTES_MAX);
          used = 0;
        }
      }
    }
  }
  if (used > 0) yield chunk.subarray(0, used);
}

/**
 * Parses chunks into items. For each chunk, yields the items that it completes. Payloads are views of the chunks; only
 * an item that spans chunks is copied.
 * @throws {RequestError} CORRUPT
 */
export async function* itemBatches(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<ItemBytes[]> {
  let headBytes = 0;
  let kind = 0;
  let length = 0;
  let partial: Uint8Array | undefined;
  let filled = 0;
  for await (const chunk of chunks) {
    const { buffer, byteOffset } = chunk;
    const items: ItemBytes[] = [];
    for (let at = 0; at < chunk.length;) {
      for (; headBytes < ITEM_HEAD_BYTES && at < chunk.length; headBytes += 1, at += 1) {
        if (headBytes === 0) kind = chunk[at] as number;
        else length = length * 256 + (chunk[at] as number);
      }
      if (headBytes < ITEM_HEAD_BYTES) break;
      if (length > ITEM_BYTES_MAX) throw damagedSnapshot(`invalid item size: ${length} bytes`);
      const fragment = new Uint8Array(buffer, byteOffset + at, Math.min(length - filled, chunk.length - at));
      at += fragment.length;
      if (fragment.length < length) partial ??= new Uint8Array(length);
      partial?.set(fragment, filled);
      filled += fragment.length;
      if (filled < length) break;
      items.push({ kind, payload: partial ?? fragment });
      partial = undefined;
      headBytes = 0;
      length = 0;
      filled = 0;
    }
    yield items;
  }
  if (headBytes > 0) throw damagedSnapshot('it is truncated in the middle of an item');
}

/**
 * Decodes a session item: u16 ID length, u32 value length, ID, value, and the data if it is stored outside the value.
 * @throws {RequestError} CORRUPT, UPGRADE_REQUIRED
 */
export function decodeSessionItem(item: Uint8Array, shards: number, hashBytes: HashBytes): SessionRecord {
  return decodeSessionAt({ bytes: item, view: viewOf(item) }, 0, item.length, shards, hashBytes);
}

export function decodeSessionAt(
  source: ViewedBytes,
  start: number,
  end: number,
  shards: number,
  hashBytes: HashBytes,
): SessionRecord {
  const { bytes, view } = source;
  if (end - start < 6) throw damagedSnapshot('a session is too short');
  const idEnd = start + 6 + view.getUint16(start);
  const valueEnd = idEnd + view.getUint32(start + 2);
  if (valueEnd > end) throw damagedSnapshot('a session is too short');
  let id: string;
  try {
    id = textOf(bytes, start + 6, idEnd);
  } catch {
    throw damagedSnapshot('the id of a session is not text');
  }
  const record = decodeSession(id, shards, source, idEnd, valueEnd, end);
  if (valueEnd < end && (view.getUint8(idEnd + headAt.flags) & headFlags.apart) === 0)
    throw damagedSnapshot(`session ${id} is longer than its declared size`);
  const { data, sizeBytes, dataHash } = record;
  if (data.length !== sizeBytes || hashBytes(data, 0) >>> 0 !== dataHash) throw damagedSession();
  return record;
}

export function damagedSnapshot(problem: string): RequestError {
  return corrupt(
    `the state snapshot is damaged: ${problem}`,
    'the snapshot was not installed; another one will be requested',
  );
}

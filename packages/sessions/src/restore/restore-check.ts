/** Applies the cluster's checks to a backup on the client, for both `backup verify` and `restore`. */

import type { ByteBuffer } from '@holdfast/base';
import { corrupt, excerpt, limits, MACHINE_VERSION_MAX, problemOf, type RequestError } from '@holdfast/protocol';
import type { Row } from '@holdfast/tables';
import { isHiddenId, textOf } from '../bytes.ts';
import type { HashBytes } from '../hash.ts';
import { writeSessionItem } from '../snapshots/row-items.ts';
import { decodeSessionItem } from '../snapshots/snapshot-items.ts';
import type { SessionRecord } from '../types.ts';
import { CollectionCheck } from './collection-check.ts';
import { checkCounters, checkSession, decodeRestoreChunk } from './restore-chunk.ts';
import { type RestoreChunk, restoreChunks, withoutFieldRevisions } from './restore-source.ts';

const CHECKED_CHUNK_BYTES = 262_144;

/**
 * Converts a snapshot to chunks. If the iteration ends without an error, they are valid for the newest state machine
 * version.
 * @param readSnapshot called again if there are too many pages of collections for one pass
 * @param skipsPlain leaves the check of chunks without collections to the cluster
 * @throws {RequestError} CORRUPT, UPGRADE_REQUIRED
 */
export async function* checkedRestoreChunks(
  readSnapshot: () => AsyncIterable<Uint8Array>,
  hashBytes: HashBytes,
  chunkBytes: number,
  skipsPlain = false,
): AsyncGenerator<RestoreChunk> {
  const collections = new CollectionCheck();
  let isFirstPass = true;
  do {
    for await (const next of restoreChunks(readSnapshot(), hashBytes, chunkBytes)) {
      if (next.hasCollections || (isFirstPass && !skipsPlain)) checkChunk(next.chunk, collections, hashBytes);
      if (isFirstPass) yield next;
    }
    isFirstPass = false;
  } while (collections.endPass());
  for (const { problem, sessionIds } of collections.broken.values()) {
    throw unrestorable(
      `the collection ${sessionIds.map((id) => excerpt(id)).join(', ') || 'of a deleted key'}`,
      problem,
    );
  }
}

/** @throws {RequestError} CORRUPT or UPGRADE_REQUIRED if a restore would refuse the snapshot */
export async function checkRestorable(
  readSnapshot: () => AsyncIterable<Uint8Array>,
  hashBytes: HashBytes,
): Promise<void> {
  for await (const _chunk of checkedRestoreChunks(readSnapshot, hashBytes, CHECKED_CHUNK_BYTES));
}

/** Why a restore would refuse this stored session, if it would. @param item scratch space */
export function restoreProblemOf(
  row: Row,
  overflow: Uint8Array | undefined,
  item: ByteBuffer,
  hashBytes: HashBytes,
): string | undefined {
  item.length = 0;
  writeSessionItem(item, row, overflow);
  try {
    checkRecord(decodeSessionItem(withoutFieldRevisions(item.contents), 1, hashBytes));
    return undefined;
  } catch (error) {
    return `the session ${excerpt(textOf(row.key))} could not be restored from a backup: ${problemOf(error)}`;
  }
}

function checkRecord(record: SessionRecord): void {
  checkCounters(record);
  if (!isHiddenId(record.id)) checkSession(record, MACHINE_VERSION_MAX);
}

function checkChunk(chunk: Uint8Array, collections: CollectionCheck, hashBytes: HashBytes): void {
  let id: string | undefined;
  try {
    if (chunk.length > limits.restoreChunkBytesMax) throw new RangeError(`it has ${chunk.length} bytes`);
    for (const record of decodeRestoreChunk(chunk, 1, hashBytes)) {
      id = isHiddenId(record.id) ? undefined : record.id;
      checkRecord(record);
      collections.add(record);
    }
  } catch (error) {
    throw unrestorable(id === undefined ? 'a record' : `the session ${excerpt(id)}`, problemOf(error));
  }
}

function unrestorable(what: string, problem: string): RequestError {
  return corrupt(
    `${what} in the backup cannot be restored: ${problem}`,
    'use another backup, or restore everything else with holdfast restore --salvage',
  );
}

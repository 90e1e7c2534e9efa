/**
 * The replicated state of the current restore, or of the last completed one. There are two kinds of restore:
 *
 * - A non-blocking restore applies each chunk to a second set of sessions, its generation, which the commit swaps in.
 *   Its phases are `staging`, `committed` and `done`.
 * - A blocking restore stores its chunks, and applies them after the commit while requests wait. Before `done`, it
 *   passes through `clearing`, if it replaces the existing sessions, and `moving`.
 *
 * They share one record, because a merge into existing sessions begins as a blocking restore, and becomes non-blocking
 * with its first `restore-copy`. Older clients and logs have no such command.
 */

import { copyOf } from '@holdfast/base';
import type { Fields, Packed } from '@holdfast/protocol';
import { type CollectionCounters, newCollectionCounters } from '../collections/record-ids.ts';
import { ShardCounters } from '../records/shard-counters.ts';

const COUNTERS_PER_SHARD = 4;
const restoreModes = ['replace', 'merge'] as const;
/** While `staging`, chunks are arriving. `committed` lasts until the end of the log entry with the commit. */
const restorePhases = ['staging', 'committed', 'clearing', 'moving', 'done'] as const;

export interface GenerationCounters {
  readonly counters: ShardCounters;
  readonly collections: CollectionCounters;
}

interface BlockingProgress {
  /** The number of stored chunks that have been applied. Always 0 in a non-blocking restore. */
  moved: number;
}

interface NonBlockingProgress {
  /** The counters of the second set of sessions. Null in a blocking restore, and once the set has been swapped in. */
  generation: GenerationCounters | null;
  /** A merge's progress in copying existing sessions to the second set. `lastKey` is the last ID copied. */
  copy?: { readonly lastKey: Uint8Array; readonly isDone: boolean } | undefined;
}

export interface RestoreState extends BlockingProgress, NonBlockingProgress {
  readonly id: string;
  readonly mode: (typeof restoreModes)[number];
  /** Sessions deleted after this revision stay deleted. If it is null, deleted sessions are restored too. */
  deletedAfter: number | null;
  phase: (typeof restorePhases)[number];
  /** The log time of the restore's latest command. For a completed restore, that is the time of the commit. */
  timeMs: number;
  /** The number of chunks that have arrived. */
  chunks: number;
  restored: number;
  skipped: number;
  /** The part of `skipped` that was left out because of a deletion. */
  skippedDeleted: number;
  /** The revision of restored sessions. A blocking restore has 0 until its commit. */
  revision: number;
  /** Null if the restore began before state machine version 3. */
  readonly collections: {
    /** The start of the ID range reserved for the backup's collections. */
    readonly firstId: number;
    /** A checksum of the uploaded collection pages and the references to them. It is 0 when they match. */
    checksum: number;
  } | null;
  /** True if this process applied every chunk so far, and none held a collection. Not replicated or stored. */
  hasNoCollections?: boolean;
}

/** Whether a restore has begun but not taken effect. A commit takes effect only at the end of its log entry. */
export function isOpen(restore: RestoreState | null): boolean {
  return restore?.phase === 'staging' || restore?.phase === 'committed';
}

/** Whether this is an unfinished blocking restore, whose chunks are therefore still stored. */
export function hasStoredChunks(restore: RestoreState | null): restore is RestoreState {
  return restore !== null && restore.phase !== 'done' && restore.generation === null;
}

/** Whether a blocking restore is applying its chunks. Until it ends, no entry, read or snapshot may run. */
export function isMoving(restore: RestoreState | null): restore is RestoreState {
  return restore?.phase === 'clearing' || restore?.phase === 'moving';
}

export function encodeRestoreState(restore: RestoreState | null): Packed {
  if (restore === null) return null;
  const { id, mode, deletedAfter, phase, timeMs, chunks, moved, restored, skipped, skippedDeleted, revision } = restore;
  const fields = [id, mode, deletedAfter, phase, timeMs, chunks, moved, restored, skipped, skippedDeleted, revision];
  const { collections, generation, copy } = restore;
  return [
    ...fields,
    ...(collections === null ? [] : [collections.firstId, collections.checksum]),
    ...(generation === null ? [] : [generation.collections.nextJob, ...generation.counters.export()]),
    ...(copy === undefined ? [] : [copy.lastKey, copy.isDone]),
  ];
}

/** @throws {RequestError} VALIDATION */
export function decodeRestoreState(fields: Fields | null): RestoreState | null {
  if (fields === null) return null;
  const restore = {
    id: fields.text('id'),
    mode: fields.choice('mode', restoreModes),
    deletedAfter: fields.integerOrNull('deletedAfter'),
    phase: fields.choice('phase', restorePhases),
    timeMs: fields.integer('timeMs'),
    chunks: fields.integer('chunks'),
    moved: fields.integer('moved'),
    restored: fields.integer('restored'),
    skipped: fields.integer('skipped'),
    skippedDeleted: fields.integer('skippedDeleted'),
    revision: fields.integer('revision'),
    collections:
      fields.left === 0 ? null : { firstId: fields.integer('firstId'), checksum: fields.integer('checksum') },
    generation: fields.left === 0 ? null : decodeGeneration(fields),
  };
  const copy =
    fields.left === 0 ? undefined : { lastKey: copyOf(fields.bytes('lastKey')), isDone: fields.boolean('isDone') };
  fields.end();
  return { ...restore, ...(copy && { copy }) };
}

function decodeGeneration(fields: Fields): GenerationCounters {
  const collections = { ...newCollectionCounters(), nextJob: fields.integer('nextJob') };
  const numbers = Array.from({ length: fields.left - (fields.left % COUNTERS_PER_SHARD) }, () =>
    fields.integer('counter'),
  );
  return { collections, counters: ShardCounters.import(numbers) };
}

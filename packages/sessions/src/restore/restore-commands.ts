/**
 * Staging and committing a restore. A non-blocking restore applies its chunks to a second set of sessions
 * (`StagedGeneration`), which the commit swaps in. A blocking one stores the chunks, and `finishRestore` applies them
 * after the commit.
 */
import { Threshold } from '@holdfast/base';
import {
  type Failure,
  RequestError,
  type RestoreBeginCommand,
  type RestoreChunkCommand,
  type RestoreCommitCommand,
  type RestoreCopyCommand,
  type RestoreDropCommand,
  sinceVersion,
} from '@holdfast/protocol';
import { noKey } from '@holdfast/tables';
import { isHiddenId } from '../bytes.ts';
import { newCollectionCounters } from '../collections/record-ids.ts';
import { type Context, done, refused } from '../commands/context.ts';
import type { EventLog } from '../events/event-log.ts';
import type { MachineState } from '../machine-state.ts';
import { ShardCounters } from '../records/shard-counters.ts';
import type { Reply } from '../types.ts';
import { COUNTER_MAX } from './page-summary.ts';
import { COLLECTION_IDS_PER_RESTORE, checkRecords, decodeRestoreChunk, invalidChunk } from './restore-chunk.ts';
import type { RestoreState } from './restore-state.ts';
import { StagedGeneration } from './staged-generation.ts';
import { REVISION_OF_OTHER_CLUSTER } from './tombstones.ts';

/** Another restore may take over from one that has been idle for this long. */
export const restoreIdleMs = new Threshold('sessions.restoreIdleMs', 60_000, [500, 5_000]);
/** The next entry drops a restore that has been idle for this long. */
const abandonedMs = new Threshold('sessions.restoreAbandonedMs', 600_000, [300, 5_000]);
/**
 * A non-blocking restore gives its sessions the revision `revision at its start + REVISION_GAP`. Ordinary writes
 * continue meanwhile, and must not reach that revision before the commit. The gap allows hours of writes at full speed.
 */
const REVISION_GAP = 1_000_000_000;

export function runRestoreBegin(context: Context, command: RestoreBeginCommand): Reply {
  const { restoreId: id, mode } = command;
  const { state, times } = context;
  const { restore, counters, revision, version } = state;
  const exhausted = version >= sinceVersion.strictRestore ? refuseIfExhausted(state) : undefined;
  if (exhausted !== undefined) return refused(exhausted);
  const isForeign = version >= sinceVersion.deletionTime && command.deletedAfter === REVISION_OF_OTHER_CLUSTER;
  const givenAfter = isForeign ? 0 : command.deletedAfter;
  const isNonBlocking =
    version >= sinceVersion.stagedRestores && (mode === 'replace' || counters.totalSessions() === 0);
  // Cap `deletedAfter` at the current revision, so that sessions deleted during the restore always stay deleted.
  const deletedAfter =
    isNonBlocking || version >= sinceVersion.missedWrites ? Math.min(givenAfter ?? revision, revision) : givenAfter;
  if (version >= sinceVersion.mergeRule && open(state, id)?.chunks === 0 && restore?.mode === mode) {
    // The client has resent `restore-begin` to correct `deletedAfter`. In a point-in-time restore, it learns the exact
    // revision only by replaying the backup's log.
    restore.deletedAfter = Math.min(restore.deletedAfter ?? revision, deletedAfter ?? revision);
    restore.timeMs = times.timeMs;
    return begun(state, command);
  }
  if (restore !== null && restore.phase !== 'done') {
    if (restore.phase !== 'staging' || !restoreIdleMs.isReachedBy(times.timeMs - restore.timeMs)) {
      const problem = 'another restore is under way; an interrupted one gives way after a minute';
      return refused({ code: 'OVERLOADED', problem });
    }
  }
  // Do this before an interrupted restore is dropped below, so that deletions are recorded without a gap.
  if (version >= sinceVersion.mergeRule) context.misses.beginRestore(command.deletedAfter === null);
  if (restore?.phase === 'staging') drop(context);
  const collections = version < sinceVersion.stagedRestores ? null : { firstId: state.collections.nextId, checksum: 0 };
  if (collections !== null) state.collections.nextId += COLLECTION_IDS_PER_RESTORE;
  const counts = { chunks: 0, moved: 0, restored: 0, skipped: 0, skippedDeleted: 0, revision: 0 };
  const { timeMs } = times;
  state.restore = { id, mode, deletedAfter, phase: 'staging', timeMs, ...counts, collections, generation: null };
  if (isNonBlocking) beginGeneration(state, state.restore);
  state.restore.hasNoCollections = true;
  return begun(state, command);
}

function begun(state: MachineState, { revokedTokens }: RestoreBeginCommand): Reply {
  if (revokedTokens !== undefined) state.tokens.revokeAll(revokedTokens, state.revokedTokens);
  return done('restore-begin', { nextChunk: 0 });
}

function beginGeneration({ counters, revision }: MachineState, restore: RestoreState): void {
  restore.revision = revision + REVISION_GAP;
  restore.generation = { counters: new ShardCounters(counters.shards), collections: newCollectionCounters() };
  counters.changedIds = new Set();
}

export function runRestoreCopy(context: Context, command: RestoreCopyCommand): Reply {
  const { state, times } = context;
  const restore = usable(state, command.restoreId);
  if (restore.generation === null) {
    if (restore.chunks > 0 || restore.collections === null) return refused(lateCopy);
    beginGeneration(state, restore);
    restore.copy = { lastKey: noKey, isDone: false };
  }
  if (restore.copy?.isDone === false)
    restore.copy = StagedGeneration.of(context)?.copyAfter(restore.copy.lastKey, context.work);
  else StagedGeneration.of(context)?.recheckMore(context.work);
  restore.timeMs = times.timeMs;
  return done('restore-copy', { isDone: restore.copy?.isDone !== false && state.misses.recheckFrom === null });
}

/** Each restore reserves collection IDs and revisions, which must stay safe integers. */
function refuseIfExhausted({ collections, revision }: MachineState): Failure | undefined {
  if (collections.nextId + COLLECTION_IDS_PER_RESTORE <= COUNTER_MAX && revision <= COUNTER_MAX) return undefined;
  return {
    code: 'VALIDATION',
    problem: 'this cluster has reached its limit of about a million restores',
    hint: 'restore into a new cluster',
  };
}

export function runRestoreChunk(context: Context, command: RestoreChunkCommand): Reply {
  const { state, staging, times, hashBytes } = context;
  const restore = usable(state, command.restoreId);
  if (command.number > restore.chunks) return refused(outOfOrder(command.number, restore.chunks));
  if (command.number === restore.chunks) {
    const { collections } = restore;
    const records = decodeRestoreChunk(command.chunk, state.counters.shards, hashBytes);
    const checksum = checkRecords(records, state.version, collections !== null);
    if (collections !== null) collections.checksum = (collections.checksum + checksum) >>> 0;
    if (records.some(({ id, collectionBytes }) => collectionBytes > 0 || isHiddenId(id)))
      restore.hasNoCollections = false;
    const generation = StagedGeneration.of(context);
    if (generation === undefined) staging.put(restore.chunks, command.chunk);
    else generation.add(records);
    restore.chunks += 1;
  }
  restore.timeMs = times.timeMs;
  return done('restore-chunk', { nextChunk: restore.chunks });
}

export function runRestoreCommit(context: Context, command: RestoreCommitCommand): Reply {
  const { state, times } = context;
  const restore = committable(state, command);
  const { firstCollectionId } = command;
  if (firstCollectionId !== undefined && firstCollectionId !== restore.collections?.firstId) return refused(gone);
  if (restore.collections?.checksum) throw invalidChunk('pages of collections are missing or unreferenced');
  restore.timeMs = times.timeMs;
  StagedGeneration.of(context)?.recheckMore(context.work);
  if (state.misses.recheckFrom !== null) return refused(rechecking);
  restore.phase = 'committed';
  return done('restore-commit', { chunks: restore.chunks });
}

/** @throws {RequestError} VALIDATION unless this restore is open and has exactly these chunks */
export function committable(state: MachineState, { restoreId, chunks }: RestoreCommitCommand): RestoreState {
  const restore = usable(state, restoreId);
  if (chunks !== restore.chunks) throw new RequestError(outOfOrder(chunks, restore.chunks));
  if (restore.copy?.isDone === false) throw new RequestError(unfinishedCopy);
  return restore;
}

export function runRestoreDrop(context: Context, command: RestoreDropCommand): Reply {
  const isOpen = open(context.state, command.restoreId) !== undefined;
  if (isOpen) drop(context);
  return done('restore-drop', { dropped: isOpen });
}

/**
 * Drops the open restore if it is abandoned, or if this log entry could reach the revision reserved for its sessions.
 * The latter can happen after a quorum recovery, which makes the revision jump.
 */
export function beforeEntry(context: Context, commandCount: number): void {
  const { restore, revision, counters, logTimeMs } = context.state;
  context.misses.discardIfIdle();
  if (restore?.phase !== 'staging') return;
  const isOvertaken = restore.generation !== null && revision + commandCount >= restore.revision;
  if (isOvertaken || abandonedMs.isReachedBy(logTimeMs - restore.timeMs)) drop(context);
  else if (restore.generation !== null) counters.changedIds = new Set();
}

/**
 * A restore takes effect at the end of the entry that commits it. Watchers get no event for each session, and must
 * list the sessions again.
 * @param revisionMax where a point-in-time replay stops
 */
export function afterEntry(context: Context, events: EventLog, revisionMax: number): void {
  const { state, recent } = context;
  const { restore, counters } = state;
  const generation = StagedGeneration.of(context);
  generation?.follow(counters.changedIds ?? []);
  counters.changedIds = undefined;
  if (restore?.phase !== 'committed') return;
  if (state.misses.hasOverflowed || state.misses.recheckFrom !== null) {
    // A later deletion in the same log entry invalidated the commit. Unless `hasOverflowed`, the client can commit
    // again.
    restore.phase = 'staging';
    return;
  }
  const revision = generation === undefined ? state.revision + 1 : restore.revision;
  if (revision <= state.revision) throw new Error('a restore must advance the revision');
  if (revision > revisionMax) {
    // The point-in-time replay's target revision precedes the restore's, so stop there without applying the restore.
    state.revision = Math.max(state.revision, revisionMax);
    return;
  }
  state.revision = revision;
  restore.revision = revision;
  state.lastRestoreRevision = revision;
  events.restart(revision);
  context.history.restored();
  recent.restoredRevision = revision;
  state.quotas.recount(state.appliedIndex + 1);
  if (restore.mode === 'replace') recent.noteRemovalOfAll(revision);
  generation?.promote();
  if (generation === undefined) restore.phase = restore.mode === 'replace' ? 'clearing' : 'moving';
  else {
    restore.phase = 'done';
    context.misses.discard(restore.deletedAfter);
  }
}

function open({ restore }: MachineState, id: string): RestoreState | undefined {
  return restore?.id === id && restore.phase === 'staging' ? restore : undefined;
}

/** @throws {RequestError} VALIDATION unless this restore is open and can still be committed */
function usable(state: MachineState, id: string): RestoreState {
  const restore = open(state, id);
  if (restore === undefined) throw new RequestError(gone);
  if (state.misses.hasOverflowed) throw new RequestError(overflowed);
  // The client learns of earlier cutoffs when it asks whether its backup is in doubt, which it does after registering.
  const { index, revision } = state.cutoff;
  if (index >= state.misses.registeredIndex && revision > (restore.deletedAfter ?? 0)) throw new RequestError(cutOff);
  return restore;
}

function drop({ state, staging, contents }: Context): void {
  if (state.restore?.generation) contents.clearStaged();
  else staging.clear(state.restore?.chunks ?? 0);
  state.restore = null;
  state.misses.recheckFrom = null;
}

const gone = {
  code: 'VALIDATION',
  problem: 'this restore is not open: it was committed, dropped, or gave way to another',
  hint: 'begin the restore again; nothing of it was applied',
} as const;

const overflowed: Failure = {
  code: 'VALIDATION',
  problem: 'so many sessions were deleted or found missing during this restore that the cluster cannot record them all',
  hint: 'nothing was restored; reduce that traffic and restore with --include-uncertain, which may undo those deletions',
};
const cutOff: Failure = {
  code: 'VALIDATION',
  problem: 'a node ran short of space, so the cluster dropped tombstones that this restore needs',
  hint: 'nothing was restored; add disk space or memory, and run the restore again, with a newer backup if there is one',
};
const rechecking: Failure = { code: 'NOT_READY', problem: 'deletions are being applied to the uploaded sessions' };
const lateCopy: Failure = { ...gone, problem: 'the existing sessions must be copied before the first chunk' };
const unfinishedCopy: Failure = { ...gone, problem: 'not all existing sessions have been copied' };

function outOfOrder(given: number, staged: number): Failure {
  return { ...gone, problem: `chunk ${given} of the restore does not follow: ${staged} are staged` };
}

import {
  type BackupPosition,
  type Failure,
  RECOVERY_REVISION_GAP,
  RequestError,
  type RestoreOutcome,
  sinceVersion,
} from '@holdfast/protocol';
import type { Context } from '../commands/context.ts';
import type { TableStore } from '../engine/table-store.ts';
import { hashId } from '../hash.ts';
import type { MachineState } from '../machine-state.ts';
import { LAST_RESTORE_ID } from './last-restore.ts';
import { MissedDeletions } from './missed-deletions.ts';
import { ProposalCheck } from './proposal-check.ts';
import { finishRestore, type RestoreMoverPorts } from './restore-mover.ts';
import { isMoving, type RestoreState } from './restore-state.ts';
import { Tombstones } from './tombstones.ts';
import { Version5Marks } from './version-5-marks.ts';

/**
 * The position used for another cluster's backup. Revision 0 puts the backup before all of this cluster's deletions.
 * The index is a placeholder, because the backup has no position in this cluster's log.
 */
export const positionOfOtherCluster: BackupPosition = { revision: 0, index: Number.MAX_SAFE_INTEGER };

/** Creates the stores that remember deletions, so that a restore does not undo them. */
export function deletionRecords(
  store: TableStore,
  state: MachineState,
): Pick<Context, 'tombstones' | 'misses' | 'marks'> {
  const tombstones = new Tombstones(store.tables.tombstones, state);
  return { tombstones, misses: new MissedDeletions(store, state), marks: new Version5Marks(tombstones, state) };
}

/** The interface to restores for callers outside the state machine. */
export class Restores {
  readonly #ports: RestoreMoverPorts;
  readonly proposalCheck: ProposalCheck;

  constructor(ports: RestoreMoverPorts) {
    this.#ports = ports;
    this.proposalCheck = new ProposalCheck(ports);
  }

  /**
   * Whether the last entry committed a blocking restore whose chunks are not all applied yet. `finish` must resolve
   * before another entry is applied or anything is read.
   */
  get isMoving(): boolean {
    return isMoving(this.#ports.state.restore);
  }

  get unfinished(): RestoreState | undefined {
    const { restore } = this.#ports.state;
    return restore === null || restore.phase === 'done' ? undefined : restore;
  }

  get refusal(): Failure | undefined {
    const { restore } = this.#ports.state;
    if (!isMoving(restore)) return undefined;
    const percent = Math.floor((100 * restore.moved) / Math.max(1, restore.chunks));
    return { code: 'NOT_READY', problem: `a restore is being applied (${percent} %)` };
  }

  /** @throws {RequestError} NOT_READY */
  refuseWhileMoving(): void {
    const { refusal } = this;
    if (refusal !== undefined) throw new RequestError(refusal);
  }

  /** @throws what the engine threw; {RequestError} VALIDATION for a malformed chunk, NOT_READY once closed */
  finish(isStopped: () => boolean): Promise<void> {
    return finishRestore(this.#ports, isStopped);
  }

  /**
   * Gives tombstones to sessions that a salvage dropped, so that no backup restores an outdated version. Call it before
   * the recovery raises the revision.
   * @param doubtful the backups that may hold other outdated sessions: all, or those before a log index
   */
  withhold(ids: readonly string[], doubtful: 'all' | number): void {
    const { revision, logTimeMs, version } = this.#ports.state;
    const { tombstones } = this.#ports;
    const tombstone = tombstones.longLived(revision + RECOVERY_REVISION_GAP, logTimeMs);
    for (const id of ids) tombstones.set({ id, idHash: hashId(id) }, tombstone, version);
    this.#record.doubt(doubtful);
  }

  /**
   * Starts recording writes to absent sessions after a recovery drops damaged ones. Call it before the recovery raises
   * the revision.
   */
  noteDroppedSessions(): void {
    this.#record.beginSalvage();
  }

  /** Whether a write to an absent session must still be logged, so that a restore does not bring the session back. */
  get recordsMisses(): boolean {
    return this.#record.isRecording;
  }

  /** Whether `restore-copy` commands must still check uploaded sessions against new deletions before the commit. */
  get needsRecheck(): boolean {
    return this.#ports.state.misses.recheckFrom !== null;
  }

  /** The revision and wall clock time up to which tombstones were dropped to free space, if any were. */
  get cutoff(): { readonly revision: number; readonly timeMs: number } | undefined {
    const { cutoff, wallOffsetMs } = this.#ports.state;
    return cutoff.revision === 0 ? undefined : { revision: cutoff.revision, timeMs: cutoff.timeMs + wallOffsetMs };
  }

  /**
   * Whether restoring this backup could undo changes or deletions of which the cluster has lost its records.
   * @param backupTimeMs the wall clock time of another cluster's backup. If unknown, the backup predates any cutoff.
   */
  isInDoubt(backup: BackupPosition, backupTimeMs = 0): boolean {
    const { revision = 0, timeMs = Number.NEGATIVE_INFINITY } = this.cutoff ?? {};
    // Another cluster's backup is unsafe only if records of deletions were lost, not if damaged sessions were dropped.
    if (backup.index === positionOfOtherCluster.index)
      return this.#ports.state.misses.doubtedRevision > 0 || backupTimeMs <= timeMs;
    return backup.revision < revision || this.#record.isInDoubt(backup);
  }

  /**
   * If a recovery dropped damaged sessions and a merge is still expected, only backups below this revision hold those
   * sessions. Otherwise 0.
   */
  get salvageRevision(): number {
    const { misses } = this.#ports.state;
    // If a later recovery dropped all sessions on purpose, it raised `sinceRevision`, and no merge is expected.
    return misses.sinceRevision < misses.salvageRevision ? misses.salvageRevision : 0;
  }

  get #record(): MissedDeletions | Version5Marks {
    const { state, misses, marks } = this.#ports;
    return state.version >= sinceVersion.mergeRule ? misses : marks;
  }

  outcome(id: string, backup?: BackupPosition, withSalvage = false, backupTimeMs?: number): RestoreOutcome {
    const { restore, version, lastRestoreRevision } = this.#ports.state;
    const salvage = withSalvage && { salvageRevision: this.salvageRevision };
    const cutoff = salvage && backupTimeMs !== undefined ? this.cutoff : undefined;
    const dropped = backup && cutoff && backup.revision < cutoff.revision && { cutoffMs: cutoff.timeMs };
    const doubt = backup && { isInDoubt: this.isInDoubt(backup, backupTimeMs), ...salvage, ...dropped };
    if (restore?.id !== id) {
      const empty = { restored: 0, skipped: 0, skippedDeleted: 0, ...doubt };
      return id === LAST_RESTORE_ID && version >= sinceVersion.lastRestore
        ? { state: 'done', revision: lastRestoreRevision, ...empty }
        : { state: 'unknown', revision: 0, ...empty };
    }
    const { phase, restored, skipped, skippedDeleted, revision } = restore;
    return { state: phase === 'done' ? 'done' : 'staging', restored, skipped, skippedDeleted, revision, ...doubt };
  }
}

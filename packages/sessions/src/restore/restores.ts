import {
  type BackupPosition,
  type Failure,
  RequestError,
  type RestoreOutcome,
  recoveryRevisionGap,
} from '@holdfast/protocol';
import { recordsMisses } from './missed-writes.ts';
import { ProposalCheck } from './proposal-check.ts';
import { finishRestore, type RestoreMoverPorts } from './restore-mover.ts';
import { isMoving } from './restore-state.ts';
import { markIds } from './tombstones.ts';

/** Restores as those around the machine see them. */
export class Restores {
  readonly #ports: RestoreMoverPorts;
  readonly proposalCheck: ProposalCheck;

  constructor(ports: RestoreMoverPorts) {
    this.#ports = ports;
    this.proposalCheck = new ProposalCheck(ports);
  }

  /**
   * The last applied entry switches to restored sessions, and they are not all in their places yet: `finish` must
   * resolve before another entry is applied or anything is read.
   */
  get isMoving(): boolean {
    return isMoving(this.#ports.state.restore);
  }

  /** What requests get while `isMoving`. */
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

  /** @throws what the engine threw; {RequestError} CORRUPT */
  finish(isStopped: () => boolean): Promise<void> {
    return finishRestore(this.#ports, isStopped);
  }

  /**
   * For a salvage, before its recovery: gives dropped sessions a tombstone that follows every backup.
   * @param doubtful the backups that may hold other outdated sessions: all, or those before a log index
   */
  withhold(ids: readonly string[], doubtful: 'all' | number): void {
    const { revision, logTimeMs, version } = this.#ports.state;
    const keep = (id: string, at: number) => this.#ports.tombstones.keep(id, at, logTimeMs, version);
    for (const id of ids) keep(id, revision + recoveryRevisionGap);
    if (doubtful === 'all') keep(markIds.doubtedRevision, revision + recoveryRevisionGap);
    else if (doubtful > this.#revisionOfMark(markIds.doubtedIndex)) keep(markIds.doubtedIndex, doubtful);
  }

  /** For a salvage, before its recovery: starts the recording of writes that find no session. */
  noteDroppedSessions(): void {
    this.withhold([markIds.salvage], 0);
  }

  /** Whether a write that finds no session must reach the log all the same. */
  get recordsMisses(): boolean {
    return recordsMisses(this.#ports.state, this.#ports.tombstones);
  }

  /** Whether a salvage has lost the evidence of what was changed or deleted after a backup of this cluster. */
  isInDoubt({ revision, index }: BackupPosition): boolean {
    return (
      revision < this.#ports.tombstones.unrecordedBelow(this.#ports.state.logTimeMs) ||
      revision < this.#revisionOfMark(markIds.doubtedRevision) ||
      index < this.#revisionOfMark(markIds.doubtedIndex)
    );
  }

  #revisionOfMark(id: string): number {
    return this.#ports.tombstones.mark(id, this.#ports.state.logTimeMs)?.revision ?? 0;
  }

  /** What became of a restore, by the id its client gave it. */
  outcome(id: string, backup?: BackupPosition): RestoreOutcome {
    const { restore } = this.#ports.state;
    const doubt = backup && { isInDoubt: this.isInDoubt(backup) };
    if (restore?.id !== id)
      return { state: 'unknown', restored: 0, skipped: 0, skippedDeleted: 0, revision: 0, ...doubt };
    const { phase, restored, skipped, skippedDeleted, revision } = restore;
    return { state: phase === 'done' ? 'done' : 'staging', restored, skipped, skippedDeleted, revision, ...doubt };
  }
}

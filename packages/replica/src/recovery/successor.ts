/**
 * The numbers with which a recovered cluster begins. They must exceed those of two histories that the survivor cannot
 * see: what the lost members did without it, and an earlier recovery from another survivor. Fixed gaps cover the
 * first; the wall clock orders the second.
 */
import { invalid, recoveryRevisionGap } from '@holdfast/protocol';

/** The start of 2025, UTC. */
const CLOCK_ORIGIN_MS = 1_735_689_600_000;
/** An epoch is a time in seconds whose low bits are those of the node id, so that simultaneous recoveries differ. */
const EPOCH_STEP = 16;
/** More than a cluster sustains. */
const REVISIONS_PER_SECOND = 2 ** 17;
/** Event keys hold 48 bits. */
const REVISION_MAX = 2 ** 48 - 16 * recoveryRevisionGap;
/** Incremental backups recognize their history by index and term. */
const TERM_GAP = 2 ** 16;

export interface HistoryPosition {
  readonly epoch: number;
  readonly revision: number;
  readonly term: number;
}

/** @throws {RequestError} VALIDATION when revisions would run out */
export function successorOf(last: HistoryPosition, nodeId: number, wallMs: number): HistoryPosition {
  const seconds = Math.max((wallMs - CLOCK_ORIGIN_MS) / 1_000, last.epoch + EPOCH_STEP);
  const epoch = Math.floor(seconds / EPOCH_STEP) * EPOCH_STEP + (nodeId % EPOCH_STEP);
  const revision = last.revision + recoveryRevisionGap + (epoch - last.epoch) * REVISIONS_PER_SECOND;
  if (revision > REVISION_MAX) {
    throw invalid(
      'recovery would raise the cluster revision above its maximum',
      "check this machine's clock; if it is right, use holdfast backup create --data and restore into a new cluster",
    );
  }
  return { epoch, revision, term: last.term + TERM_GAP + (epoch % TERM_GAP) };
}

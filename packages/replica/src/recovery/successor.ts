/**
 * Chooses the epoch, revision and term of a recovered cluster. They must exceed all earlier values, even those that the
 * surviving node never saw. The lost members may have been ahead of it, so fixed gaps are added. The cluster may also
 * have been recovered before from another node, so wall clock time is added too.
 */
import { invalid, RECOVERY_REVISION_GAP } from '@holdfast/protocol';

/** The start of 2025, UTC. */
const CLOCK_ORIGIN_MS = 1_735_689_600_000;
/**
 * An epoch is the time in seconds, rounded down to a multiple of this step, plus `nodeId % EPOCH_STEP`. The node ID
 * gives different epochs to simultaneous recoveries.
 */
const EPOCH_STEP = 16;
/** A higher write rate than any cluster sustains. */
const REVISIONS_PER_SECOND = 2 ** 17;
/** The keys of stored events have 48 bits for the revision. */
const REVISION_MAX = 2 ** 48 - 16 * RECOVERY_REVISION_GAP;
/** Terms must not be reused, because incremental backups identify their history by index and term. */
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
  const revision = last.revision + RECOVERY_REVISION_GAP + (epoch - last.epoch) * REVISIONS_PER_SECOND;
  if (revision > REVISION_MAX) {
    throw invalid(
      'recovery would raise the cluster revision above its maximum',
      "check this machine's clock; if it is right, use holdfast backup create --data and restore into a new cluster",
    );
  }
  return { epoch, revision, term: last.term + TERM_GAP + (epoch % TERM_GAP) };
}

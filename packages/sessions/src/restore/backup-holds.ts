/**
 * A hold makes every node retain the log that the next incremental backup needs, within the node's retention limits.
 * Holds expire by the timestamps of log entries (log time), so all nodes agree on them.
 */
import { Threshold } from '@holdfast/base';
import { limits, parts } from '@holdfast/protocol';
import type { LogIndex } from '@holdfast/raft';

const holdMs = new Threshold('sessions.backupHoldMs', limits.backupHoldMs, [500, 5_000]);

export interface BackupHold {
  readonly chainId: string;
  /** The index at which the backup's last part ends. The next part needs the entries after it. */
  readonly index: LogIndex;
  /** Log time at which it was set. */
  readonly timeMs: number;
}

/** The holds that have not expired, oldest first. */
export function validHolds(holds: readonly BackupHold[], timeMs: number): readonly BackupHold[] {
  return holds.filter((hold) => !holdMs.isReachedBy(timeMs - hold.timeMs));
}

/** The indices after which backups need the log, ascending. */
export function heldIndices(holds: readonly BackupHold[], logTimeMs: number): readonly LogIndex[] {
  return validHolds(holds, logTimeMs)
    .map(({ index }) => index)
    .sort((a, b) => a - b);
}

const holdPart = parts.members<BackupHold>({ chainId: parts.text, index: parts.integer, timeMs: parts.integer });
export const holdsPart = parts.rows(holdPart, 'hold');

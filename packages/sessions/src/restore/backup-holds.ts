/**
 * Which part of the log backups go on from: every node keeps its log from there, as long as its own limits allow. How
 * long a hold lasts is measured in log time, alike on every node.
 */
import { Threshold } from '@holdfast/base';
import { limits, parts } from '@holdfast/protocol';
import type { LogIndex } from '@holdfast/raft';

const holdMs = new Threshold('sessions.backupHoldMs', limits.backupHoldMs, [500, 5_000]);

export interface BackupHold {
  /** Names the backup. */
  readonly chainId: string;
  /** Its last link ends there: the next one needs the entries behind. */
  readonly index: LogIndex;
  /** Log time at which it was set. */
  readonly timeMs: number;
}

/** Those that have not lasted too long, oldest first. */
export function validHolds(holds: readonly BackupHold[], timeMs: number): readonly BackupHold[] {
  return holds.filter((hold) => !holdMs.isReachedBy(timeMs - hold.timeMs));
}

/** Where the log is needed from, ascending. */
export function heldIndices(holds: readonly BackupHold[], logTimeMs: number): readonly LogIndex[] {
  return validHolds(holds, logTimeMs)
    .map(({ index }) => index)
    .sort((a, b) => a - b);
}

const holdPart = parts.members<BackupHold>({ chainId: parts.text, index: parts.integer, timeMs: parts.integer });
export const holdsPart = parts.rows(holdPart, 'hold');

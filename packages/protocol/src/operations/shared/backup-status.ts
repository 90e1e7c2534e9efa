import { integerOrNull, members, type Part, textOrNull } from '../../bytes/parts.ts';

/** How it stands with the backups that a node takes by itself. */
export interface BackupStatus {
  /** When the newest one that it knows of was taken, ms since 1970; null: there is none yet. */
  readonly timeMs: number | null;
  /** When the one that is being taken last came forward, by the clock of the node; null: none is. */
  readonly runningMs: number | null;
  /** Why its last attempt failed; null: it did not. */
  readonly problem: string | null;
  /** What somebody should see to, though backups are taken: that an older one is damaged, say. */
  readonly warning: string | null;
}

/** A backup that has not come on for so long hangs: others take the next. A node may take 2 min for one answer. */
export const stalledMs = 300_000;

/** Whether a backup is being taken that does not come on: its disk hangs, say. */
export function isStalled(backup: BackupStatus | null, nowMs: number): boolean {
  return backup !== null && backup.runningMs !== null && nowMs - backup.runningMs >= stalledMs;
}

export const backupStatus: Part<BackupStatus> = members({
  timeMs: integerOrNull,
  runningMs: integerOrNull,
  problem: textOrNull,
  warning: textOrNull,
});

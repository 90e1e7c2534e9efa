import { integerOrNull, members, type Part, textOrNull } from '../../bytes/parts.ts';

/** The status of a node's scheduled backups. */
export interface BackupStatus {
  /** When the newest backup known to the node was taken, in ms since 1970; null if there is none. */
  readonly timeMs: number | null;
  /** When the running backup last made progress, by the node's clock; null if none is running. */
  readonly runningMs: number | null;
  /** Why the last attempt failed; null if it did not fail. */
  readonly problem: string | null;
  /** A problem that needs attention although backups succeed, such as a damaged older backup. */
  readonly warning: string | null;
}

/**
 * After a backup has made no progress for this long, another node takes the next one. This must exceed the 2 minutes
 * that a healthy backup may wait for one request to the cluster.
 */
export const STALLED_MS = 300_000;

export function isStalled(backup: BackupStatus | null, nowMs: number): boolean {
  return backup !== null && backup.runningMs !== null && nowMs - backup.runningMs >= STALLED_MS;
}

export const backupStatus: Part<BackupStatus> = members({
  timeMs: integerOrNull,
  runningMs: integerOrNull,
  problem: textOrNull,
  warning: textOrNull,
});

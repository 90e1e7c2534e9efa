/**
 * A restore leaves no tombstones for the sessions that it removes or leaves out, so their later logouts leave none
 * either. The state therefore has the revision of the last restore. A backup from before it may hold ended logins.
 */
import type { MachineState } from '../machine-state.ts';

/** `restore-status` reports the last restore's revision under this ID. Before state machine version 11, it is `unknown`. */
export const LAST_RESTORE_ID = 'last';

/**
 * The value of `lastRestoreRevision` at the switch to version 11. Earlier versions forget a completed restore when the
 * next one registers. That registration's revision is then an upper bound, which only older backups fall below.
 */
export function inheritedRestoreRevision({ restore, misses }: MachineState): number {
  return restore?.phase === 'done' ? restore.revision : misses.sinceRevision;
}

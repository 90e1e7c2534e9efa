/**
 * The replicated counters of `MissedDeletions`, which records deletions of absent sessions so that a restore cannot
 * undo them. Stored from state machine version 6.
 */
import { parts } from '@holdfast/protocol';

export interface MissState {
  sizeBytes: number;
  /** The revision at which recording began. A recovery that drops all sessions raises it to `salvageRevision`. */
  sinceRevision: number;
  /**
   * The log time since which no restore has been open. Null from the start of a restore or salvage until a log entry
   * finds no restore open while `sizeBytes` or `salvageRevision` is nonzero.
   */
  idleSinceMs: number | null;
  /**
   * Nonzero from a salvage (a recovery that drops damaged sessions) until `MissedDeletions.discard` ends the recording.
   * Backups below this revision may hold the dropped sessions.
   */
  salvageRevision: number;
  /** A backup whose revision or log index is below these is in doubt: restoring it could undo changes or deletions. */
  doubtedRevision: number;
  doubtedIndex: number;
  /**
   * Restoring a backup below this revision could undo deletions whose records were discarded. The backup at
   * `mergedRevision` is safe, because its deleted sessions got tombstones when it was merged.
   */
  unrecordedRevision: number;
  mergedRevision: number | null;
  /** The log index at which the current restore began. */
  registeredIndex: number;
  /** Whether the current restore also brings back sessions that were deleted before it began. */
  includesDeleted: boolean;
  /** The recorded deletions exceeded their size limit and were discarded, so the current restore cannot commit. */
  hasOverflowed: boolean;
  /**
   * Before a restore commits, its uploaded sessions may need a scan for deletions that arrived after their upload. This
   * is the key at which the scan continues, or null if no scan is needed.
   */
  recheckFrom: Uint8Array | null;
}

export function newMissState(): MissState {
  const doubts = { doubtedRevision: 0, doubtedIndex: 0, unrecordedRevision: 0, mergedRevision: null };
  const restore = { registeredIndex: 0, includesDeleted: false, hasOverflowed: false, recheckFrom: null };
  return { sizeBytes: 0, sinceRevision: 0, idleSinceMs: null, salvageRevision: 0, ...doubts, ...restore };
}

export const missStatePart = parts.nested(
  parts.members<MissState>({
    sizeBytes: parts.integer,
    sinceRevision: parts.integer,
    idleSinceMs: parts.integerOrNull,
    salvageRevision: parts.integer,
    doubtedRevision: parts.integer,
    doubtedIndex: parts.integer,
    unrecordedRevision: parts.integer,
    mergedRevision: parts.integerOrNull,
    registeredIndex: parts.integer,
    includesDeleted: parts.boolean,
    hasOverflowed: parts.boolean,
    // A view would keep the buffer of a whole snapshot chunk in memory.
    recheckFrom: { ...parts.bytesOrNull, read: (from, name) => copyOrNull(from.bytesOrNull(name)) },
  }),
);

function copyOrNull(bytes: Uint8Array | null): Uint8Array | null {
  return bytes === null ? null : Uint8Array.from(bytes);
}

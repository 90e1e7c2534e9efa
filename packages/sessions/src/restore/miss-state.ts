/**
 * The replicated bookkeeping of `MissedDeletions`, the record of deletions that found no session. Encoded from version
 * 6.
 */
import { parts } from '@holdfast/protocol';

export interface MissState {
  /** The size of the record's rows. */
  sizeBytes: number;
  /** The revision at which the recording began, or `salvageRevision` once a recovery has dropped all sessions. */
  sinceRevision: number;
  /** The log time since which no restore has been open. Null until the next entry. */
  idleSinceMs: number | null;
  /** Not 0 while a salvage awaits its merge: backups below this revision may hold dropped sessions. */
  salvageRevision: number;
  /** A backup whose revision or log index is below these is in doubt: restoring it could undo deletions. */
  doubtedRevision: number;
  doubtedIndex: number;
  /** The recording for a salvage has ended, so backups below this revision are in doubt, except the one that was merged. */
  unrecordedRevision: number;
  mergedRevision: number | null;
  /** The log index at which the open restore registered. */
  registeredIndex: number;
  /** The open restore ignores the deletions that precede its registration. */
  includesDeleted: boolean;
  /** The record has reached its bound, so the open restore cannot be committed. */
  hasOverflowed: boolean;
  /** Not null while the staged sessions after this key must be checked against new deletions. */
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

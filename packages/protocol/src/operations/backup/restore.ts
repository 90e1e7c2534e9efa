/**
 * The operations for restoring sessions from a backup. The commit blocks the cluster while it applies the chunks,
 * before state machine version 3 or if a merge into existing sessions skips `restore-copy`.
 */

import {
  boolean,
  bytes,
  choice,
  integer,
  integerOrNull,
  members,
  nested,
  request,
  response,
  text,
  trailing,
} from '../../bytes/parts.ts';
import { invalid, tooLarge } from '../../errors.ts';
import { checkCount, checkText } from '../../limits/check-values.ts';
import { limits } from '../../limits/limits.ts';
import { sinceVersion } from '../../machine-versions.ts';
import { REVOKED_TOKENS_MAX, TOKEN_FINGERPRINT_BYTES } from '../cluster/tokens.ts';
import { administration, query, write } from '../definition.ts';

/**
 * Opens the staging area, whose sessions stay invisible until `restore-commit`. There is only one area, so the command
 * is refused while another restore uses it, unless that restore has been idle for a minute. From state machine version
 * 6, a client can repeat the command before the first chunk to set a lower `deletedAfter`.
 */
export interface RestoreBeginCommand {
  readonly type: 'restore-begin';
  /** Chosen by the client, at random. */
  readonly restoreId: string;
  /** `replace` discards all existing sessions. `merge` keeps live sessions, and adds the missing ones. */
  readonly mode: 'replace' | 'merge';
  /**
   * Sessions deleted after this revision are not restored. Pass the backup's revision, 2^53 - 1 for a backup of another
   * cluster, or null to restore deleted sessions too. Sessions deleted after `restore-begin` always stay deleted,
   * except before state machine version 5 in a restore whose commit blocks the cluster.
   */
  readonly deletedAfter: number | null;
  /** The fingerprints of the backup's revoked tokens, which this cluster revokes too. From state machine version 11. */
  readonly revokedTokens?: Uint8Array | undefined;
}

export const restoreBegin = write({
  type: 'restore-begin',
  code: 12,
  access: 'admin',
  keys: 'all',
  since: 1,
  sinceOf: ({ revokedTokens }: RestoreBeginCommand) => (revokedTokens === undefined ? 1 : sinceVersion.revokedTokens),
  grows: true,
  ...administration,
  request: request<RestoreBeginCommand>('restore-begin', {
    restoreId: text,
    mode: choice('replace', 'merge'),
    deletedAfter: integerOrNull,
    revokedTokens: trailing(bytes),
  }),
  check({ restoreId, deletedAfter, revokedTokens }) {
    checkRestoreId(restoreId);
    const revoked = (revokedTokens?.length ?? 0) / TOKEN_FINGERPRINT_BYTES;
    if (!Number.isInteger(revoked) || revoked > REVOKED_TOKENS_MAX)
      throw invalid('the list of revoked tokens is malformed', 'use holdfast restore');
    if (deletedAfter !== null) checkCount(deletedAfter, 'the revision of the backup');
  },
  answer: response<{ readonly nextChunk: number }>({ nextChunk: integer }),
});

/**
 * For a restore in `merge` mode, copies the next batch of existing sessions into the staging area, so that the commit
 * need not block other requests. Send the first before any chunk, and repeat it until `isDone`. It also resets the
 * restore's idle timer.
 *
 * From state machine version 6, it has a second job. If a flush or a deletion by user arrives during the restore, this
 * command removes the affected sessions from the staging area. A node proposes it for that purpose before a commit.
 */
export interface RestoreCopyCommand {
  readonly type: 'restore-copy';
  readonly restoreId: string;
}

export const restoreCopy = write({
  type: 'restore-copy',
  code: 22,
  access: 'admin',
  keys: 'all',
  since: sinceVersion.steppedMerge,
  grows: true,
  createdIdsOf: () => [],
  deletedIdsOf: () => [],
  usersOf: () => [],
  budget: 'writes',
  isDeletion: false,
  rewrites: false,
  request: request<RestoreCopyCommand>('restore-copy', { restoreId: text }),
  check: ({ restoreId }) => checkRestoreId(restoreId),
  answer: response<{ readonly isDone: boolean }>({ isDone: boolean }),
});

/** Adds the next sessions to the staging area. */
export interface RestoreChunkCommand {
  readonly type: 'restore-chunk';
  readonly restoreId: string;
  /** Chunks are numbered consecutively from 0. */
  readonly number: number;
  /** Whole sessions, each as a u32 length followed by its snapshot encoding. */
  readonly chunk: Uint8Array;
}

export const restoreChunk = write({
  type: 'restore-chunk',
  code: 13,
  access: 'admin',
  keys: 'all',
  since: 1,
  grows: true,
  ...administration,
  request: request<RestoreChunkCommand>('restore-chunk', { restoreId: text, number: integer, chunk: bytes }),
  check({ restoreId, number, chunk }) {
    checkRestoreId(restoreId);
    checkCount(number, 'the number of the chunk');
    if (chunk.length > limits.restoreChunkBytesMax) {
      throw tooLarge('the chunk', chunk.length, limits.restoreChunkBytesMax);
    }
  },
  answer: response<{ readonly nextChunk: number }>({ nextChunk: integer }),
});

/**
 * Makes all staged sessions visible at the end of this command's log entry. A later deletion in the same entry can
 * cancel the commit, so repeat the commit if `restore-status` still says `staging`.
 */
export interface RestoreCommitCommand {
  readonly type: 'restore-commit';
  readonly restoreId: string;
  /** The number of chunks that must have been staged. */
  readonly chunks: number;
  /**
   * Keeps the commit from applying to a later restore that reuses `restoreId`. Each restore reserves its own range of
   * collection IDs, so the first ID identifies it. Set by the node that validated the restore, from state machine
   * version 4.
   */
  readonly firstCollectionId?: number;
}

export const restoreCommit = write({
  type: 'restore-commit',
  code: 14,
  access: 'admin',
  keys: 'all',
  since: 1,
  grows: true,
  ...administration,
  request: request<RestoreCommitCommand>('restore-commit', {
    restoreId: text,
    chunks: integer,
    firstCollectionId: trailing(integer),
  }),
  check({ restoreId, chunks }) {
    checkRestoreId(restoreId);
    checkCount(chunks, 'the number of chunks');
  },
  answer: response<{ readonly chunks: number }>({ chunks: integer }),
});

/** Discards the staged sessions. */
export interface RestoreDropCommand {
  readonly type: 'restore-drop';
  readonly restoreId: string;
}

export const restoreDrop = write({
  type: 'restore-drop',
  code: 15,
  access: 'admin',
  keys: 'all',
  since: 1,
  grows: false,
  ...administration,
  request: request<RestoreDropCommand>('restore-drop', { restoreId: text }),
  check: ({ restoreId }) => checkRestoreId(restoreId),
  answer: response<{ readonly dropped: boolean }>({ dropped: boolean }),
});

export interface BackupPosition {
  readonly revision: number;
  readonly index: number;
}

export interface RestoreStatusQuery {
  readonly type: 'restore-status';
  /** From state machine version 11, `last` is `done` with the revision of the last restore, or 0 if there was none. */
  readonly restoreId: string;
  /** Asks for `isInDoubt`. */
  readonly backup?: BackupPosition;
  /** Asks for `salvageRevision`, and requires `backup`. */
  readonly withSalvage?: boolean;
  /**
   * When the backup was taken, by the wall clock. If it is given, the response has `cutoffMs` when the cluster has dropped
   * tombstones that this backup may need. It requires `withSalvage`, which precedes it in the encoding.
   */
  readonly backupTimeMs?: number;
}
export interface RestoreOutcome {
  /** `unknown`: the restore was never begun, was dropped, or was superseded by a later one. */
  readonly state: 'unknown' | 'staging' | 'done';
  /** Once done: how many sessions were brought back, and how many were not. */
  readonly restored: number;
  readonly skipped: number;
  /**
   * Sessions skipped because they were deleted after `deletedAfter`. The rest of `skipped` had expired or, in `merge`
   * mode, already existed.
   */
  readonly skippedDeleted: number;
  /** The revision of every restored session. While staging, it is 0 if the commit will block the cluster. */
  readonly revision: number;
  /** Records of changes since `backup` were lost or dropped, so restoring it could undo those changes. */
  readonly isInDoubt?: boolean;
  /** Nonzero while sessions lost to disk damage await a restore. Only backups below this revision can contain them. */
  readonly salvageRevision?: number;
  /** The wall clock time up to which tombstones were dropped to free space, if the backup may need any of them. */
  readonly cutoffMs?: number;
}

export const restoreStatus = query({
  type: 'restore-status',
  code: 78,
  access: 'admin',
  keys: 'all',
  request: request<RestoreStatusQuery>('restore-status', {
    restoreId: text,
    backup: trailing(nested(members<BackupPosition>({ revision: integer, index: integer }))),
    withSalvage: trailing(boolean),
    backupTimeMs: trailing(integer),
  }),
  check: ({ restoreId }) => checkRestoreId(restoreId),
  answer: response<RestoreOutcome>({
    state: choice('unknown', 'staging', 'done'),
    restored: integer,
    skipped: integer,
    skippedDeleted: integer,
    revision: integer,
    isInDoubt: trailing(boolean),
    salvageRevision: trailing(integer),
    cutoffMs: trailing(integer),
  }),
  isLinearizable: () => true,
});

function checkRestoreId(restoreId: string): void {
  checkText(restoreId, 'the restore id', limits.nameBytesMax);
}

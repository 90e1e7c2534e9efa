/** The operations for taking backups. A backup consists of one full part and any number of incremental parts. */

import {
  boolean,
  bytesOrNull,
  integer,
  members,
  nestedOrNull,
  request,
  response,
  text,
  trailing,
} from '../../bytes/parts.ts';
import { checkCount, checkText } from '../../limits/check-values.ts';
import { limits } from '../../limits/limits.ts';
import { administration, query, write } from '../definition.ts';

/** The log position at which one part of a backup ends and the next begins. */
export interface BackupCursor {
  /** The log index. With `term`, it identifies the log up to that entry, by Raft's Log Matching property. */
  readonly index: number;
  readonly term: number;
  /** The state machine version. All entries of a part have the same version. */
  readonly machineVersion: number;
}

/**
 * Begins a part of a backup, which is then read in chunks: the whole state, or the log after `since`. Fails with
 * BACKUP_GAP if no member still has that log.
 */
export interface BackupBeginQuery {
  readonly type: 'backup-begin';
  readonly since: BackupCursor | null;
}
/** A backup part that a node has begun. Even for an incremental part, the totals describe the whole state at `index`. */
export interface BackupBegun extends BackupCursor {
  /** Valid only on the node that issued it. It expires after a minute without a read. */
  readonly backupId: string;
  readonly clusterId: string;
  /** The backup includes every change up to this revision, and none after. */
  readonly revision: number;
  /** Log time (the clock that timestamps log entries), in ms since 1970. */
  readonly logTimeMs: number;
  /** Includes expired sessions that have not been swept. */
  readonly sessions: number;
  /** The total size of the sessions' data. */
  readonly sizeBytes: number;
  /** A hash of all sessions. Replaying the backup must produce the same hash. */
  readonly shardsDigest: number;
  /** The node encrypts its data at rest, so the backup must be encrypted too. */
  readonly isSealed: boolean;
  /** Wall clock time minus log time. Omitted when 0. */
  readonly wallOffsetMs?: number | undefined;
}

export const backupBegin = query({
  type: 'backup-begin',
  code: 75,
  access: 'admin',
  keys: 'all',
  request: request<BackupBeginQuery>('backup-begin', {
    since: nestedOrNull(members<BackupCursor>({ index: integer, term: integer, machineVersion: integer })),
  }),
  answer: response<BackupBegun>({
    backupId: text,
    clusterId: text,
    revision: integer,
    index: integer,
    term: integer,
    logTimeMs: integer,
    machineVersion: integer,
    sessions: integer,
    sizeBytes: integer,
    shardsDigest: integer,
    isSealed: boolean,
    wallOffsetMs: trailing(integer),
  }),
  isLinearizable: () => true,
});

/**
 * Reads one chunk. Up to `limits.backupReadsMax` consecutive chunks may be in flight or retried; before state machine
 * version 3, only one.
 */
export interface BackupReadQuery {
  readonly type: 'backup-read';
  readonly backupId: string;
  readonly number: number;
}

export const backupRead = query({
  type: 'backup-read',
  code: 76,
  access: 'admin',
  keys: 'all',
  request: request<BackupReadQuery>('backup-read', { backupId: text, number: integer }),
  check({ backupId, number }) {
    checkText(backupId, 'the backup id', limits.nameBytesMax);
    checkCount(number, 'the number of the chunk');
  },
  /** `chunk` is null after the last chunk. */
  answer: response<{ readonly chunk: Uint8Array | null }>({ chunk: bytesOrNull }),
  isLinearizable: () => false,
});

export interface BackupEndQuery {
  readonly type: 'backup-end';
  readonly backupId: string;
}

export const backupEnd = query({
  type: 'backup-end',
  code: 77,
  access: 'admin',
  keys: 'all',
  request: request<BackupEndQuery>('backup-end', { backupId: text }),
  check: ({ backupId }) => checkText(backupId, 'the backup id', limits.nameBytesMax),
  answer: response<{ readonly ended: boolean }>({ ended: boolean }),
  isLinearizable: () => false,
});

/**
 * Asks every node to retain its log from an index on, for the next incremental part. Replaces the same backup's earlier
 * request. Retention lasts at most `limits.backupHoldMs`; limits on log size and backup count can end it sooner.
 */
export interface BackupHoldCommand {
  readonly type: 'backup-hold';
  /** Identifies the backup by the `backupId` of its first part. */
  readonly chainId: string;
  readonly index: number;
}

export const backupHold = write({
  type: 'backup-hold',
  code: 16,
  access: 'admin',
  keys: 'all',
  since: 1,
  grows: true,
  ...administration,
  request: request<BackupHoldCommand>('backup-hold', { chainId: text, index: integer }),
  check({ chainId, index }) {
    checkText(chainId, 'the id of the backup', limits.nameBytesMax);
    checkCount(index, 'the log index of the backup');
  },
  /** `holds` is the number of backups for which the nodes now retain their logs. */
  answer: response<{ readonly holds: number }>({ holds: integer }),
});

/** Ends the log retention that `backup-hold` requested for a backup. */
export interface BackupReleaseCommand {
  readonly type: 'backup-release';
  readonly chainId: string;
}

export const backupRelease = write({
  type: 'backup-release',
  code: 17,
  access: 'admin',
  keys: 'all',
  since: 1,
  grows: false,
  ...administration,
  request: request<BackupReleaseCommand>('backup-release', { chainId: text }),
  check: ({ chainId }) => checkText(chainId, 'the id of the backup', limits.nameBytesMax),
  answer: response<{ readonly released: boolean }>({ released: boolean }),
});

/** What clients ask for to take backups. */

import {
  answer,
  boolean,
  bytesOrNull,
  integer,
  members,
  nestedOrNull,
  request,
  text,
  trailing,
} from '../../bytes/parts.ts';
import { checkCount, checkText } from '../../limits/check-values.ts';
import { limits } from '../../limits/limits.ts';
import { query, write } from '../definition.ts';

/** Where a link of a backup ends, and the next one goes on. */
export interface BackupPlace {
  /** Log index, and the term of the entry there: together they name one history. */
  readonly index: number;
  readonly term: number;
  /** Of the state machine: a link holds entries of one version. */
  readonly machineVersion: number;
}

/**
 * Begins a link of a backup: the whole state, or with `since` the log from there on. It is read chunk by chunk. Fails
 * with BACKUP_GAP when no member has the log from there on.
 */
export interface BackupBeginQuery {
  readonly type: 'backup-begin';
  readonly since: BackupPlace | null;
}
/** A link that a node has begun. What it says of the cluster is as of `index`, in an incremental link too. */
export interface BackupBegun extends BackupPlace {
  /** Known to the node that gave it, and for a minute after the last chunk was read. */
  readonly backupId: string;
  readonly clusterId: string;
  /** Every change up to this revision is in it, and none after. */
  readonly revision: number;
  /** Log time, ms since 1970. */
  readonly logTimeMs: number;
  /** Those past their expiry and not swept are counted too. */
  readonly sessions: number;
  /** Of their data. */
  readonly sizeBytes: number;
  /** Hash of all sessions: what the log is applied to must come to the same. */
  readonly shardsDigest: number;
  /** The node seals what it stores: so must whoever stores the backup. */
  readonly isSealed: boolean;
  /** Wall clock time minus log time. Absent if it is 0, because older clients reject it. */
  readonly wallOffsetMs?: number | undefined;
}

export const backupBegin = query({
  type: 'backup-begin',
  code: 75,
  access: 'admin',
  keys: 'all',
  request: request<BackupBeginQuery>('backup-begin', {
    since: nestedOrNull(members<BackupPlace>({ index: integer, term: integer, machineVersion: integer })),
  }),
  answer: answer<BackupBegun>({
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

/** Up to `limits.backupReadsMax` consecutive chunks may be requested at once, or again. Before version 3, only one. */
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
  /** Null behind the last. */
  answer: answer<{ readonly chunk: Uint8Array | null }>({ chunk: bytesOrNull }),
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
  answer: answer<{ readonly ended: boolean }>({ ended: boolean }),
  isLinearizable: () => false,
});

/**
 * Asks every node to keep its log from an index on, for the next link of a backup. It replaces the hold that the same
 * backup had, and ends after `limits.backupHoldMs`, or on a node whose log grows too long.
 */
export interface BackupHoldCommand {
  readonly type: 'backup-hold';
  /** Names the backup: the id with which its first link was begun. */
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
  request: request<BackupHoldCommand>('backup-hold', { chainId: text, index: integer }),
  check({ chainId, index }) {
    checkText(chainId, 'the id of the backup', limits.nameBytesMax);
    checkCount(index, 'the log index of the backup');
  },
  /** How many backups hold the log now. */
  answer: answer<{ readonly holds: number }>({ holds: integer }),
});

/** Ends the hold of a backup. */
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
  request: request<BackupReleaseCommand>('backup-release', { chainId: text }),
  check: ({ chainId }) => checkText(chainId, 'the id of the backup', limits.nameBytesMax),
  answer: answer<{ readonly released: boolean }>({ released: boolean }),
});

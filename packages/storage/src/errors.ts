import type { LockHolder } from './directory/lock-holder.ts';

/** Storage failures. `code` is stable; messages are not. Offsets and sizes are in bytes. */
export type StorageFailure =
  /** Durable log data is corrupt or missing. The node must not vote; it rejoins and resynchronizes. */
  | { readonly code: 'LOG_DAMAGED'; readonly file: string; readonly offset: number; readonly problem: string }
  /** A write or fsync of the log failed. This is fatal, because only a restart can determine what reached the disk. */
  | {
      readonly code: 'LOG_FAILED';
      readonly file: string;
      readonly offset: number;
      readonly operation: string;
      readonly errno: string;
    }
  /** The log's write queue exceeded its limit while waiting for the disk. Fatal, like LOG_FAILED. */
  | { readonly code: 'LOG_OVERLOADED'; readonly queuedBytes: number; readonly queuedBytesMax: number }
  | { readonly code: 'LOG_CLOSED'; readonly directory: string }
  /** The directory holds no log. */
  | { readonly code: 'LOG_MISSING'; readonly directory: string }
  /** The log lacks an entry that was applied, and so must have been durable. */
  | {
      readonly code: 'LOG_SHORT';
      readonly directory: string;
      readonly lastIndex: number;
      readonly appliedIndex: number;
      readonly appliedTerm: number;
    }
  /** A log cannot be created, because one already exists. */
  | { readonly code: 'LOG_EXISTS'; readonly directory: string }
  /** Disk space or file descriptors ran out. */
  | { readonly code: 'NO_SPACE'; readonly file: string; readonly errno: string }
  | { readonly code: 'WRONG_CLUSTER'; readonly file: string; readonly expected: string; readonly actual: string }
  | { readonly code: 'WRONG_NODE'; readonly file: string; readonly expected: number; readonly actual: number }
  /** Written by a newer version of this software. */
  | {
      readonly code: 'NEWER_VERSION';
      readonly file: string;
      readonly what: string;
      readonly version: number;
      readonly versionMax: number;
    }
  /** The engine's data is corrupt or missing. Discard it, and rebuild it from the snapshot and log. */
  | { readonly code: 'ENGINE_DAMAGED'; readonly directory: string; readonly problem: string }
  /** This or an earlier engine operation failed. Reopen or rebuild the engine. */
  | { readonly code: 'ENGINE_FAILED'; readonly directory: string; readonly problem: string }
  /** The engine ran out of disk space or file descriptors, but is undamaged. Reopen it when they are available. */
  | { readonly code: 'ENGINE_FULL'; readonly directory: string; readonly problem: string; readonly errno: string }
  /** Another process has the engine open. */
  | { readonly code: 'ENGINE_LOCKED'; readonly directory: string }
  /** A custom storage engine is unusable, or LevelDB is unavailable on this platform. */
  | { readonly code: 'NOT_SUPPORTED'; readonly problem: string; readonly hint?: string }
  | { readonly code: 'SNAPSHOT_DAMAGED'; readonly file: string; readonly offset: number; readonly problem: string }
  | { readonly code: 'SNAPSHOT_MISSING'; readonly file: string }
  /** A data or backup directory is locked. `holder` is undefined if unknown. */
  | { readonly code: 'DIRECTORY_LOCKED'; readonly directory: string; readonly holder: LockHolder | undefined }
  /** A data or backup directory, or a file in it, is invalid or inaccessible; `hint` says what to do. */
  | { readonly code: 'DIRECTORY_UNUSABLE'; readonly file: string; readonly problem: string; readonly hint: string }
  /** The encryption key file cannot be created, read or updated, is writable by other users, or is malformed. */
  | { readonly code: 'KEY_FILE_UNUSABLE'; readonly file: string; readonly problem: string; readonly hint: string }
  /** `file` was encrypted with a key that was not given. */
  | {
      readonly code: 'KEY_MISSING';
      readonly file: string;
      readonly keyId: string;
      readonly givenKeyIds: readonly string[];
    }
  /** A key was given, but `file` is not encrypted. */
  | { readonly code: 'NOT_SEALED'; readonly file: string }
  /** A backup file is corrupt or missing. */
  | { readonly code: 'BACKUP_DAMAGED'; readonly file: string; readonly problem: string }
  /** The file system refused an operation. Failed writes and syncs of log records are `LOG_FAILED` instead. */
  | { readonly code: 'IO'; readonly file: string; readonly operation: string; readonly errno: string };

export type StorageFailureCode = StorageFailure['code'];

/** A storage operation failed or found damage. `failure` has the details, and `hint` the next step. */
export class StorageError extends Error {
  override readonly name = 'StorageError';
  readonly failure: StorageFailure;
  constructor(failure: StorageFailure, options?: { readonly cause?: unknown }) {
    super(`${describeStorageFailure(failure)}; ${hintForStorageFailure(failure)}`, options);
    this.failure = failure;
  }
  get code(): StorageFailureCode {
    return this.failure.code;
  }
  /** Advice for the operator. */
  get hint(): string {
    return hintForStorageFailure(this.failure);
  }
}

/** One sentence without a full stop: what happened, and where. */
export function describeStorageFailure(failure: StorageFailure): string {
  switch (failure.code) {
    case 'LOG_DAMAGED':
      return `log file ${failure.file} is damaged at byte ${failure.offset}: ${failure.problem}`;
    case 'LOG_FAILED':
      return `log ${failure.operation} failed with ${failure.errno} in ${failure.file} at byte ${failure.offset}`;
    case 'LOG_OVERLOADED':
      return `${failure.queuedBytes} bytes are waiting to be written to the log; the limit is ${failure.queuedBytesMax}`;
    case 'LOG_CLOSED':
      return `the log in ${failure.directory} is closed`;
    case 'LOG_MISSING':
      return `there is no log in ${failure.directory}`;
    case 'LOG_SHORT':
      return describeShortLog(failure);
    case 'LOG_EXISTS':
      return `a log already exists in ${failure.directory}`;
    case 'NO_SPACE':
      return `no space for ${failure.file} (${failure.errno})`;
    case 'WRONG_CLUSTER':
      return `${failure.file} belongs to cluster ${failure.actual}, not ${failure.expected}`;
    case 'WRONG_NODE':
      return `${failure.file} belongs to node ${failure.actual}, not ${failure.expected}`;
    case 'NEWER_VERSION':
      return `${failure.file} has ${failure.what} ${failure.version}; this version supports up to ${failure.versionMax}`;
    case 'ENGINE_DAMAGED':
      return `the storage engine in ${failure.directory} is damaged: ${failure.problem}`;
    case 'ENGINE_FAILED':
      return `the storage engine in ${failure.directory} failed: ${failure.problem}`;
    case 'ENGINE_FULL':
      return `the storage engine in ${failure.directory} is out of ${lacksDescriptors(failure) ? 'file descriptors' : 'disk space'} (${failure.errno}): ${failure.problem}`;
    case 'ENGINE_LOCKED':
      return `the storage engine in ${failure.directory} is locked by another process`;
    case 'NOT_SUPPORTED':
      return failure.problem;
    case 'SNAPSHOT_DAMAGED':
      return `snapshot ${failure.file} is damaged at byte ${failure.offset}: ${failure.problem}`;
    case 'SNAPSHOT_MISSING':
      return `snapshot ${failure.file} is missing`;
    case 'DIRECTORY_LOCKED':
      return `directory ${failure.directory} is in use by ${describeHolder(failure.holder)}`;
    case 'DIRECTORY_UNUSABLE':
      return `${failure.file}: ${failure.problem}`;
    case 'KEY_FILE_UNUSABLE':
      return `key file ${failure.file}: ${failure.problem}`;
    case 'KEY_MISSING':
      return `${failure.file} is encrypted with key ${failure.keyId}, but ${describeKeys(failure.givenKeyIds)}`;
    case 'NOT_SEALED':
      return `${failure.file} is not encrypted, but a key was given`;
    case 'BACKUP_DAMAGED':
      return `the backup is damaged: ${failure.file}: ${failure.problem}`;
    case 'IO':
      return `${failure.operation} failed with ${failure.errno}: ${failure.file}`;
  }
}

const SALVAGE_HINT =
  'If no other member has the data, see what can be rescued with holdfast recover --data DIR --salvage --dry-run';

export function hintForStorageFailure(failure: StorageFailure): string {
  switch (failure.code) {
    case 'LOG_DAMAGED':
      return `do not repair it manually: restart the node to resynchronize it from the other members. ${SALVAGE_HINT}`;
    case 'LOG_FAILED':
      return 'the node must stop; check the disk, then restart the node';
    case 'LOG_OVERLOADED':
      return 'the node must stop; check for a slow or unresponsive disk';
    case 'LOG_CLOSED':
      return 'the node is stopping';
    case 'LOG_MISSING':
      return 'restore the log, or start the node while a majority of the other members is running so that it can resynchronize';
    case 'LOG_SHORT':
      return 'nothing was deleted. Restore the complete log, or start the node while a majority of the other members is running so that it can resynchronize';
    case 'LOG_EXISTS':
      return 'nothing was removed; restore the matching node.json, or use another data directory';
    case 'NO_SPACE':
      return 'free some disk space';
    case 'WRONG_CLUSTER':
    case 'WRONG_NODE':
      return 'check the data directory; do not mix files from different nodes';
    case 'NEWER_VERSION':
      return 'upgrade holdfast on this machine';
    case 'ENGINE_DAMAGED':
      return `a node that starts rebuilds the engine from its snapshot and log, or from another member. ${SALVAGE_HINT}`;
    case 'ENGINE_FAILED':
      return 'check the disk and its free space, then restart the node';
    case 'ENGINE_FULL':
      return `${lacksDescriptors(failure) ? 'raise the limit on open files' : 'free some disk space'}, then restart the node if it has exited; no data was lost`;
    case 'ENGINE_LOCKED':
      return 'stop the other process first';
    case 'NOT_SUPPORTED':
      return failure.hint ?? 'fix the engine module (see the README of @holdfast/storage), or choose another --backend';
    case 'SNAPSHOT_DAMAGED':
      return 'this snapshot is ignored; the node needs another snapshot or another member to recover from';
    case 'SNAPSHOT_MISSING':
      return 'it may have been replaced by a newer one';
    case 'DIRECTORY_LOCKED':
      return 'stop that process, or use another directory. Never remove lock/: it is released automatically';
    case 'DIRECTORY_UNUSABLE':
    case 'KEY_FILE_UNUSABLE':
      return failure.hint;
    case 'KEY_MISSING':
      return 'set --encryption-key-file to a file that contains this key';
    case 'NOT_SEALED':
      return 'if this data is meant to be unencrypted, omit --encryption-key-file. To encrypt a node, start it with an empty data directory, the key file and --join';
    case 'BACKUP_DAMAGED':
      return 'nothing was changed; use another copy or another backup. Earlier backups in the chain remain usable: copy their files to another directory';
    case 'IO':
      return 'check the path, its permissions and the disk';
  }
}

function describeShortLog(failure: StorageFailure & { readonly code: 'LOG_SHORT' }): string {
  const { directory, lastIndex, appliedIndex, appliedTerm } = failure;
  if (lastIndex < appliedIndex) {
    return `the log in ${directory} ends at entry ${lastIndex}, but this node has applied entry ${appliedIndex}: the newest log files are missing or were replaced by older copies`;
  }
  return `entry ${appliedIndex} of the log in ${directory} does not match the entry that this node applied in term ${appliedTerm}`;
}

function describeHolder(holder: LockHolder | undefined): string {
  if (holder === undefined) return 'another process';
  return `process ${holder.pid} on host ${holder.host} since ${holder.since}`;
}

function describeKeys(ids: readonly string[]): string {
  if (ids.length === 0) return 'no key was given';
  return `the key file contains only ${ids.join(', ')}`;
}

/**
 * Returns an error's code (`ENOSPC`), or else its message. It avoids `instanceof`, because in Jest system errors come
 * from another realm.
 */
export function errnoOf(error: unknown): string {
  if (typeof error !== 'object' || error === null) return String(error);
  if ('code' in error && typeof error.code === 'string') return error.code;
  return 'message' in error ? String(error.message) : String(error);
}

export function isOutOfDescriptors(error: unknown): boolean {
  return lacksDescriptors({ errno: errnoOf(error) });
}

function lacksDescriptors({ errno }: { readonly errno: string | undefined }): boolean {
  return errno === 'EMFILE' || errno === 'ENFILE';
}

/** Whether disk space, a quota or file descriptors ran out, or a file is too large. A retry may succeed. */
export function isNoSpace(error: unknown): boolean {
  const errno = errnoOf(error);
  return errno === 'ENOSPC' || errno === 'EDQUOT' || errno === 'EFBIG' || isOutOfDescriptors(error);
}

/** A series of backup chains, one per subdirectory. A chain is a full backup followed by incremental parts. */
import { access } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { problemOf, RequestError, STALLED_MS } from '@holdfast/protocol';
import { type BackupPart, describeStorageFailure, StorageError, wallTimeOf } from '@holdfast/storage';
import { isNotAhead } from './backup-duty.ts';
import { bytesOf, checkPath, type KeyOptions, lockBackup, openBackup } from './backup-files.ts';
import { ChainCheck } from './chain-check.ts';
import { acrossNodeChanges } from './node-changes.ts';
import type { BackupClient, BackupLog } from './ports.ts';
import { removeOldBackups } from './remove-old-backups.ts';
import { requireQuorum } from './require-quorum.ts';
import { backupsBelow, nameOf } from './series-names.ts';
import { releaseHold, type TakenPart, takePart } from './take-part.ts';

/**
 * To bound restore time, a new chain starts once the incremental parts together reach both this size and the full
 * backup's.
 */
const FOLLOWING_BYTES_MIN = 16 * 1_048_576;
/** A new chain also starts after this many parts. */
const PARTS_MAX = 1_000;

export interface BackupSeriesOptions extends KeyOptions {
  /** Created if it does not exist. */
  readonly directory: string;
  /** Number of full backups to keep. Default: all. */
  readonly keep?: number;
  readonly log: BackupLog;
  readonly nowMs: () => number;
}

/** A backup that was just taken, and the directory of its chain. */
export interface TakenInSeries extends TakenPart {
  readonly path: string;
}

export class BackupSeries {
  readonly #options: BackupSeriesOptions;
  readonly #directory: string;
  readonly #check = new ChainCheck();
  /** The ID of the current chain. The cluster retains its Raft log for that chain's next incremental backup. */
  #chainId: string | undefined;
  /** The last chain that was found damaged, until the operator moves it away. */
  #damaged: { readonly path: string; readonly problem: string } | undefined;
  #removalProblem: string | undefined;
  /** A chain that another process has locked, and when that was first seen. */
  #locked: { readonly path: string; readonly sinceMs: number } | undefined;

  constructor(options: BackupSeriesOptions) {
    this.#options = options;
    this.#directory = resolve(options.directory);
  }

  /** Returns the wall clock time of the newest backed-up state, or null if there is none. Throws as `openBackup` does. */
  async newestMs(): Promise<number | null> {
    const newest = await this.#newest();
    if (newest === undefined) return null;
    const { links: parts } = await openBackup(newest, this.#options);
    const last = parts.at(-1);
    return last === undefined ? null : wallTimeOf(last);
  }

  /** Returns a problem that needs an operator's attention, or null. */
  async warning(): Promise<string | null> {
    if (this.#damaged !== undefined && !(await exists(this.#damaged.path))) this.#damaged = undefined;
    if (this.#damaged !== undefined) {
      const { path, problem } = this.#damaged;
      return `${problem}; a new full backup was started: move ${path} elsewhere`;
    }
    return this.#removalProblem === undefined ? null : `old backups were not removed: ${this.#removalProblem}`;
  }

  /**
   * Appends an incremental backup to the newest chain, or starts a new full backup when necessary.
   * @param onProgress called whenever the backup makes progress
   * @throws {RequestError | StorageError} `DIRECTORY_LOCKED` while another process is taking a backup
   */
  async take(client: BackupClient, onProgress: () => void): Promise<TakenInSeries> {
    await requireQuorum(client);
    const taken = await acrossNodeChanges(() => this.#takePart(client, onProgress), this.#options.warn);
    await this.#removeOld(taken.path, client, onProgress);
    return taken;
  }

  async #takePart(client: BackupClient, onProgress: () => void): Promise<TakenInSeries> {
    const newest = await this.#newest();
    const added = newest === undefined ? undefined : await this.#takeNext(newest, client, onProgress);
    if (added !== undefined) return added;
    return this.#takeInto(join(this.#directory, nameOf(this.#options.nowMs())), client, onProgress);
  }

  /** Appends a part to the chain at `path`. Returns undefined if a new chain should be started instead. */
  async #takeNext(path: string, client: BackupClient, onProgress: () => void): Promise<TakenInSeries | undefined> {
    const { log, nowMs } = this.#options;
    try {
      const backup = await openBackup(path, this.#options);
      const { links: parts } = backup;
      this.#chainId = parts[0]?.chainId ?? this.#chainId;
      if (isTooLong(parts)) return undefined;
      await this.#check.check(path, backup, nowMs(), onProgress);
      const taken = await this.#takeInto(path, client, onProgress);
      this.#locked = undefined;
      return taken;
    } catch (error) {
      const problem = problemOf(error);
      if (error instanceof StorageError && error.code === 'DIRECTORY_LOCKED') {
        if (!this.#isLockedForLong(path)) throw error;
      } else if (!needsNewChain(error)) throw error;
      if (error instanceof StorageError && error.code === 'BACKUP_DAMAGED') {
        this.#damaged = { path, problem: describeStorageFailure(error.failure) };
        log('error', 'backup is damaged; starting a new full backup', { path, problem });
      } else log('warn', 'incremental backup is not possible; starting a new full backup', { path, problem });
      return undefined;
    }
  }

  async #takeInto(path: string, client: BackupClient, onProgress: () => void): Promise<TakenInSeries> {
    const unlock = await lockBackup(path);
    try {
      const backup = await openBackup(path, this.#options);
      const taken = await takePart(client, backup, () => ({ at: onProgress, end: () => {} }));
      const { number, chainId } = taken.link;
      if (number === 1) this.#check.passed(path, this.#options.nowMs());
      const before = this.#chainId;
      this.#chainId = chainId;
      // The previous chain will not be continued, so the nodes need not retain their log for it.
      if (before !== undefined && before !== chainId) await releaseHold(client, before);
      return { path, ...taken };
    } finally {
      await unlock();
    }
  }

  /** Logs a failure instead of throwing, because the new backup is valid regardless. */
  async #removeOld(newestPath: string, client: BackupClient, onProgress: () => void): Promise<void> {
    const { keep, log } = this.#options;
    if (keep === undefined) return;
    try {
      await removeOldBackups(
        { ...this.#options, directory: this.#directory, newestPath, keep, client },
        { at: onProgress, end: () => {} },
      );
      this.#removalProblem = undefined;
    } catch (error) {
      this.#removalProblem = problemOf(error);
      log('error', 'old backups were not removed', { problem: this.#removalProblem });
    }
  }

  /** Whether another process has held the chain's lock for so long that its backup counts as stalled. */
  #isLockedForLong(path: string): boolean {
    const nowMs = this.#options.nowMs();
    if (this.#locked?.path !== path || !isNotAhead(this.#locked.sinceMs, nowMs))
      this.#locked = { path, sinceMs: nowMs };
    return nowMs - this.#locked.sinceMs >= STALLED_MS;
  }

  async #newest(): Promise<string | undefined> {
    checkPath(this.#options.directory);
    return (await backupsBelow(this.#directory, this.#options.nowMs())).at(-1);
  }
}

function exists(path: string): Promise<boolean> {
  return access(path).then(
    () => true,
    () => false,
  );
}

function isTooLong(parts: readonly BackupPart[]): boolean {
  const [full, ...following] = parts;
  if (full === undefined) return false;
  return parts.length >= PARTS_MAX || bytesOf(following) >= Math.max(full.bytes, FOLLOWING_BYTES_MIN);
}

/**
 * Whether `error` means that the chain cannot be extended:
 * - The Raft log since its last part is gone or has diverged.
 * - The state machine version changed.
 * - The chain is damaged, or was written by another cluster or a newer release.
 * - Its encryption key is missing.
 * - It is unencrypted, but a key is now configured.
 */
function needsNewChain(error: unknown): boolean {
  if (error instanceof RequestError) return error.code === 'BACKUP_GAP' || error.code === 'WRONG_CLUSTER';
  return (
    error instanceof StorageError &&
    ['BACKUP_DAMAGED', 'NEWER_VERSION', 'KEY_MISSING', 'NOT_SEALED'].includes(error.code)
  );
}

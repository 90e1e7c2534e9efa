import { invalid } from '@holdfast/protocol';
import type { BackupDirectory } from '@holdfast/storage';
import { type BackupLinks, type KeyOptions, linksOf, lockBackup, openBackup } from './backup-files.ts';
import { acrossNodeChanges } from './node-changes.ts';
import { type BackupClient, noProgress, type ProgressSink } from './ports.ts';
import { requireQuorum } from './require-quorum.ts';
import { takePart } from './take-part.ts';

export interface CreateBackupOptions extends KeyOptions {
  /**
   * Append the changes since the last backup in the directory. By default a full backup is taken, and the directory
   * must not already contain one.
   */
  readonly incremental?: boolean | undefined;
  /** `total` is in bytes for a full backup, in log entries for an incremental one. */
  readonly progressOf?: ((total: number) => ProgressSink) | undefined;
}

export interface CreatedBackup {
  readonly backup: BackupDirectory;
  readonly links: BackupLinks;
  /** Why the request to retain the Raft log for the next incremental backup failed; undefined if it succeeded. */
  readonly holdProblem: string | undefined;
}

/**
 * Takes a consistent backup without blocking writes. An interrupted backup is never used for a restore.
 * @throws {RequestError | StorageError}
 */
export async function createBackup(
  client: BackupClient,
  directory: string,
  options: CreateBackupOptions = {},
): Promise<CreatedBackup> {
  const unlock = await lockBackup(directory);
  try {
    const backup = await openBackup(directory, options);
    if (options.incremental) linksOf(backup, directory);
    else if (backup.links.length > 0) {
      throw invalid(
        `${directory} already contains a backup`,
        'specify another directory, or append to this backup with --incremental',
      );
    }
    await requireQuorum(client);
    const take = () => takePart(client, backup, options.progressOf ?? (() => noProgress));
    const { holdProblem } = await acrossNodeChanges(take, options.warn);
    return { backup, links: linksOf(backup, directory), holdProblem };
  } finally {
    await unlock();
  }
}

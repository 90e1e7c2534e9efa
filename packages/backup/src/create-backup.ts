import { invalid } from '@holdfast/protocol';
import type { BackupDirectory } from '@holdfast/storage';
import { type BackupLinks, type KeyOptions, linksOf, lockBackup, openBackup } from './backup-files.ts';
import { type BackupClient, noProgress, type ProgressSink } from './ports.ts';
import { requireQuorum } from './require-quorum.ts';
import { takeLink } from './take-link.ts';

export interface CreateBackupOptions extends KeyOptions {
  /** Adds what has changed since the last link in the directory. Default: a full backup into a directory without one. */
  readonly incremental?: boolean | undefined;
  /** `total` is in bytes for a full backup, in log entries for an incremental one. */
  readonly progressOf?: (total: number) => ProgressSink;
}

export interface CreatedBackup {
  readonly backup: BackupDirectory;
  readonly links: BackupLinks;
  /** Why the cluster may not keep its log for an incremental one; undefined: it does. */
  readonly holdProblem: string | undefined;
}

/**
 * Takes a backup, at one revision, while writes go on. One that is interrupted does not count.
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
    const { holdProblem } = await takeLink(client, backup, options.progressOf ?? (() => noProgress));
    return { backup, links: linksOf(backup, directory), holdProblem };
  } finally {
    await unlock();
  }
}

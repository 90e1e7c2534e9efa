import { type KeyOptions, linksOf, openBackup } from './backup-files.ts';
import { localHost } from './local-host.ts';
import type { BackupClient } from './ports.ts';
import { type RestoredBackup, type RestoreOptions, runRestore } from './restore-sequence.ts';

export interface RestoreBackupOptions extends KeyOptions, RestoreOptions {}

/**
 * Registers with the cluster, verifies a backup, and then restores its sessions atomically.
 * @throws {RequestError | StorageError} no session was changed, unless the code is OUTCOME_UNKNOWN
 */
export async function restoreBackup(
  client: BackupClient,
  directory: string,
  options: RestoreBackupOptions = {},
): Promise<RestoredBackup> {
  const backup = await openBackup(directory, options);
  return runRestore({ client, backup, host: localHost }, linksOf(backup, directory), options);
}

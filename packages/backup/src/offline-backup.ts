/** Takes a full backup directly from a state machine, without a running cluster. */
import { randomBytes } from 'node:crypto';
import { invalid } from '@holdfast/protocol';
import type { SessionMachine } from '@holdfast/sessions';
import type { BackupDirectory, BackupPart } from '@holdfast/storage';
import { type KeyOptions, lockBackup, openBackup } from './backup-files.ts';
import type { ProgressSink } from './ports.ts';
import { writePart } from './take-part.ts';

interface OfflineBackupOptions extends KeyOptions {
  readonly clusterId: string;
  readonly committed?: BackupPart['committed'] | undefined;
  /** Receives the progress in bytes. */
  readonly progress: ProgressSink;
}

/** @throws {RequestError | StorageError} */
export async function backUpMachine(
  machine: SessionMachine,
  directory: string,
  options: OfflineBackupOptions,
): Promise<BackupDirectory> {
  const { clusterId, committed, progress } = options;
  const unlock = await lockBackup(directory);
  try {
    const backup = await openBackup(directory, options);
    if (backup.links.length > 0) throw invalid(`${directory} already contains a backup`, 'specify another directory');
    const { meta, about, chunks, release } = await machine.snapshotChunks({ withoutMembers: true });
    const info = { ...meta, ...about, clusterId, machineVersion: about.version };
    const chainId = randomBytes(16).toString('hex');
    await writePart(chunks, backup, info, { chainId, before: undefined, progress, committed }).finally(release);
    return backup;
  } finally {
    progress.end();
    await unlock();
  }
}

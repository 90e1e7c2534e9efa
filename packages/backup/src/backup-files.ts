/** Opens and locks local backup directories. */
import { randomBytes } from 'node:crypto';
import { stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import { pathProblem } from '@holdfast/base';
import { corrupt, invalid } from '@holdfast/protocol';
import {
  acquireLock,
  BackupDirectory,
  type BackupPart,
  Keyring,
  makeBackupDirectory,
  NodeDisk,
  readKeyFile,
} from '@holdfast/storage';
import { isBackupName } from './series-names.ts';

/** The parts of a backup chain: the full backup, followed by its incremental backups. */
export type BackupLinks = readonly [BackupPart, ...BackupPart[]];

export interface KeyOptions {
  readonly encryptionKeyFile?: string | undefined;
  /** Called with each warning, such as that the key file is readable by other users. */
  readonly warn?: ((warning: string) => void) | undefined;
}

/**
 * @throws {RequestError} VALIDATION for an invalid path
 * @throws {StorageError} if a manifest or the key file is unusable
 */
export async function openBackup(directory: string, { encryptionKeyFile, warn }: KeyOptions): Promise<BackupDirectory> {
  checkPath(directory);
  await refuseFile(directory);
  const keyring = encryptionKeyFile === undefined ? undefined : new Keyring(await readKeyFile(encryptionKeyFile, warn));
  return BackupDirectory.open({
    disk: new NodeDisk(),
    directory: resolve(directory),
    keyring,
    randomBytes: (count) => new Uint8Array(randomBytes(count)),
  });
}

/**
 * Refuses URLs and similar mistakes, even if a local directory has that name, because the user might believe the
 * backups are remote.
 * @throws {RequestError} VALIDATION
 */
export function checkPath(directory: string): void {
  const problem = pathProblem(directory);
  if (problem !== undefined)
    throw invalid(problem, 'specify a local path; a tool such as rclone copies to remote storage');
}

async function refuseFile(directory: string): Promise<void> {
  const found = await stat(directory).catch(() => undefined);
  if (found === undefined || found.isDirectory()) return;
  throw invalid(`${directory} is not a directory`, 'specify the directory that contains the backup');
}

/**
 * Creates the directory if necessary and locks it against concurrent backups.
 * @returns a function that releases the lock
 * @throws {RequestError} VALIDATION for an invalid path
 * @throws {StorageError} `DIRECTORY_LOCKED`, `DIRECTORY_UNUSABLE`, `NO_SPACE`, `IO`
 */
export async function lockBackup(directory: string): Promise<() => Promise<void>> {
  checkPath(directory);
  const path = resolve(directory);
  await refuseFile(path);
  await makeBackupDirectory(new NodeDisk(), path);
  const lock = await acquireLock(path);
  return () => lock.remove();
}

/**
 * Returns the complete parts of a backup.
 * @throws {RequestError} if there are none: CORRUPT for an interrupted backup, otherwise VALIDATION
 */
export function linksOf(backup: BackupDirectory, directory: string): BackupLinks {
  const [first, ...rest] = backup.links;
  if (first !== undefined) return [first, ...rest];
  if (backup.remaining.unfinished.length > 0) {
    throw corrupt(
      `the backup in ${directory} was interrupted and is incomplete`,
      'run holdfast backup create again; it overwrites the incomplete backup',
    );
  }
  // Scheduled backups are in subdirectories, and the user may have named their parent.
  const below = backup.remaining.others.filter(isBackupName);
  const [newest] = below.slice(-1);
  throw invalid(
    `there is no backup in ${directory}${newest === undefined ? '' : `, but its subdirectories contain ${below.length}`}`,
    newest === undefined
      ? 'create one with holdfast backup create DIR'
      : `specify the last one from before the loss; see the time and sessions of each, as with holdfast backup inspect ${resolve(directory, newest)}`,
  );
}

export function bytesOf(parts: readonly BackupPart[]): number {
  return parts.reduce((sum, { bytes }) => sum + bytes, 0);
}

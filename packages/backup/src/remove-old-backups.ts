import { readdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { invalid } from '@holdfast/protocol';
import type { BackupDirectory } from '@holdfast/storage';
import { type KeyOptions, linksOf, lockBackup, openBackup } from './backup-files.ts';
import type { BackupClient, BackupLog, ProgressSink } from './ports.ts';
import { salvageRevisionOf, spansRecovery } from './restore-guards.ts';
import { backupsBelow } from './series-names.ts';
import { verifyBackup } from './verify-backup.ts';

/**
 * A chain (a full backup and its incremental backups) is renamed to this pattern before deletion. The next run removes
 * any leftovers of a crash.
 */
const removedName = /^\d{8}T\d{6}Z\.removed$/;

export interface RemovalOptions extends KeyOptions {
  readonly directory: string;
  /** The chain that was just taken or extended. Later names, as from a clock that was ahead, are ignored. */
  readonly newestPath: string;
  /** How many intact chains (judged by file sizes) to keep, including the newest. */
  readonly keep: number;
  readonly client: BackupClient;
  readonly log: BackupLog;
  readonly nowMs: () => number;
}

/**
 * Removes this cluster's backup chains that are older than the newest `keep` intact ones, after fully verifying the
 * newest. Unreadable chains and those of other clusters are neither removed nor counted.
 *
 * `recover --salvage` drops damaged sessions, which only an earlier backup can restore, and it may run again before
 * they are restored. So the last intact chain before each recovery is kept too, unless the cluster confirms that no
 * dropped sessions await a restore.
 * @throws {RequestError | StorageError} if the newest chain is damaged; nothing is removed then
 */
export async function removeOldBackups(options: RemovalOptions, progress: ProgressSink): Promise<void> {
  const { directory, newestPath, keep, client, log, nowMs } = options;
  if (!(keep >= 1)) throw invalid(`keep is ${keep}`, 'keep at least 1 backup');
  await removeRest(directory);
  const paths = (await backupsBelow(directory, nowMs())).filter((path) => path <= newestPath).reverse();
  if (paths.length <= keep) return;
  const newest = await openBackup(newestPath, options);
  const parts = linksOf(newest, newestPath);
  const { clusterId } = parts[0];
  const old: string[] = [];
  let whole = 0;
  let keptRevision = parts[0].revision;
  for (const path of paths) {
    const backup = await ofCluster(path, clusterId, options);
    if (backup === undefined) continue;
    const chain = linksOf(backup, path);
    const precedesRecovery = spansRecovery((chain.at(-1) ?? chain[0]).revision, keptRevision);
    const isKept = whole < keep || (precedesRecovery && (await salvageRevisionOf(client)) !== 0);
    if (!isKept) old.unshift(path);
    else if (await isWhole(backup)) {
      whole += 1;
      keptRevision = chain[0].revision;
    }
  }
  if (old.length === 0) return;
  await verifyBackup(newest, parts, progress);
  for (const path of old) {
    await removeBackup(path);
    log('info', 'an old backup was removed', { path });
  }
}

/** Returns undefined if the chain is another cluster's, has no complete part, or cannot be read. */
async function ofCluster(path: string, clusterId: string, options: KeyOptions): Promise<BackupDirectory | undefined> {
  const backup = await openBackup(path, options).catch(() => undefined);
  return backup?.links[0]?.clusterId === clusterId ? backup : undefined;
}

async function isWhole(backup: BackupDirectory): Promise<boolean> {
  return backup.checkSizes().then(
    () => true,
    () => false,
  );
}

/** Renames the chain first, so that a partly deleted one is never mistaken for a backup. */
async function removeBackup(path: string): Promise<void> {
  const unlock = await lockBackup(path);
  const removed = `${path}.removed`;
  try {
    await rename(path, removed);
  } finally {
    await unlock();
  }
  await rm(removed, { recursive: true, force: true });
}

async function removeRest(directory: string): Promise<void> {
  for (const name of (await readdir(directory)).filter((found) => removedName.test(found))) {
    await rm(join(directory, name), { recursive: true, force: true });
  }
}

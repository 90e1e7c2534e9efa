/**
 * Queries whether a backup is safe to restore or remove. A backup is "in doubt" if the cluster has lost the record of
 * later changes, as after `recover --salvage`. Merging it into the cluster might then undo logouts by restoring deleted
 * sessions.
 */
import { type BackupPosition, isRequestError, type RestoreOutcome, type RestoreStatusQuery } from '@holdfast/protocol';
import { positionOfOtherCluster } from '@holdfast/sessions';
import type { BackupClient } from './ports.ts';

/** Whether merging this backup might undo logouts. Always false on nodes before 0.4.0, which do not track that. */
export async function isInDoubt(client: BackupClient, { revision, index }: BackupPosition): Promise<boolean> {
  return (await statusOf(client, { backup: { revision, index } }))?.isInDoubt === true;
}

/**
 * Like `isInDoubt`, for another cluster's backup. Nodes before 0.6.0 would mistake it for a backup of their own cluster
 * and answer wrongly. The query therefore sets `withSalvage`, a field that those nodes reject. A rejected query returns
 * false.
 */
export async function isOtherClusterInDoubt(client: BackupClient): Promise<boolean> {
  return (await statusOf(client, { backup: positionOfOtherCluster, withSalvage: true }))?.isInDoubt === true;
}

/**
 * Returns the revision at which `recover --salvage` dropped damaged sessions. Backups from before that recovery have
 * lower revisions.
 * @returns 0 if there is none or the cluster has forgotten it, as after any restore or seven days; undefined if the
 *   node cannot tell, as before 0.6.0 or state machine version 6
 */
export async function salvageRevisionOf(client: BackupClient): Promise<number | undefined> {
  return (await statusOf(client, { backup: { revision: 0, index: 0 }, withSalvage: true }))?.salvageRevision;
}

async function statusOf(
  client: BackupClient,
  fields: Pick<RestoreStatusQuery, 'backup' | 'withSalvage'>,
): Promise<RestoreOutcome | undefined> {
  try {
    return await client.execute<'restore-status'>({ type: 'restore-status', restoreId: 'none', ...fields });
  } catch (error) {
    if (isRequestError(error) && error.code === 'VALIDATION') return undefined;
    throw error;
  }
}

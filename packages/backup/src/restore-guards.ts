/** What a cluster knows that speaks against restoring a backup, or against removing one. */
import { type BackupPosition, isRequestError, type RestoreOutcome, type RestoreStatusQuery } from '@holdfast/protocol';
import { positionOfOtherCluster } from '@holdfast/sessions';
import type { BackupClient } from './ports.ts';

/** A node before 0.4.0 does not know the question, and its salvages record no doubt. */
export async function isInDoubt(client: BackupClient, { revision, index }: BackupPosition): Promise<boolean> {
  return (await statusOf(client, { backup: { revision, index } }))?.isInDoubt === true;
}

/** A node before 0.6.0 would judge the position as one of its own backups, so `withSalvage` makes it refuse the question. */
export async function isOtherClusterInDoubt(client: BackupClient): Promise<boolean> {
  return (await statusOf(client, { backup: positionOfOtherCluster, withSalvage: true }))?.isInDoubt === true;
}

/**
 * While a salvage awaits its merge, the backups from before it are those below this revision.
 * @returns 0 if none does, and undefined if the node cannot tell, as before 0.6.0 or state machine version 6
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

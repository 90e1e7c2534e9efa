/** What a cluster knows that speaks against restoring a backup, or against removing one. */
import { type BackupPosition, isRequestError, type RestoreOutcome, type RestoreStatusQuery } from '@holdfast/protocol';
import type { BackupClient } from './ports.ts';

/** A node before 0.4.0 does not know the question, and its salvages record no doubt. */
export async function isInDoubt(client: BackupClient, { revision, index }: BackupPosition): Promise<boolean> {
  return (await statusOf(client, { backup: { revision, index } }))?.isInDoubt === true;
}

/**
 * While a salvage awaits its merge, the backups from before it are those below this revision.
 * @returns 0 if none does, and undefined from a node before 0.6.0, which cannot tell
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

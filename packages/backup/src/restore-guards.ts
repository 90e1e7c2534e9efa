/**
 * Queries whether a backup is safe to restore or remove. A backup is "in doubt" if the cluster has lost the record of
 * later changes, as after `recover --salvage`. Merging it into the cluster might then undo logouts by restoring deleted
 * sessions.
 */
import {
  type BackupPosition,
  isRequestError,
  RECOVERY_REVISION_GAP,
  type RestoreOutcome,
  type RestoreStatusQuery,
} from '@holdfast/protocol';
import { positionOfOtherCluster } from '@holdfast/sessions';
import type { BackupClient } from './ports.ts';

/**
 * Whether merging a backup might undo logouts. Older nodes reject the fields that they do not know, so the query is
 * repeated without them. Nodes before 0.4.0 report no doubt.
 * @param position undefined for another cluster's backup
 */
export async function doubtOf(
  client: BackupClient,
  position: BackupPosition | undefined,
  backupTimeMs: number,
): Promise<Pick<RestoreOutcome, 'isInDoubt' | 'cutoffMs'>> {
  const { revision, index } = position ?? positionOfOtherCluster;
  const backup = { revision, index };
  const status = await statusOf(client, { backup, withSalvage: true, backupTimeMs: Math.floor(backupTimeMs) });
  // Nodes before 0.6.0 would mistake another cluster's backup for their own. `withSalvage` makes them reject the query.
  return status ?? (await statusOf(client, position ? { backup } : { backup, withSalvage: true })) ?? {};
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

/**
 * Whether `holdfast recover`, which adds at least `RECOVERY_REVISION_GAP`, ran between two revisions of a cluster. Half
 * the gap suffices: the jump is smaller if the recovered node was behind the earlier revision.
 */
export function spansRecovery(earlier: number, later: number): boolean {
  return later - earlier > RECOVERY_REVISION_GAP / 2;
}

/**
 * The time of the cluster's latest restore, by the clock of its log. Every user's history lists the restores.
 * @returns undefined if there was none, or if the cluster keeps no history
 */
export async function lastRestoreMsOf(client: BackupClient): Promise<number | undefined> {
  try {
    const query = { type: 'history', filter: { user: 'holdfast restore' }, limit: 100, cursor: null } as const;
    const { history } = await client.execute<'history'>(query);
    return history.items.find(({ cause }) => cause === 'restore')?.endedAt;
  } catch (error) {
    // Nodes from before the history refuse the query.
    if (isRequestError(error) && ['VALIDATION', 'NOT_SUPPORTED'].includes(error.code)) return undefined;
    throw error;
  }
}

async function statusOf(
  client: BackupClient,
  fields: Pick<RestoreStatusQuery, 'backup' | 'withSalvage' | 'backupTimeMs'>,
): Promise<RestoreOutcome | undefined> {
  try {
    return await client.execute<'restore-status'>({ type: 'restore-status', restoreId: 'none', ...fields });
  } catch (error) {
    if (isRequestError(error) && error.code === 'VALIDATION') return undefined;
    throw error;
  }
}

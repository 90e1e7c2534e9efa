/** Decides whether the cluster knows every logout since a backup. If it does, a restore undoes none. */
import { formatDuration } from '@holdfast/base';
import { tombstoneRetention } from '@holdfast/sessions';
import type { BackupClient } from './ports.ts';
import type { BackupLoss } from './replay-backup.ts';
import { lastRestoreRevisionOf, spansRecovery } from './restore-guards.ts';

/** Tombstones must outlast the restore, for which this share of their time is reserved. That is an hour. */
const RESTORE_SHARE = 1 / 168;

export interface RestoreFacts {
  readonly isOtherCluster: boolean;
  readonly isInDoubt: boolean;
  readonly resumeTtls: boolean;
  readonly loss: BackupLoss | undefined;
  /** Whether a salvage awaits a merge. */
  readonly hasPendingSalvage: boolean;
  /** The last revision that the backup certainly shares with the cluster. */
  readonly revision: number;
  /** The revision of the cluster's next change. */
  readonly clusterRevision: number;
  /** By the log's clock, which also ends tombstones. */
  readonly ageMs: number;
}

/**
 * Call it once the restore has registered, because no other restore can complete from then on.
 * @returns why the cluster cannot know those logouts, or undefined if it knows them
 */
export async function whyLogoutsAreUnknown(client: BackupClient, facts: RestoreFacts): Promise<string | undefined> {
  const { revision, clusterRevision, loss } = facts;
  if (loss?.lostWrites.length) return 'some writes in the backup cannot be replayed';
  if (loss?.problems.length) return 'the backup is damaged';
  if (facts.isOtherCluster) return 'the backup is from another cluster';
  if (facts.isInDoubt) return 'the cluster has lost the record of changes after the backup';
  if (facts.resumeTtls) return 'a wrong clock can also end the record of deletions';
  if (revision >= clusterRevision) return 'the cluster has older data than the backup';
  if (tombstoneRetention.isReachedBy(facts.ageMs + RESTORE_SHARE * tombstoneRetention.value))
    return `the cluster remembers deletions for only ${formatDuration(tombstoneRetention.value)}`;
  const lastRestore = await lastRestoreRevisionOf(client);
  if (lastRestore === undefined) return 'the cluster keeps no record of earlier restores until its upgrade is complete';
  // A salvage that kept its logins records the logouts for its merge. Any other recovery counts as a restore.
  const isAwaited = facts.hasPendingSalvage && revision >= lastRestore;
  if (spansRecovery(revision, clusterRevision) && !isAwaited) return 'the cluster was recovered after the backup';
  return revision < lastRestore ? 'another restore has followed the backup' : undefined;
}

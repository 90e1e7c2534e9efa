/** Restores a backup's policies and quotas. It never changes or removes one that the cluster has. */
import { isDeepStrictEqual } from 'node:util';
import type { PolicySettings, QuotaLimits } from '@holdfast/protocol';
import type { ClusterSettings } from '@holdfast/sessions';
import type { BackupClient } from './ports.ts';

const timeout = { timeoutMs: 60_000 };

export interface SettingsOutcome {
  /** The backup's policies and quotas that the restore has set. */
  readonly restoredSettings: ClusterSettings;
  /** Those that it has left out, although the cluster lacks them or has other values. */
  readonly omittedSettings: ClusterSettings;
}

export interface SettingsTarget {
  /** The cluster held no keys when the restore began. */
  readonly wasEmpty: boolean;
  readonly isOtherCluster: boolean;
  readonly isReplaced: boolean;
}

export async function policiesOf(client: BackupClient): Promise<PolicySettings[]> {
  const { items } = await client.execute<'list-policies'>({ type: 'list-policies' }, timeout);
  return items.map(({ droppedTotal, lateDropAgeMs, ...settings }) => settings);
}

async function quotasOf(client: BackupClient): Promise<QuotaLimits[]> {
  const { items } = await client.execute<'list-quotas'>({ type: 'list-quotas' }, timeout);
  return items.map(({ sessions, sizeBytes, isCounted, evictedTotal, ...limits }) => limits);
}

/**
 * A cluster in use has newer settings than its own backup, but another cluster's sessions need their policies. A quota
 * would also limit and evict the keys that a merge keeps, so it is set only if there are none.
 *
 * Call it before the commit, so that no restored key is ever written without its policy.
 */
export async function restoreSettings(
  client: BackupClient,
  backup: ClusterSettings,
  { wasEmpty, isOtherCluster, isReplaced }: SettingsTarget,
): Promise<SettingsOutcome> {
  const policies = compare(
    backup.policies,
    backup.policies.length > 0 ? await policiesOf(client) : [],
    ({ db, pattern }) => `${db} ${pattern}`,
    wasEmpty || isOtherCluster,
  );
  const quotas = compare(
    backup.quotas,
    backup.quotas.length > 0 ? await quotasOf(client) : [],
    ({ db, prefix }) => `${db} ${prefix}`,
    wasEmpty || (isOtherCluster && isReplaced),
  );
  for (const policy of policies.added) await client.execute<'set-policy'>({ type: 'set-policy', ...policy }, timeout);
  for (const quota of quotas.added) await client.execute<'set-quota'>({ type: 'set-quota', ...quota }, timeout);
  return {
    restoredSettings: { policies: policies.added, quotas: quotas.added },
    omittedSettings: { policies: policies.omitted, quotas: quotas.omitted },
  };
}

function compare<T extends object>(
  backedUp: readonly T[],
  current: readonly T[],
  keyOf: (setting: T) => string,
  mayAdd: boolean,
): { readonly added: T[]; readonly omitted: T[] } {
  const existing = new Map(current.map((setting) => [keyOf(setting), setting]));
  const different = backedUp.filter((setting) => !isDeepStrictEqual(setting, existing.get(keyOf(setting))));
  const added = different.filter((setting) => mayAdd && !existing.has(keyOf(setting)));
  return { added, omitted: different.filter((setting) => !added.includes(setting)) };
}

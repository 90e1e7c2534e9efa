import { formatDuration, formatTime } from '@holdfast/base';
import { describePolicy, type PolicyInfo } from '@holdfast/protocol';
import { cacheDatabases } from '../node-info.ts';
import { type Check, type TitledFinding, warning } from './check.ts';
import type { JudgedCluster } from './cluster.ts';
import { duration, names } from './wording.ts';

/** How long a late drop is reported. */
const RECENT_MS = 3_600_000;
const LIST = 'holdfast policy list';

export const policies: Check = {
  name: 'policies',
  covers: (_, cluster) => cluster.policies !== undefined,
  summary({ policies: all = [] }) {
    const dropped = all.reduce((total, { droppedTotal }) => total + droppedTotal, 0);
    return all.length === 0
      ? 'none set'
      : `${all.length} set; ${dropped} ${dropped === 1 ? 'write' : 'writes'} dropped`;
  },
  findings: (cluster) =>
    (cluster.policies ?? []).flatMap((policy) => [
      ...onCache(policy, cluster),
      ...lateDrops(policy),
      ...cutShort(policy, cluster),
    ]),
};

function onCache(policy: PolicyInfo, { nodes }: JudgedCluster): TitledFinding[] {
  const caching = nodes.filter(({ info }) => info !== null && cacheDatabases(info).includes(policy.db));
  if (caching.length === 0) return [];
  const text =
    `The policy for ${describePolicy(policy)} covers a database that is a cache on ${names(caching)}. ` +
    'Its sessions can be evicted, and a cached value that matches cannot be stored again after its deletion. ' +
    'Remove the policy, or remove the database from --redis-cache.';
  return [warning('policy-on-cache', 'a policy covers a cache', text, LIST)];
}

function lateDrops(policy: PolicyInfo): TitledFinding[] {
  const { lateDropAgeMs } = policy;
  if (lateDropAgeMs === null || lateDropAgeMs >= RECENT_MS) return [];
  const text =
    `The policy for ${describePolicy(policy)} dropped a write long after its key was deleted, ${duration(lateDropAgeMs)} ago. ` +
    "An application probably reuses IDs, so its users cannot log in again. Follow its framework's page in the manual, " +
    'or narrow the pattern if the keys are not sessions.';
  return [warning('policy-late-drops', 'a policy drops writes long after a deletion', text, LIST)];
}

/** A tombstone cutoff also drops the tombstones that keep keys deleted. */
function cutShort(policy: PolicyInfo, { atMs, nodes }: JudgedCluster): TitledFinding[] {
  const cutoffMs = Math.max(0, ...nodes.map(({ info }) => info?.tombstoneCutoffMs ?? 0));
  if (cutoffMs === 0 || atMs - cutoffMs >= policy.stayDeletedMs) return [];
  const text =
    `The policy for ${describePolicy(policy)} keeps keys deleted for ${formatDuration(policy.stayDeletedMs)}, but those ` +
    `deleted up to ${formatTime(cutoffMs)} can already be created again, because their tombstones were dropped to free ` +
    'space. Add disk space, or memory with --backend memory.';
  return [warning('policy-cut-short', "a policy's protection has ended early", text)];
}

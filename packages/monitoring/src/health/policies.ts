import { formatDuration, formatTime } from '@holdfast/base';
import { describePolicy, type ObservedPolicy, type PolicyInfo } from '@holdfast/protocol';
import { cacheDatabases } from '../node-info.ts';
import { policyRemoveCommand, policySetCommand, UNBLOCKING_MS } from '../policy-commands.ts';
import { type Check, notice, type TitledFinding, warning } from './check.ts';
import type { JudgedCluster } from './cluster.ts';
import { duration, names } from './wording.ts';

/** How long a late or repeated drop is reported. */
const RECENT_MS = 3_600_000;
const LIST = 'holdfast policy list';
/** Patterns for oauth2-proxy's sessions: with its default cookie name, or with any name and an end that excludes its locks. */
const oauth2ProxyPattern = /^_oauth2_proxy|-\*\[0-9a-f\]$/;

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
      ...[reusedIdsFinding(policy, RECENT_MS) ?? []].flat(),
      ...onOauth2Proxy(policy),
      ...cutShort(policy, cluster),
    ]),
};

function onCache(policy: PolicyInfo, { nodes }: JudgedCluster): TitledFinding[] {
  const caching = nodes.filter(({ info }) => info !== null && cacheDatabases(info).includes(policy.db));
  if (caching.length === 0) return [];
  const text =
    `The policy for ${describePolicy(policy)} covers a database that is a cache on ${names(caching)}. ` +
    'Its sessions can be evicted, and a cached value that matches cannot be stored again after its deletion. ' +
    'If the database holds sessions, remove it from --redis-cache. Remove the policy only if it holds none.';
  return [warning('policy-on-cache', 'a policy covers a cache', text, LIST)];
}

/** The finding for a late or repeated drop that is less than `withinMs` old. Its text leads into its command. */
export function reusedIdsFinding(policy: ObservedPolicy, withinMs: number): TitledFinding | undefined {
  const { lateDropAgeMs, repeatedDropAgeMs } = policy;
  const ageMs = Math.min(lateDropAgeMs ?? Infinity, repeatedDropAgeMs ?? Infinity);
  if (ageMs >= withinMs) return undefined;
  const what =
    ageMs === repeatedDropAgeMs
      ? 'keeps dropping the writes of one deleted key, most recently'
      : 'dropped a write long after its key was deleted,';
  const text =
    `The policy for ${describePolicy(policy)} ${what} ${duration(ageMs)} ago. ` +
    'An application probably reuses IDs, so its users cannot log in again, or the keys are not sessions: see ' +
    'docs/using/without-a-package.md#repair-a-wrong-policy. This unblocks the keys at once, but lets a slow request undo a logout:';
  const command = policySetCommand({ ...policy, stayDeletedMs: UNBLOCKING_MS });
  return warning('policy-late-drops', 'a policy drops writes long after a deletion', text, command);
}

function onOauth2Proxy(policy: PolicyInfo): TitledFinding[] {
  if (!oauth2ProxyPattern.test(policy.pattern) || policy.stayDeletedMs <= UNBLOCKING_MS) return [];
  const text =
    `The policy for ${describePolicy(policy)} seems to cover oauth2-proxy's sessions. Behind nginx's auth_request or ` +
    "Caddy's forward_auth, it sends users whose session has ended at the identity provider into an endless redirect, " +
    "unless the web server forwards Set-Cookie. If these keys are oauth2-proxy's, remove the policy:";
  return [notice('policy-on-oauth2-proxy', text, policyRemoveCommand(policy))];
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

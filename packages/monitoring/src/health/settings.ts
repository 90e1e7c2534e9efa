import { type NodeInfo, reloadProblems } from '../node-info.ts';
import { type Check, notice, perNode, reportsInfo, type TitledFinding, warning } from './check.ts';
import type { JudgedCluster, JudgedNode } from './cluster.ts';
import { listed, names } from './wording.ts';

export const settings: Check = {
  name: 'settings',
  covers: reportsInfo,
  summary: (cluster) => `${riskySettings(cluster).length || 'none'} to review`,
  findings: riskySettings,
};

function failedReloads({ name, info }: JudgedNode): TitledFinding[] {
  return reloadProblems(info ?? {}).flatMap(([file, problem]) => {
    if (problem === undefined) return [];
    const text = `${name} cannot reload its ${file}: ${problem}. It still uses the previous contents, and may fail to restart. Correct the file or its owner; no restart is needed.`;
    return warning('reload-failed', 'a node cannot reload a file', text);
  });
}

function ignoredSettings(nodes: readonly JudgedNode[]): TitledFinding[] {
  return [...new Set(nodes.flatMap(({ info }) => info?.ignoredSettings ?? []))].map((problem) => {
    const affected = names(nodes.filter(({ info }) => info?.ignoredSettings?.includes(problem)));
    const text = `On ${affected}, ${problem}. Restart once the setting is correct.`;
    return warning('setting-ignored', 'a setting is not in effect', text);
  });
}

function ignoredProxySettings(nodes: readonly JudgedNode[]): TitledFinding[] {
  const hostsByProblem = new Map<string, string[]>();
  for (const report of new Set(nodes.flatMap(({ info }) => info?.ignoredProxySettings ?? []))) {
    const [host = '', problem = ''] = report.split(/ (.*)/s);
    hostsByProblem.set(problem, [...(hostsByProblem.get(problem) ?? []), host]);
  }
  return Array.from(hostsByProblem, ([problem, hosts]) => {
    const text = `On the ${hosts.length === 1 ? 'proxy' : 'proxies'} at ${listed(hosts.sort())}, ${problem}. Restart once the setting is correct.`;
    return warning('setting-ignored', 'a setting is not in effect', text);
  });
}

function riskySettings({ nodes }: JudgedCluster): TitledFinding[] {
  const where = (field: keyof NodeInfo, value: boolean) => names(nodes.filter(({ info }) => info?.[field] === value));
  const found = [...perNode(nodes, failedReloads), ...ignoredSettings(nodes), ...ignoredProxySettings(nodes)];

  const [leased, unleased] = [where('leaseReads', true), where('leaseReads', false)];
  if (leased && unleased) {
    const text = `Lease reads are enabled on ${leased} but not on ${unleased}, so read latency depends on the node, and on which node leads. Use the same setting on all nodes.`;
    found.push(warning('settings-differ', 'node settings are inconsistent', text));
  } else if (leased) {
    const text =
      "Lease reads can return stale data if a node's clock stops. Disable them if virtual machines may be paused or migrated.";
    found.push(notice('lease-reads', text));
  }
  const timeouts = [...new Set(nodes.flatMap(({ info }) => info?.electionTimeoutMs ?? []))];
  if (timeouts.length > 1) {
    const using = (timeoutMs: number) => names(nodes.filter(({ info }) => info?.electionTimeoutMs === timeoutMs));
    const each = timeouts.map((timeoutMs) => `${timeoutMs} ms on ${using(timeoutMs)}`).join('; ');
    const text = `The election timeout is ${each}, which causes needless elections. Use the same --election-timeout on all nodes.`;
    found.push(warning('settings-differ', 'node settings are inconsistent', text));
  }
  const [first, ...others] = nodes.filter(({ info }) => info?.redisCaches !== undefined);
  const differing = names(others.filter(({ info }) => info?.redisCaches !== first?.info?.redisCaches));
  if (differing) {
    const text = `--redis-cache on ${differing} differs from that on ${first?.name}, and only the leader's is in effect. Use the same setting on all nodes.`;
    found.push(warning('settings-differ', 'node settings are inconsistent', text));
  }
  const unencrypted = where('encryptedAtRest', false);
  if (unencrypted && where('encryptedAtRest', true)) {
    const text = `Data is encrypted at rest except on ${unencrypted}. Replace each such node with an encrypted one.`;
    found.push(notice('encryption-partial', text));
  }
  const unreserved = where('diskReserveDisabled', true);
  if (unreserved) {
    const text = `--disk-reserve is 0 on ${unreserved}, so writes can fill the disk. Remove the option.`;
    found.push(notice('disk-reserve-off', text));
  }
  const uncleaned = where('cleanupDisabled', true);
  if (uncleaned) {
    const text = `--cleanup-interval is 0 on ${uncleaned}, so expired sessions can accumulate. Remove the option or schedule cleanups.`;
    found.push(notice('cleanup-off', text, 'holdfast cleanup'));
  }
  return found;
}

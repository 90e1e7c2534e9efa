import { type Check, type Found, warning } from './check.ts';
import { isUp, type JudgedCluster } from './cluster.ts';
import { listed, names } from './wording.ts';

export const versions: Check = {
  name: 'versions',
  covers: ({ version }) => version !== null,
  summary: (cluster) => listed(runningVersions(cluster)),
  findings: (cluster) => [...mixedVersions(cluster), ...heldUpgrade(cluster)],
};

function runningVersions({ nodes }: JudgedCluster): readonly string[] {
  return [...new Set(nodes.filter(isUp).flatMap(({ version }) => version ?? []))];
}

function mixedVersions(cluster: JudgedCluster): Found[] {
  const all = runningVersions(cluster);
  if (all.length < 2) return [];
  const up = cluster.nodes.filter(isUp);
  const each = all.map((version) => `${version} on ${names(up.filter((node) => node.version === version))}`);
  const text = `Nodes run different versions: ${each.join('; ')}. Finish the rolling upgrade or roll it back.`;
  return [warning('versions-differ', 'nodes run different versions', text)];
}

function heldUpgrade({ nodes }: JudgedCluster): Found[] {
  // The highest, because a node that is catching up still reports an earlier version.
  const current = Math.max(0, ...nodes.map(({ facts }) => facts?.machineVersion ?? 0));
  const holders = nodes.filter(({ facts }) => facts?.holdUpgrade && (facts.machineVersionMax ?? 0) > current);
  if (holders.length === 0) return [];
  const text =
    `The upgrade is held at state machine version ${current} by ${names(holders)}: rollback is possible, and features ` +
    'of newer versions are unavailable. To finish it, restart each of these nodes without --hold-upgrade.';
  return [warning('upgrade-held', 'the upgrade is held', text)];
}

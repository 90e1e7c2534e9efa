import { type Check, perNode, type TitledFinding, warning } from './check.ts';
import { isUp, type JudgedCluster, type JudgedNode } from './cluster.ts';
import { slowNodes } from './slow-nodes.ts';
import { milliseconds, names } from './wording.ts';

export const network: Check = {
  name: 'network',
  covers: (_, cluster) => !isIsolated(cluster),
  summary({ nodes }) {
    const roundTripsMs = nodes.flatMap(({ roundTripMs }) => roundTripMs ?? []);
    if (roundTripsMs.length === 0) return 'no round trip to a peer measured';
    return `round trip up to ${milliseconds(Math.max(...roundTripsMs))}`;
  },
  findings: ({ nodes }) => [...packetLoss(nodes), ...unreachableAddresses(nodes), ...slowNodes(nodes, 'network')],
};

function packetLoss(nodes: readonly JudgedNode[]): TitledFinding[] {
  const reports = (from: JudgedNode, to: JudgedNode) => from.info?.largePacketsLostWith?.includes(to.name);
  const isLossy = (one: JudgedNode, other: JudgedNode) =>
    reports(one, other) ||
    reports(other, one) ||
    nodes.some(({ info }) => [one, other].every(({ name }) => info?.largePacketsLostAmong?.includes(name)));
  const paths = nodes
    .map((node) => ({ node, peers: nodes.filter((peer) => peer !== node && isLossy(node, peer)) }))
    .filter(({ peers }) => peers.length > 0);
  const [worst] = paths.sort((left, right) => right.peers.length - left.peers.length);
  if (worst === undefined) return [];
  const isOne = paths.every(({ node, peers }) => node === worst.node || peers.every((peer) => peer === worst.node));
  const where = isOne
    ? `between ${worst.node.name} and ${worst.peers.length > 1 ? 'its peers ' : ''}${names(worst.peers)}`
    : `among ${names(paths.map(({ node }) => node))}`;
  const out = nodes.filter(({ name }) => nodes.some(({ info }) => info?.outOfService?.includes(name)));
  const text =
    `Large packets are lost ${where}, while small ones arrive, so larger writes time out. ` +
    (out.length === 0 ? '' : `Out of service until this ends: ${names(out)}. `) +
    'The likely cause is an MTU mismatch, or a firewall that drops ICMP "packet too big" messages. Compare the MTU of the hosts with that of the network between them.';
  return [warning('large-packets-lost', 'large packets are lost', text)];
}

function unreachableAddresses(nodes: readonly JudgedNode[]): TitledFinding[] {
  return perNode(nodes.filter(isUp), (node) => {
    const failed = failingToReach(node, nodes);
    if (failed.length === 0) return [];
    const isNumeric = /^(\[.*\]|[\d.]+):\d+$/.test(node.address);
    const advice = isNumeric
      ? 'Check'
      : 'If its IP address has just changed, as when a pod is replaced, wait for DNS caches to expire (30 s in CoreDNS). Otherwise, check';
    const text = `${node.name} advertises ${node.address}, which is unreachable from ${names(failed)}. ${advice} --advertise, --listen (IPv4 or IPv6), DNS and firewalls.`;
    return [warning('address-unreachable', 'an advertised address is unreachable', text)];
  });
}

/**
 * The nodes that cannot connect to `node`. Behind NAT, a node may be unable to reach its own address. So `node` itself
 * is listed only if no peer reaches it either.
 */
function failingToReach(node: JudgedNode, nodes: readonly JudgedNode[]): readonly JudgedNode[] {
  const failed = nodes.filter(({ info }) => info?.unreachableAddresses?.includes(node.address));
  const isReached = nodes.some(({ info }) => info?.reachableAddresses?.includes(node.address));
  return isReached ? failed.filter((other) => other !== node) : failed;
}

export function isIsolated({ nodes }: JudgedCluster): boolean {
  return nodes.length > 1 && nodes.filter(isUp).length < 2;
}

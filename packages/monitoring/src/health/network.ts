import { type Check, warning } from './check.ts';
import { isUp, type JudgedCluster, type JudgedNode } from './cluster.ts';
import { milliseconds, names } from './wording.ts';

export const network: Check = {
  name: 'network',
  covers: (_, cluster) => !isIsolated(cluster),
  summary({ nodes }) {
    const roundTripsMs = nodes.flatMap(({ roundTripMs }) => roundTripMs ?? []);
    if (roundTripsMs.length === 0) return 'no round trip to a peer measured';
    return `round trip up to ${milliseconds(Math.max(...roundTripsMs))}`;
  },
  findings: ({ nodes }) =>
    nodes.filter(isUp).flatMap((node) => {
      const failed = failingToReach(node, nodes);
      if (failed.length === 0) return [];
      const text = `${node.name} advertises ${node.address}, which is unreachable from ${names(failed)}. Check --advertise, --listen (IPv4 or IPv6), DNS and firewalls.`;
      return [warning('address-unreachable', 'an advertised address is unreachable', text)];
    }),
};

/** A node's probe of itself counts only if no peer has succeeded: behind NAT, it may be unable to reach its own address. */
function failingToReach(node: JudgedNode, nodes: readonly JudgedNode[]): readonly JudgedNode[] {
  const failed = nodes.filter(({ facts }) => facts?.unreachableAddresses?.includes(node.address));
  const isReached = nodes.some(({ facts }) => facts?.reachableAddresses?.includes(node.address));
  return isReached ? failed.filter((other) => other !== node) : failed;
}

export function isIsolated({ nodes }: JudgedCluster): boolean {
  return nodes.length > 1 && nodes.filter(isUp).length < 2;
}

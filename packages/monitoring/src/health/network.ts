import { type Check, warning } from './check.ts';
import { isUp, type JudgedCluster, type JudgedNode } from './cluster.ts';
import { duration, milliseconds, names } from './wording.ts';

/** Expiry uses the cluster's own clock and is unaffected. Log timestamps and certificate checks are not. */
const CLOCK_OFF_MS = 1_000;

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

export const clocks: Check = {
  name: 'clocks',
  covers: ({ clockOffsetMs }, cluster) => clockOffsetMs !== null && !isIsolated(cluster),
  summary({ nodes }) {
    const offsetsMs = sortedOffsets(nodes);
    return `skew ${milliseconds(Math.max(...offsetsMs) - Math.min(...offsetsMs))}`;
  },
  findings({ nodes }) {
    // Compared with the median, so that a node with a wrong clock does not blame all the others.
    const offsetsMs = sortedOffsets(nodes);
    const medianMs = offsetsMs[(offsetsMs.length - 1) >> 1] ?? 0;
    return nodes.flatMap(({ name, clockOffsetMs }) => {
      const offMs = clockOffsetMs === null ? 0 : clockOffsetMs - medianMs;
      if (Math.abs(offMs) < CLOCK_OFF_MS) return [];
      const text = `The clock on ${name} is ${duration(Math.abs(offMs))} ${offMs > 0 ? 'ahead' : 'behind'}. Enable NTP.`;
      return [warning('clock-off', 'a clock is out of sync', text, 'timedatectl set-ntp true')];
    });
  },
};

function isIsolated({ nodes }: JudgedCluster): boolean {
  return nodes.length > 1 && nodes.filter(isUp).length < 2;
}

function sortedOffsets(nodes: readonly JudgedNode[]): readonly number[] {
  return nodes.flatMap(({ clockOffsetMs }) => clockOffsetMs ?? []).sort((a, b) => a - b);
}

import { type Check, type Found, warning } from './check.ts';
import type { JudgedCluster, JudgedNode } from './cluster.ts';
import { isIsolated } from './network.ts';
import { duration, milliseconds } from './wording.ts';

/** One such clock does not affect expiry, but it affects log timestamps and certificate checks. */
const CLOCK_OFF_MS = 1_000;
/** The comparison with a client's clock includes the latency of a reply. */
const CLIENT_CLOCK_OFF_MS = 3_000;
const enableNtp = 'timedatectl set-ntp true';

export const clocks: Check = {
  name: 'clocks',
  covers: (node, cluster) => errorMsOf(node, cluster) !== undefined && !isIsolated(cluster),
  summary(cluster) {
    const errorsMs = cluster.nodes.flatMap((node) => errorMsOf(node, cluster) ?? []);
    return `skew ${milliseconds(Math.max(0, ...errorsMs) - Math.min(0, ...errorsMs))}`;
  },
  findings(cluster) {
    const measured = cluster.nodes.flatMap((node) => {
      const errorMs = errorMsOf(node, cluster);
      return errorMs === undefined ? [] : [{ name: node.name, errorMs }];
    });
    const commonMs = median(measured.map(({ errorMs }) => errorMs));
    const agreeing = measured.filter(({ errorMs }) => !isOff(errorMs - commonMs));
    const isClusterOff = isOff(commonMs) && agreeing.length > cluster.nodes.length / 2;
    const nodesOff = measured.flatMap(({ name, errorMs }) => {
      const offMs = isClusterOff ? errorMs - commonMs : errorMs;
      const text = `The clock on ${name} is ${distance(offMs)}. Enable NTP.`;
      return isOff(offMs) ? [warning('clock-off', 'a clock is out of sync', text, enableNtp)] : [];
    });
    return isClusterOff ? [clusterTimeOff(-commonMs), ...nodesOff] : nodesOff;
  },
};

/** For a client, which can notice what the members cannot: that all their clocks are wrong. */
export function clientClockFinding(clientAheadMs: number): Found | undefined {
  if (Math.abs(clientAheadMs) < CLIENT_CLOCK_OFF_MS) return undefined;
  const text =
    `The cluster's time is ${distance(-clientAheadMs)}, compared with this machine. Applications that set absolute ` +
    'expiry times, as with PEXPIREAT, need the same time as the cluster. Enable NTP on the members and here.';
  return warning('client-clock-differs', "the cluster's time differs from this machine's", text, enableNtp);
}

function clusterTimeOff(aheadMs: number): Found {
  const text =
    `The cluster's time is ${distance(aheadMs)}, compared with the members' clocks, so PEXPIREAT and the like are wrong by ` +
    'that much. It follows them within a minute. If it does not, finish the upgrade to state machine version 5.';
  return warning('cluster-time-off', "the cluster's time is out of sync", text);
}

/** A node's clock minus the cluster's time. Older nodes do not report it, and are compared with the median clock. */
function errorMsOf({ facts, clockOffsetMs }: JudgedNode, { nodes }: JudgedCluster): number | undefined {
  if (facts?.clockErrorMs !== undefined || clockOffsetMs === null) return facts?.clockErrorMs;
  return clockOffsetMs - median(nodes.flatMap((node) => node.clockOffsetMs ?? []));
}

function median(values: readonly number[]): number {
  return [...values].sort((a, b) => a - b)[(values.length - 1) >> 1] ?? 0;
}

function isOff(errorMs: number): boolean {
  return Math.abs(errorMs) >= CLOCK_OFF_MS;
}

function distance(aheadMs: number): string {
  return `${duration(1_000 * Math.round(Math.abs(aheadMs) / 1_000))} ${aheadMs > 0 ? 'ahead' : 'behind'}`;
}

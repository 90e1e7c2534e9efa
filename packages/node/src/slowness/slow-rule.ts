/**
 * A node is slow if a majority of the voters, without it, waits much longer for it than for each other. So only a minority
 * can be slow, and a cluster whose members are all slow is left alone.
 */
import { Threshold } from '@holdfast/base';
import type { SlowCause } from '@holdfast/protocol';
import type { NodeId } from '@holdfast/raft';
import type { PingReport } from './pings.ts';

export const slowWaitMs = new Threshold('node.slowWaitMs', 20, [10, 20]);
const SLOW_FACTOR = 4;
/** Each voter of the majority must see this much of the limit, so that one bad path makes neither end slow. */
const LIMIT_SHARE_MIN = 0.4;
/** A ping waits for several turns of a busy event loop, and a timer for half of one. */
const BUSY_FACTOR = 4;

export interface OwnWaits {
  readonly nodeId: NodeId;
  readonly diskMs: number;
  /** How late this node's timers fire. */
  readonly lagMs: number;
  /**
   * The part of `lagMs` caused by the node's own work. It is excused, since the work would move with leadership and
   * clients.
   */
  readonly busyLagMs: number;
  /** A node that was slow stays slow down to half of the limit, so that the verdict does not flicker. */
  readonly wasSlow: boolean;
}

export interface Slowness {
  readonly cause: SlowCause;
  /** How long the voters in `faster` wait for this node on average. */
  readonly waitMs: number;
  readonly faster: readonly NodeId[];
}

/** Undefined unless this node is slow. */
export function slownessOf(
  self: OwnWaits,
  voters: readonly NodeId[],
  reportOf: (nodeId: NodeId) => Pick<PingReport, 'diskMs' | 'delays'> | undefined,
): Slowness | undefined {
  const quorum = (voters.length >> 1) + 1;
  const others = voters.filter((id) => id !== self.nodeId && reportOf(id) !== undefined);
  const delayMs = (from: NodeId, to: NodeId): number | undefined =>
    from === to ? 0 : reportOf(from)?.delays.find(({ nodeId }) => nodeId === to)?.delayMs;
  const ownDelayMs = (from: NodeId): number =>
    Math.max(0, (delayMs(from, self.nodeId) ?? 0) - BUSY_FACTOR * self.busyLagMs);
  /** How long `from` waits for this node, as a multiple of the limit. */
  const excessOf = (from: NodeId): number => {
    const waitMs = (to: NodeId): number => (delayMs(from, to) ?? Number.MAX_VALUE) + (reportOf(to)?.diskMs ?? 0);
    const quorumMs = others.map(waitMs).sort((a, b) => a - b)[quorum - 1] ?? Number.MAX_VALUE;
    return (
      (self.diskMs + ownDelayMs(from)) / Math.max(slowWaitMs.value, SLOW_FACTOR * Math.max(quorumMs, waitMs(from)))
    );
  };
  // TCP repairs a loss much sooner on a busy connection than on a quiet one, so the limit applies to the mean.
  const faster = others.filter((from) => excessOf(from) >= LIMIT_SHARE_MIN);
  const meanOf = (measure: (from: NodeId) => number): number =>
    faster.reduce((sum, from) => sum + measure(from), 0) / faster.length;
  if (faster.length < quorum || meanOf(excessOf) < (self.wasSlow ? 0.5 : 1)) return undefined;
  const pingMs = meanOf(ownDelayMs);
  return { cause: causeOf(self, pingMs), waitMs: Math.round(self.diskMs + pingMs), faster };
}

/** A process that waits for a core is also late for pings and for the results of fsyncs, so the CPU comes first. */
function causeOf({ diskMs, lagMs, busyLagMs }: OwnWaits, pingMs: number): SlowCause {
  if (3 * Math.min(lagMs - busyLagMs, pingMs) >= Math.max(diskMs, pingMs)) return 'cpu';
  return diskMs >= pingMs ? 'disk' : 'network';
}

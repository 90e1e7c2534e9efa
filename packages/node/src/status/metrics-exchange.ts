import type { NodeId } from '@holdfast/raft';
import type { Clock } from '@holdfast/replica';
import type { Gossip } from '@holdfast/transport';
import type { MemberDirectory } from '../membership/member-directory.ts';
import { decodeMetrics, encodeMetrics, type MetricsMessage, type NodeMetrics } from './node-metrics.ts';

/** A report is stale after this long, which is three publishing intervals. */
const STALE_AFTER_MS = 6_000;

export interface MetricsExchangePorts {
  readonly clock: Clock;
  /** Undefined if the transport has no gossip. No metrics are then exchanged. */
  readonly gossip: Gossip | undefined;
  readonly clusterId: string;
  readonly bootCounter: number;
  readonly directory: MemberDirectory;
  readonly commitIndex: () => number;
  readonly own: () => NodeMetrics;
}

export interface MetricsReport {
  readonly metrics: NodeMetrics;
  /** How many entries the sender was behind this node's commit index when the report arrived. */
  readonly behind: number | null;
  /** When it was received, by the monotonic clock. */
  readonly atMs: number;
}

/**
 * Gossips this node's metrics, and keeps each peer's newest report as soft state. Only reports signed with a member's
 * key are accepted.
 */
export class MetricsExchange {
  readonly #ports: MetricsExchangePorts;
  readonly #topic: string;
  readonly #reports = new Map<NodeId, MetricsReport & { readonly message: MetricsMessage }>();
  #sequence = 0;

  constructor(ports: MetricsExchangePorts) {
    this.#ports = ports;
    this.#topic = `/holdfast/${ports.clusterId}/figures`;
  }

  start(): void {
    this.#ports.gossip?.subscribe(this.#topic, (message, from) => this.#receive(message, from));
  }

  /** The last report of a node, however old. Use it only for values that stay valid, such as settings. */
  lastOf(nodeId: NodeId): NodeMetrics | undefined {
    return this.#reports.get(nodeId)?.metrics;
  }

  /** Undefined unless the node has reported recently. */
  of(nodeId: NodeId): MetricsReport | undefined {
    const report = this.#reports.get(nodeId);
    return report !== undefined && this.#ports.clock.monotonicMs() - report.atMs <= STALE_AFTER_MS ? report : undefined;
  }

  publish(): void {
    const { gossip, directory, bootCounter, own } = this.#ports;
    for (const nodeId of this.#reports.keys()) if (directory.get(nodeId) === undefined) this.#reports.delete(nodeId);
    this.#sequence += 1;
    gossip?.publish(this.#topic, encodeMetrics({ bootCounter, sequence: this.#sequence, metrics: own() }));
  }

  #receive(bytes: Uint8Array, from: string): void {
    const { directory, commitIndex, clock } = this.#ports;
    const member = directory.byPeerId(from);
    if (member === undefined) return;
    let message: MetricsMessage;
    try {
      message = decodeMetrics(bytes);
    } catch {
      return; // The message is malformed or has another format. Soft state is safe to drop.
    }
    const last = this.#reports.get(member.nodeId);
    if (last !== undefined && !isNewer(message, last.message)) return;
    const { metrics } = message;
    const behind = metrics.appliedIndex === null ? null : Math.max(0, commitIndex() - metrics.appliedIndex);
    this.#reports.set(member.nodeId, { message, metrics, behind, atMs: clock.monotonicMs() });
  }
}

function isNewer(message: MetricsMessage, last: MetricsMessage): boolean {
  const boots = message.bootCounter - last.bootCounter;
  return boots > 0 || (boots === 0 && message.sequence > last.sequence);
}

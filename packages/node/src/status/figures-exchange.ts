import type { NodeId } from '@holdfast/raft';
import type { Clock } from '@holdfast/replica';
import type { Gossip } from '@holdfast/transport';
import type { MemberDirectory } from '../membership/member-directory.ts';
import { decodeFigures, encodeFigures, type FiguresMessage, type NodeFigures } from './node-figures.ts';

/** Three publishing intervals. */
const STALE_AFTER_MS = 6_000;

export interface FiguresExchangePorts {
  readonly clock: Clock;
  /** Undefined on a host without gossip: then only this node is known. */
  readonly gossip: Gossip | undefined;
  readonly clusterId: string;
  readonly bootCounter: number;
  readonly directory: MemberDirectory;
  readonly commitIndex: () => number;
  readonly own: () => NodeFigures;
}

/** A node's latest metrics report. */
export interface HeardFigures {
  readonly figures: NodeFigures;
  /** How many entries the sender was behind this node's commit index when the report arrived. */
  readonly behind: number | null;
  /** When it was received, by the monotonic clock. */
  readonly atMs: number;
}

/**
 * Gossips this node's metrics, and keeps each peer's newest report as soft state. Only reports signed with a member's
 * key are accepted.
 */
export class FiguresExchange {
  readonly #ports: FiguresExchangePorts;
  readonly #topic: string;
  readonly #heard = new Map<NodeId, HeardFigures & { readonly message: FiguresMessage }>();
  #sequence = 0;

  constructor(ports: FiguresExchangePorts) {
    this.#ports = ports;
    this.#topic = `/holdfast/${ports.clusterId}/figures`;
  }

  start(): void {
    this.#ports.gossip?.subscribe(this.#topic, (message, from) => this.#receive(message, from));
  }

  /** The last report of a node, however old: only for values that do not change by themselves. */
  lastOf(nodeId: NodeId): NodeFigures | undefined {
    return this.#heard.get(nodeId)?.figures;
  }

  /** Undefined unless the node has reported recently. */
  of(nodeId: NodeId): HeardFigures | undefined {
    const heard = this.#heard.get(nodeId);
    return heard !== undefined && this.#ports.clock.monotonicMs() - heard.atMs <= STALE_AFTER_MS ? heard : undefined;
  }

  publish(): void {
    const { gossip, directory, bootCounter, own } = this.#ports;
    for (const nodeId of this.#heard.keys()) if (directory.get(nodeId) === undefined) this.#heard.delete(nodeId);
    this.#sequence += 1;
    gossip?.publish(this.#topic, encodeFigures({ bootCounter, sequence: this.#sequence, figures: own() }));
  }

  #receive(bytes: Uint8Array, from: string): void {
    const { directory, commitIndex, clock } = this.#ports;
    const member = directory.byPeerId(from);
    if (member === undefined) return;
    let message: FiguresMessage;
    try {
      message = decodeFigures(bytes);
    } catch {
      return; // The message is malformed or has another format. Soft state is safe to drop.
    }
    const last = this.#heard.get(member.nodeId);
    if (last !== undefined && !isNewer(message, last.message)) return;
    const { figures } = message;
    const behind = figures.appliedIndex === null ? null : Math.max(0, commitIndex() - figures.appliedIndex);
    this.#heard.set(member.nodeId, { message, figures, behind, atMs: clock.monotonicMs() });
  }
}

function isNewer(message: FiguresMessage, last: FiguresMessage): boolean {
  const boots = message.bootCounter - last.bootCounter;
  return boots > 0 || (boots === 0 && message.sequence > last.sequence);
}

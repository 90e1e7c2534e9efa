/** Nodes that consist only of their Raft connections, on an in-memory network. */
import type { Message } from '@holdfast/raft';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { type Member, MemberDirectory } from '../src/membership/member-directory.ts';
import { PeerConnections, type PeerConnectionsOptions } from '../src/raft-transport/peer-connections.ts';
import { silentLog } from './silent-log.ts';
import { TestNetwork } from './test-network.ts';

export function member(nodeId: number): Member {
  return { nodeId, peerId: `peer-${nodeId}`, address: `127.0.0.1:${7400 + nodeId}`, name: `n${nodeId}` };
}

export class World {
  readonly clock = new ManualClock();
  readonly network = new TestNetwork(this.clock);
  readonly nodes = new Map<number, TestNode>();

  start(
    nodeId: number,
    members: readonly number[],
    options: Partial<PeerConnectionsOptions> & { bootCounter?: number } = {},
  ) {
    const node = new TestNode(this, nodeId, members, options);
    this.nodes.set(nodeId, node);
    return node;
  }

  close(): void {
    for (const node of this.nodes.values()) node.connections.close();
  }
}

export class TestNode {
  readonly directory = new MemberDirectory();
  readonly connections: PeerConnections;
  readonly received: { from: number; messages: readonly Message[]; logTimeMs: number }[] = [];
  readonly events: string[] = [];

  constructor(
    world: World,
    nodeId: number,
    members: readonly number[],
    { bootCounter = 1, ...options }: Partial<PeerConnectionsOptions> & { bootCounter?: number },
  ) {
    const { peerId, address } = member(nodeId);
    this.directory.replace(members.map(member), [], 1);
    this.connections = new PeerConnections({
      host: world.network.host(peerId, address),
      clock: world.clock,
      random: () => 0.5,
      self: { clusterId: 'cluster', nodeId, bootCounter, incarnation: bootCounter, term: 1, lastIndex: 1, epoch: 0 },
      directory: this.directory,
      frameInfo: () => ({ logTimeMs: 1_000 + nodeId, wallMs: world.clock.wallMs() }),
      log: silentLog,
      ...options,
    });
    this.connections.onMessages = (from, messages, { logTimeMs }) => {
      if (messages.length > 0) this.received.push({ from, messages, logTimeMs });
    };
    this.connections.onPeerUp = (id) => this.events.push(`up ${id}`);
    this.connections.onPeerDown = (id) => this.events.push(`down ${id}`);
    this.connections.onUnreachable = (id) => this.events.push(`unreachable ${id}`);
    this.connections.onRefused = (id, refusal) => this.events.push(`refused by ${id}: ${refusal}`);
    this.connections.start();
  }
}

import type { MemberGauges, Meters, PeerGauges } from '@holdfast/monitoring';
import type { BackupStatus, MemberInfo } from '@holdfast/protocol';
import { NONE, type NodeId } from '@holdfast/raft';
import type { Clock, Replica, Timer } from '@holdfast/replica';
import type { ClientHandler } from '../clients/client-handler.ts';
import type { ClusterView } from './cluster-view.ts';
import { tokenLifetimes } from './token-lifetimes.ts';

const TURN_EVERY_SECONDS = 10;

export interface MemberMeterPorts {
  readonly self: { readonly nodeId: NodeId; readonly name: string; readonly clusterId: string };
  readonly clock: Clock;
  readonly meters: Meters;
  readonly replica: Pick<Replica, 'gauges' | 'clusterClock' | 'raft' | 'machine' | 'storeRefusal'>;
  readonly view: ClusterView;
  /** The round trip to a peer; infinite if unknown. */
  readonly roundTripMs: (nodeId: NodeId) => number;
  readonly isPeerConnected: (nodeId: NodeId) => boolean;
  readonly clients: Pick<ClientHandler, 'connections' | 'proxies' | 'openRequests' | 'waitingReplyBytes'>;
  readonly backupStatus: () => BackupStatus | null;
  readonly backupEveryMs: number | undefined;
  readonly isServing: () => boolean;
}

/** Periodically measures the event loop delay and the round trip to a quorum, and provides this node's gauges. */
export class MemberMeter {
  readonly #ports: MemberMeterPorts;
  #probeTimer: Timer | undefined;
  #timer: Timer | undefined;

  constructor(ports: MemberMeterPorts) {
    this.#ports = ports;
    const { meters } = ports;
    meters.info.provide('clock', () => ({ clockErrorMs: this.#clockErrorMs() }));
    meters.info.provide('tombstones', () => {
      const { count, memoryBytes } = ports.replica.machine.tombstoneUsage;
      return { tombstones: count, tombstoneMemoryBytes: memoryBytes };
    });
    meters.info.provide('proxies', () => ({ proxies: ports.clients.proxies }));
  }

  start(): void {
    this.#probeEventLoop();
    this.#turnLater();
  }

  close(): void {
    this.#probeTimer?.cancel();
    this.#ports.meters.eventLoop.cancelProbe();
    this.#timer?.cancel();
  }

  gauges(): MemberGauges {
    const { self, replica, view, clients, backupStatus, backupEveryMs, isServing, isPeerConnected } = this.#ports;
    const { connections, openRequests, waitingReplyBytes } = clients;
    const { items } = view.members();
    const voters = items.filter(({ role }) => role === 'voter');
    const isUp = (id: NodeId) => id === self.nodeId || isPeerConnected(id);
    return {
      ...replica.gauges(),
      name: self.name,
      clusterId: self.clusterId,
      isServing: isServing(),
      members: items.length,
      voters: voters.length,
      votersUp: voters.filter(({ nodeId }) => isUp(nodeId)).length,
      clients: connections + this.#ports.meters.redis.connections,
      openRequests,
      waitingReplyBytes,
      backup: backupStatus(),
      backupEveryMs,
      refusesStores: replica.storeRefusal !== undefined,
      clockErrorMs: this.#clockErrorMs(),
      tokens: tokenLifetimes(replica, this.#ports.clock),
      quotas: replica.machine.quotas.list(),
      policies: replica.machine.policies.observe(replica.clusterClock.nowMs()),
      peers: [...this.#newestOfNames.values()].map((member) => this.#peer(member)),
    };
  }

  /**
   * How far this node's wall clock is ahead of the wall time that the cluster agrees on. Undefined while the node is
   * not serving or has no leader, because it may then have missed a jump of that time.
   */
  #clockErrorMs(): number | undefined {
    const { clock, replica, isServing } = this.#ports;
    if (!isServing() || replica.raft.lead === NONE) return undefined;
    return clock.wallMs() - replica.clusterClock.nowMs() - replica.clusterClock.wallOffsetMs;
  }

  get #others(): readonly MemberInfo[] {
    const { self, view } = this.#ports;
    return view.members().items.filter(({ nodeId }) => nodeId !== self.nodeId);
  }

  /**
   * The other members by name, which is how metrics identify peers. A member and its replacement can share a name. The
   * one with the higher ID is then listed.
   */
  get #newestOfNames(): ReadonlyMap<string, MemberInfo> {
    return new Map([...this.#others].sort((a, b) => a.nodeId - b.nodeId).map((member) => [member.name, member]));
  }

  #peer({ nodeId, name }: MemberInfo): PeerGauges {
    return { name, isUp: this.#ports.isPeerConnected(nodeId), ...this.distance(nodeId) };
  }

  /** The round trip to another member, and its clock's offset from this node's. */
  distance(nodeId: NodeId): Pick<PeerGauges, 'roundTripMs' | 'clockOffsetMs'> {
    const { replica } = this.#ports;
    const roundTripMs = this.#ports.roundTripMs(nodeId);
    return {
      roundTripMs: Number.isFinite(roundTripMs) ? roundTripMs : null,
      clockOffsetMs: replica.clusterClock.peerOffsetMs(nodeId) ?? null,
    };
  }

  /**
   * The round trip needed to reach a quorum. With five voters, it is the round trip to the second nearest other voter.
   * 0 for a single voter, or if too few are measured.
   */
  #majorityRoundTripMs(): number {
    const others = this.#others.filter(({ role }) => role === 'voter');
    const needed = Math.ceil(others.length / 2);
    const roundTripsMs = others.map(({ nodeId }) => this.#ports.roundTripMs(nodeId));
    const slowestMs = roundTripsMs.sort((a, b) => a - b)[needed - 1] ?? 0;
    return Number.isFinite(slowestMs) ? slowestMs : 0;
  }

  /** Measures how late a timer fires. Any request to this node suffers the same delay. */
  #probeEventLoop(): void {
    const { clock, meters } = this.#ports;
    meters.eventLoop.expectProbe(clock.monotonicMs());
    this.#probeTimer = clock.after(meters.eventLoop.probeEveryMs, () => {
      meters.eventLoop.probed(clock.monotonicMs());
      this.#probeEventLoop();
    });
  }

  #turnLater(second = 1): void {
    const { clock, meters } = this.#ports;
    this.#timer = clock.after(1_000, () => {
      meters.writeParts.roundTripMs = this.#majorityRoundTripMs();
      if (second % TURN_EVERY_SECONDS === 0) meters.turn();
      this.#turnLater(second + 1);
    });
  }
}

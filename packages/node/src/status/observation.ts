import type { MemberGauges } from '@holdfast/monitoring';
import type { Failure, Overview } from '@holdfast/protocol';
import type { NodeId } from '@holdfast/raft';
import type { Replica } from '@holdfast/replica';
import type { ClientHandler } from '../clients/client-handler.ts';
import type { MemberContext } from '../member/context.ts';
import type { MemberDirectory } from '../membership/member-directory.ts';
import { Readiness, readThrough } from '../requests/readiness.ts';
import type { PeerQueries } from '../rpc/peer-query.ts';
import type { ClusterEvents } from './cluster-events.ts';
import { ClusterOverview } from './cluster-overview.ts';
import { type ClusterView, isVoter } from './cluster-view.ts';
import { MemberMeter } from './member-meter.ts';

export interface ObservationPorts extends MemberContext {
  readonly directory: MemberDirectory;
  readonly view: ClusterView;
  readonly clusterEvents: ClusterEvents;
  readonly queries: PeerQueries;
  readonly clients: ClientHandler;
  readonly isPeerConnected: (nodeId: NodeId) => boolean;
  readonly roundTripMs: (nodeId: NodeId) => number;
  readonly hasQuorum: () => boolean;
}

const catchingUp: Failure = { code: 'NOT_READY', problem: 'this node is catching up after a pause' };

/** Provides readiness, gauges and the cluster overview for operators, load balancers and monitoring. */
export class Observation {
  readonly readiness: Readiness;
  readonly #overview: ClusterOverview;
  readonly #meter: MemberMeter;
  readonly #replica: Replica;

  constructor(ports: ObservationPorts) {
    const { parts, replica, notReady } = ports;
    const { identity, environment, host, process, backupStatus } = parts;
    const { raft, commands } = replica;
    const isReady = () => notReady() === undefined;
    this.#replica = replica;
    this.#meter = new MemberMeter({
      ...ports,
      ...environment,
      self: identity,
      backupStatus,
      backupEveryMs: process.backupEveryMs,
      isServing: isReady,
    });
    this.readiness = new Readiness({
      clock: environment.clock,
      notReady: () => notReady() ?? replica.notReady ?? (parts.requests.pauses.isRefusing ? catchingUp : undefined),
      storeRefusal: () => replica.storeRefusal,
      commit: (timeoutMs) => commands.passTime(timeoutMs),
      read: (timeoutMs) => readThrough(replica, timeoutMs),
      hasQuorum: ports.hasQuorum,
      isVoter: () => isVoter(replica.machine.conf, identity.nodeId),
      verdict: () => this.#overview.verdict,
      hasOthers: () => this.#overview.hasOthers,
    });
    this.#overview = new ClusterOverview({
      ...ports,
      ...environment,
      self: identity,
      host,
      gossip: host.gossip,
      raft,
      process,
      drainedUntilMs: () => this.readiness.drainedUntilMs,
      distance: (nodeId) => this.#meter.distance(nodeId),
    });
  }

  start(): void {
    this.#overview.start();
    this.#meter.start();
  }

  close(): void {
    this.#overview.close();
    this.#meter.close();
  }

  leaderChanged(): void {
    this.#overview.leaderChanged();
  }

  overview(): Overview {
    return this.#overview.build();
  }

  gauges(): MemberGauges {
    return this.#meter.gauges();
  }

  get census(): Replica['machine']['census'] {
    return this.#replica.machine.census;
  }

  /** Takes this node out of load balancing before a shutdown. The drain expires after `forMs`; 0 ends it now. */
  drain(forMs: number): void {
    this.readiness.drain(forMs);
    this.#overview.changed();
  }
}

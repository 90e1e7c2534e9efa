import type { Logger } from '@holdfast/base';
import { type Health, type JudgedNode, judge, LoadSampler, mergeTraffic } from '@holdfast/monitoring';
import { describe, type NodeOverview, type Overview, slowCauses, type Verdict } from '@holdfast/protocol';
import type { NodeId } from '@holdfast/raft';
import type { Replica, Timer } from '@holdfast/replica';
import type { Gossip } from '@holdfast/transport';
import type { MemberIdentity } from '../member/identity.ts';
import type { MemberDirectory } from '../membership/member-directory.ts';
import { qualifiedClusterId } from '../recovery/epoch.ts';
import { AddressProbes, type AddressProbesPorts } from './address-probes.ts';
import type { ClusterEvents } from './cluster-events.ts';
import { ClusterHistory, type MeasuredNode } from './cluster-history.ts';
import { type ClusterView, nodeStatus } from './cluster-view.ts';
import { ClusterWatch } from './cluster-watch.ts';
import { MetricsExchange, type MetricsReport } from './metrics-exchange.ts';
import type { NodeMetrics } from './node-metrics.ts';
import { OwnMetrics, type OwnMetricsPorts, rounded } from './own-metrics.ts';
import { PeerInfo, type PeerInfoPorts } from './peer-info.ts';
import { PolicyLog } from './policy-log.ts';
import { tokenLifetimes } from './token-lifetimes.ts';

const POLL_EVERY_MS = 1_000;
/** Rates are computed and metrics published on every second poll. */
const POLLS_PER_PUBLISH = 2;

export interface ClusterOverviewPorts extends OwnMetricsPorts, PeerInfoPorts, AddressProbesPorts {
  readonly self: MemberIdentity;
  readonly replica: Pick<Replica, 'machine' | 'diskFreeBytes' | 'storeRefusal' | 'clusterClock'>;
  readonly log: Logger;
  readonly gossip: Gossip | undefined;
  readonly directory: MemberDirectory;
  readonly raft: { readonly lead: NodeId; readonly term: number; readonly commitIndex: number };
  readonly view: ClusterView;
  readonly clusterEvents: ClusterEvents;
  readonly isServing: () => boolean;
  /** The round trip to another node, and its clock's offset from this node's. */
  readonly distance: (nodeId: NodeId) => Pick<NodeOverview, 'roundTripMs' | 'clockOffsetMs'>;
}

const here = { roundTripMs: null, clockOffsetMs: 0 };

/** Builds the cluster overview from this node's own view, its peers' reports and the recorded history. */
export class ClusterOverview {
  readonly #ports: ClusterOverviewPorts;
  readonly #metrics: OwnMetrics;
  readonly #exchange: MetricsExchange;
  readonly #watch: ClusterWatch;
  readonly #history: ClusterHistory;
  readonly #peerInfo: PeerInfo;
  readonly #addresses: AddressProbes;
  readonly #load: LoadSampler;
  readonly #policyLog: PolicyLog;
  #polls = 0;
  #timer: Timer | undefined;

  constructor(ports: ClusterOverviewPorts) {
    this.#ports = ports;
    const { self, raft, view } = ports;
    this.#metrics = new OwnMetrics(ports);
    this.#exchange = new MetricsExchange({
      ...ports,
      clusterId: qualifiedClusterId(self),
      bootCounter: self.bootCounter,
      commitIndex: () => raft.commitIndex,
      own: () => this.#metrics.current,
    });
    this.#peerInfo = new PeerInfo(ports);
    this.#addresses = new AddressProbes(ports);
    this.#load = new LoadSampler(ports.meters, ports.clock, ports.log);
    ports.meters.info.provide('load', () => this.#load.info);
    ports.meters.info.provide('offsite', () => ports.meters.offsite.info);
    this.#policyLog = new PolicyLog(ports);
    this.#history = new ClusterHistory(ports.clock);
    this.#watch = new ClusterWatch({ ...ports, nodes: () => view.nodes() });
  }

  start(): void {
    this.#exchange.start();
    this.#poll();
  }

  close(): void {
    this.#timer?.cancel();
  }

  leaderChanged(): void {
    this.#watch.poll();
  }

  /** Publishes this node's metrics now, after a change that peers should see soon. */
  changed(): void {
    this.#exchange.publish();
  }

  /** Whether any other node is up and is not being drained for a shutdown. */
  get hasOthers(): boolean {
    const { self, clock } = this.#ports;
    const nowMs = clock.wallMs();
    return this.#nodes().some(
      (node) =>
        node.isUp && node.member.nodeId !== self.nodeId && (this.#lastReport(node)?.drainedUntilMs ?? 0) <= nowMs,
    );
  }

  isPeerDrained(nodeId: NodeId): boolean {
    return (this.#exchange.of(nodeId)?.metrics.drainedUntilMs ?? null) !== null;
  }

  get verdict(): Verdict {
    return this.#health(this.#nodes()).verdict;
  }

  #health(nodes: readonly MeasuredNode[]): Health {
    const { clock, replica } = this.#ports;
    const { storeRefusal } = replica;
    return judge({
      atMs: clock.wallMs(),
      storeRefusal: storeRefusal && describe(storeRefusal),
      tokens: tokenLifetimes(replica, clock),
      quotas: replica.machine.quotas.list(),
      policies: replica.machine.policies.observe(replica.clusterClock.nowMs()),
      offsiteBackup: this.#ports.meters.offsite.current,
      leader: this.#leader(nodes),
      sessionBytes: replica.machine.stats().totalSizeBytes,
      nodes: nodes.map((node) => this.#judged(node)),
    });
  }

  /** Works at any time, even without a quorum. */
  build(): Overview {
    const { clock, self, raft, replica, clusterEvents } = this.#ports;
    const { totalSessions, totalSizeBytes, shardDistribution } = replica.machine.stats();
    const nodes = this.#nodes();
    return {
      atMs: clock.wallMs(),
      clusterId: self.clusterId,
      toldBy: self.name,
      ...this.#health(nodes),
      leader: this.#leader(nodes),
      term: raft.term,
      sessions: totalSessions,
      sessionBytes: totalSizeBytes,
      shards: Object.values(shardDistribution),
      nodes: nodes.map((node) => this.#nodeOverview(node)),
      history: this.#history.history,
      happened: clusterEvents.list,
      offsiteBackup: this.#ports.meters.offsite.current,
      policies: replica.machine.policies.list(replica.clusterClock.nowMs()),
      writeParts: writePartsOf(nodes.find(({ role }) => role === 'leader')?.report),
      ...mergeTraffic(nodes.flatMap(({ info }) => info?.traffic ?? [])),
    };
  }

  /**
   * The leader's name, or null. Raft may still name a leader for up to two election timeouts after this node is cut
   * off. So if no majority of the voters is up, the leader is reported only if it is another node and is itself up.
   */
  #leader(nodes: readonly MeasuredNode[]): string | null {
    const { self, raft } = this.#ports;
    const leader = nodes.find(({ member }) => member.nodeId === raft.lead);
    if (leader === undefined) return null;
    const voters = nodes.filter(({ role }) => role !== 'learner');
    const isCutOff = voters.filter(({ isUp }) => isUp).length <= voters.length / 2;
    return isCutOff && (!leader.isUp || leader.member.nodeId === self.nodeId) ? null : leader.member.name;
  }

  #nodes(): readonly MeasuredNode[] {
    const { self, view, raft, clock, meters } = this.#ports;
    return view.nodes().map((node) => {
      const { nodeId } = node.member;
      if (nodeId !== self.nodeId) {
        return { ...node, report: this.#exchange.of(nodeId), info: node.isUp ? this.#peerInfo.of(nodeId) : null };
      }
      const { current: metrics } = this.#metrics;
      const behind = Math.max(0, raft.commitIndex - (metrics.appliedIndex ?? 0));
      return { ...node, report: { metrics, behind, atMs: clock.monotonicMs() }, info: meters.info.current };
    });
  }

  #lastReport({ member, report }: MeasuredNode): NodeMetrics | undefined {
    return report?.metrics ?? this.#exchange.lastOf(member.nodeId);
  }

  #nodeOverview(node: MeasuredNode): NodeOverview {
    const { self, raft, distance } = this.#ports;
    const { member, role, isUp, descriptor, report, info } = node;
    const { lag, disk } = nodeStatus(node, raft.commitIndex);
    const isSelf = member.nodeId === self.nodeId;
    const { roundTripMs, clockOffsetMs } = isSelf ? here : distance(member.nodeId);
    // Ignore the last report of a node that is down, because it is stale.
    const now = isUp ? report : undefined;
    const metrics = now?.metrics;
    return {
      nodeId: member.nodeId,
      name: member.name,
      address: member.address,
      http: this.#lastReport(node)?.http ?? null,
      role,
      state: isUp ? 'up' : 'down',
      downSinceMs: isUp ? null : this.#watch.downSinceMs(member.nodeId),
      behind: now?.behind ?? lag,
      roundTripMs: isUp ? rounded(roundTripMs) : null,
      fsyncP99Ms: metrics?.fsyncP99Ms ?? null,
      memoryBytes: metrics?.memoryBytes ?? null,
      diskFreeBytes: metrics?.diskFreeBytes ?? null,
      disk,
      clockOffsetMs: isUp ? rounded(clockOffsetMs) : null,
      version: descriptor?.version ?? null,
      startedAtMs: metrics?.startedAtMs ?? null,
      clients: metrics?.clients ?? null,
      readsPerSecond: metrics?.readsPerSecond ?? null,
      writesPerSecond: metrics?.writesPerSecond ?? null,
      readP99Ms: metrics?.readP99Ms ?? null,
      writeP99Ms: metrics?.writeP99Ms ?? null,
      backupAtMs: descriptor?.backup?.timeMs ?? null,
      backupProblem: descriptor?.backup?.problem ?? null,
      backupEveryMs: this.#lastReport(node)?.backupEveryMs ?? null,
      redis: info?.redisAddress ?? null,
      redisClients: metrics?.redisClients ?? null,
      redisCommandsPerSecond: metrics?.redisCommandsPerSecond ?? null,
      proxies: info?.proxies?.length ?? null,
      slow: slowCauses.find((cause) => cause === info?.slowCause) ?? null,
      leaseReadShare: info?.leaseReads === true ? rounded(info.leaseReadShare ?? null) : null,
      busyShare: info?.busyShare ?? null,
      eventLoopDelayP99Ms: rounded(info?.eventLoopDelayP99Ms ?? null),
      errorsPerSecond: rounded(info?.traffic?.reduce((sum, client) => sum + client.errorsPerSecond, 0) ?? null),
    };
  }

  #judged(node: MeasuredNode): JudgedNode {
    const { nodeId } = node.member;
    const backup = node.descriptor?.backup ?? null;
    const last = this.#lastReport(node);
    return {
      ...this.#nodeOverview(node),
      ...this.#history.sinceOf(nodeId),
      drainedUntilMs: last?.drainedUntilMs ?? null,
      occupant: this.#addresses.occupantOf(nodeId),
      info: node.info,
      // Clear `runningMs` if the node's gossip is stale. Otherwise a backup that has since finished would appear
      // stalled.
      backup: backup === null || node.isFresh ? backup : { ...backup, runningMs: null },
      backupEveryMs: last?.backupEveryMs ?? null,
    };
  }

  #poll(): void {
    const { clock, replica, self } = this.#ports;
    this.#polls += 1;
    this.#watch.poll();
    this.#load.sample();
    this.#policyLog.poll();
    if (this.#polls % POLLS_PER_PUBLISH === 1) {
      this.#metrics.count();
      this.#exchange.publish();
    }
    const nodes = this.#nodes();
    this.#peerInfo.poll(nodes.filter(({ member, isUp }) => isUp && member.nodeId !== self.nodeId));
    this.#addresses.poll(nodes);
    this.#history.poll(nodes, replica.machine.stats().totalSessions);
    this.#timer = clock.after(POLL_EVERY_MS, () => this.#poll());
  }
}

/** The phases of a write on the leader, longest first. */
function writePartsOf(leader: MetricsReport | undefined): Overview['writeParts'] {
  if (leader === undefined) return [];
  const { waitingMs, networkMs, diskMs, applyingMs } = leader.metrics;
  const parts = [
    { name: 'queueing', medianMs: waitingMs },
    { name: 'network round trip', medianMs: networkMs },
    { name: 'quorum fsync', medianMs: diskMs },
    { name: 'apply and reply', medianMs: applyingMs },
  ];
  return parts
    .flatMap(({ name, medianMs }) => (medianMs === null ? [] : [{ name, medianMs }]))
    .sort((a, b) => b.medianMs - a.medianMs);
}

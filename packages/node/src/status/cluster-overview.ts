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
import { ClusterMemory, type Figured } from './cluster-memory.ts';
import { type ClusterView, nodeStatus } from './cluster-view.ts';
import { ClusterWatch } from './cluster-watch.ts';
import { FiguresExchange, type HeardFigures } from './figures-exchange.ts';
import type { Happenings } from './happenings.ts';
import type { NodeFigures } from './node-figures.ts';
import { OwnFigures, type OwnFiguresPorts, rounded } from './own-figures.ts';
import { PeerFacts, type PeerFactsPorts } from './peer-facts.ts';
import { tokenLifetimes } from './token-lifetimes.ts';

const LOOK_EVERY_MS = 1_000;
/** Rates are computed and metrics published on every second poll. */
const LOOKS_PER_TELLING = 2;

export interface ClusterOverviewPorts extends OwnFiguresPorts, PeerFactsPorts, AddressProbesPorts {
  readonly self: MemberIdentity;
  readonly replica: Pick<Replica, 'machine' | 'diskFreeBytes' | 'storeRefusal' | 'clusterClock'>;
  readonly log: Logger;
  readonly gossip: Gossip | undefined;
  readonly directory: MemberDirectory;
  readonly raft: { readonly lead: NodeId; readonly term: number; readonly commitIndex: number };
  readonly view: ClusterView;
  readonly happenings: Happenings;
  readonly isServing: () => boolean;
  /** The round trip to another node, and its clock's offset from this node's. */
  readonly distance: (nodeId: NodeId) => Pick<NodeOverview, 'roundTripMs' | 'clockOffsetMs'>;
}

const here = { roundTripMs: null, clockOffsetMs: 0 };

/** Builds the cluster overview from this node's own view, its peers' reports and the recorded history. */
export class ClusterOverview {
  readonly #ports: ClusterOverviewPorts;
  readonly #figures: OwnFigures;
  readonly #exchange: FiguresExchange;
  readonly #watch: ClusterWatch;
  readonly #memory: ClusterMemory;
  readonly #peerFacts: PeerFacts;
  readonly #addresses: AddressProbes;
  readonly #load: LoadSampler;
  #looks = 0;
  #timer: Timer | undefined;

  constructor(ports: ClusterOverviewPorts) {
    this.#ports = ports;
    const { self, raft, view } = ports;
    this.#figures = new OwnFigures(ports);
    this.#exchange = new FiguresExchange({
      ...ports,
      clusterId: qualifiedClusterId(self),
      bootCounter: self.bootCounter,
      commitIndex: () => raft.commitIndex,
      own: () => this.#figures.current,
    });
    this.#peerFacts = new PeerFacts(ports);
    this.#addresses = new AddressProbes(ports);
    this.#load = new LoadSampler(ports.meters, ports.clock, ports.log);
    ports.meters.facts.provide('load', () => this.#load.facts);
    ports.meters.facts.provide('offsite', () => ports.meters.offsite.facts);
    this.#memory = new ClusterMemory(ports.clock);
    this.#watch = new ClusterWatch({ ...ports, nodes: () => view.nodes() });
  }

  start(): void {
    this.#exchange.start();
    this.#remember();
  }

  close(): void {
    this.#timer?.cancel();
  }

  leaderChanged(): void {
    this.#watch.look();
  }

  /** Publishes this node's metrics now, after a change that peers should see soon. */
  changed(): void {
    this.#exchange.publish();
  }

  /** Another node is up, and not about to be stopped. */
  get hasOthers(): boolean {
    const { self, clock } = this.#ports;
    const nowMs = clock.wallMs();
    return this.#nodes().some(
      (node) =>
        node.isUp && node.member.nodeId !== self.nodeId && (this.#lastReport(node)?.drainedUntilMs ?? 0) <= nowMs,
    );
  }

  get verdict(): Verdict {
    return this.#health(this.#nodes()).verdict;
  }

  #health(nodes: readonly Figured[]): Health {
    const { clock, replica } = this.#ports;
    const { storeRefusal } = replica;
    return judge({
      atMs: clock.wallMs(),
      storeRefusal: storeRefusal && describe(storeRefusal),
      tokens: tokenLifetimes(replica, clock),
      quotas: replica.machine.quotas.list(),
      offsiteBackup: this.#ports.meters.offsite.current,
      leader: this.#leader(nodes),
      sessionBytes: replica.machine.stats().totalSizeBytes,
      nodes: nodes.map((node) => this.#judged(node)),
    });
  }

  /** Works at any time, even without a quorum. */
  look(): Overview {
    const { clock, self, raft, replica, happenings } = this.#ports;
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
      history: this.#memory.history,
      happened: happenings.list,
      offsiteBackup: this.#ports.meters.offsite.current,
      writeParts: writePartsOf(nodes.find(({ role }) => role === 'leader')?.heard),
      ...mergeTraffic(nodes.flatMap(({ facts }) => facts?.traffic ?? [])),
    };
  }

  /** The leader's name. Null as soon as it is cut off from a quorum, which Raft notices up to a second later. */
  #leader(nodes: readonly Figured[]): string | null {
    const { self, raft } = this.#ports;
    const leader = nodes.find(({ member }) => member.nodeId === raft.lead);
    if (leader === undefined) return null;
    const voters = nodes.filter(({ role }) => role !== 'learner');
    const isCutOff = voters.filter(({ isUp }) => isUp).length <= voters.length / 2;
    return isCutOff && (!leader.isUp || leader.member.nodeId === self.nodeId) ? null : leader.member.name;
  }

  #nodes(): readonly Figured[] {
    const { self, view, raft, clock, meters } = this.#ports;
    return view.nodes().map((node) => {
      const { nodeId } = node.member;
      if (nodeId !== self.nodeId) {
        return { ...node, heard: this.#exchange.of(nodeId), facts: node.isUp ? this.#peerFacts.of(nodeId) : null };
      }
      const { current: figures } = this.#figures;
      const behind = Math.max(0, raft.commitIndex - (figures.appliedIndex ?? 0));
      return { ...node, heard: { figures, behind, atMs: clock.monotonicMs() }, facts: meters.facts.current };
    });
  }

  #lastReport({ member, heard }: Figured): NodeFigures | undefined {
    return heard?.figures ?? this.#exchange.lastOf(member.nodeId);
  }

  #nodeOverview(node: Figured): NodeOverview {
    const { self, raft, distance } = this.#ports;
    const { member, role, isUp, descriptor, heard, facts } = node;
    const { lag, disk } = nodeStatus(node, raft.commitIndex);
    const isSelf = member.nodeId === self.nodeId;
    const { roundTripMs, clockOffsetMs } = isSelf ? here : distance(member.nodeId);
    // The last report of a node that is down is stale.
    const now = isUp ? heard : undefined;
    const figures = now?.figures;
    return {
      name: member.name,
      address: member.address,
      http: this.#lastReport(node)?.http ?? null,
      role,
      state: isUp ? 'up' : 'down',
      downSinceMs: isUp ? null : this.#watch.down.of(member.nodeId),
      behind: now?.behind ?? lag,
      roundTripMs: isUp ? rounded(roundTripMs) : null,
      fsyncP99Ms: figures?.fsyncP99Ms ?? null,
      memoryBytes: figures?.memoryBytes ?? null,
      diskFreeBytes: figures?.diskFreeBytes ?? null,
      disk,
      clockOffsetMs: isUp ? rounded(clockOffsetMs) : null,
      version: descriptor?.version ?? null,
      startedAtMs: figures?.startedAtMs ?? null,
      clients: figures?.clients ?? null,
      readsPerSecond: figures?.readsPerSecond ?? null,
      writesPerSecond: figures?.writesPerSecond ?? null,
      readP99Ms: figures?.readP99Ms ?? null,
      writeP99Ms: figures?.writeP99Ms ?? null,
      backupAtMs: descriptor?.backup?.timeMs ?? null,
      backupProblem: descriptor?.backup?.problem ?? null,
      redis: facts?.redisAddress ?? null,
      redisClients: figures?.redisClients ?? null,
      redisCommandsPerSecond: figures?.redisCommandsPerSecond ?? null,
      proxies: facts?.proxies?.length ?? null,
      slow: slowCauses.find((cause) => cause === facts?.slowCause) ?? null,
      busyShare: facts?.busyShare ?? null,
      eventLoopDelayP99Ms: rounded(facts?.eventLoopDelayP99Ms ?? null),
      errorsPerSecond: rounded(facts?.traffic?.reduce((sum, client) => sum + client.errorsPerSecond, 0) ?? null),
    };
  }

  #judged(node: Figured): JudgedNode {
    const { nodeId } = node.member;
    const backup = node.descriptor?.backup ?? null;
    const last = this.#lastReport(node);
    return {
      ...this.#nodeOverview(node),
      ...this.#memory.sinceOf(nodeId),
      drainedUntilMs: last?.drainedUntilMs ?? null,
      occupant: this.#addresses.occupantOf(nodeId),
      facts: node.facts,
      // Stale gossip is no evidence of a stalled backup.
      backup: backup === null || node.isFresh ? backup : { ...backup, runningMs: null },
      backupEveryMs: last?.backupEveryMs ?? null,
    };
  }

  #remember(): void {
    const { clock, replica, self } = this.#ports;
    this.#looks += 1;
    this.#watch.look();
    this.#load.sample();
    if (this.#looks % LOOKS_PER_TELLING === 1) {
      this.#figures.count();
      this.#exchange.publish();
    }
    const nodes = this.#nodes();
    this.#peerFacts.poll(nodes.filter(({ member, isUp }) => isUp && member.nodeId !== self.nodeId));
    this.#addresses.poll(nodes);
    this.#memory.look(nodes, replica.machine.stats().totalSessions);
    this.#timer = clock.after(LOOK_EVERY_MS, () => this.#remember());
  }
}

/** The phases of a write on the leader, longest first. */
function writePartsOf(leader: HeardFigures | undefined): Overview['writeParts'] {
  if (leader === undefined) return [];
  const { waitingMs, networkMs, diskMs, applyingMs } = leader.figures;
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

import type { Logger } from '@holdfast/base';
import type { ClusterStatus, Failure } from '@holdfast/protocol';
import { redisExecutor } from '@holdfast/redis';
import { bestTransferTarget, electionTimeoutMs, Replica, type Timer } from '@holdfast/replica';
import type { Channel } from '@holdfast/transport';
import { RedisPeers } from './gateways/redis-peers.ts';
import { SentinelGroup } from './gateways/sentinel-group.ts';
import { ClientServices } from './member/client-services.ts';
import { ClusterServices } from './member/cluster-services.ts';
import type { MemberContext } from './member/context.ts';
import { PeerNetwork } from './member/peer-network.ts';
import type { MemberParts } from './member-parts.ts';
import { SlowNode } from './slowness/slow-node.ts';
import { commitFirst } from './start/first-commit.ts';
import type { DataLoss } from './start/replacement.ts';
import { unlessAborted, untilServing } from './start/serving.ts';
import { isVoter } from './status/cluster-view.ts';
import { Observation } from './status/observation.ts';
import { PacketLoss } from './status/packet-loss.ts';

const QUORUM_POLL_MS = 20;

/** One member of a cluster: assembles a replica and the parts in `member/`, and starts and stops them in order. */
export class Member {
  readonly #parts: MemberParts;
  readonly #replica: Replica;
  readonly #network: PeerNetwork;
  readonly #cluster: ClusterServices;
  readonly #clients: ClientServices;
  readonly #packetLoss: PacketLoss;
  readonly #slowNode: SlowNode;
  readonly observation: Observation;
  readonly redisPeers: RedisPeers;
  readonly sentinels: SentinelGroup;
  readonly #stopping = new AbortController();
  #isServing = false;
  #isLeaving = false;

  constructor(parts: MemberParts) {
    this.#parts = parts;
    const { identity, environment, instruments } = parts;
    // Add the node's name to log lines with an `event` field, because operators search all nodes' logs together.
    const log: Logger = (level, message, fields) =>
      environment.report(level, message, fields?.event === undefined ? fields : { ...fields, node: identity.name });
    this.#replica = new Replica({
      ...parts,
      environment: { ...environment, report: log },
      executor: redisExecutor(parts.requests, {
        scripts: parts.redis?.shared.scripts,
        random: environment.random,
        tickMs: parts.settings.tickMs,
        collectionPageBytes: instruments?.collectionPageBytes,
        subscribers: parts.redis?.shared.counts,
        subscriberCount: (publication) => parts.redis?.shared.counts.receivers(publication) ?? 0,
        info: (requester, args) => parts.redis?.info(requester, args) ?? '',
      }),
      peers: {
        send: (messages) => this.#network.connections.send(messages),
        isReachable: (nodeId) => this.#network.isPeerConnected(nodeId),
        isDrained: (nodeId) => this.observation.isDrained(nodeId),
        fetchState: (wanted) => this.#network.fetchState(wanted),
        fetchEntries: (after, indexMax) => this.#network.fetchEntries(after, indexMax),
        onLeader: () => this.#leaderChanged(),
        onStall: (durationMs) => this.#clients.native.announceStall(durationMs),
        onMembers: () => this.#membersChanged(),
      },
    });
    const context: MemberContext = {
      parts,
      replica: this.#replica,
      log,
      isServing: () => this.#isServing,
      notReady: () => this.#notReady(),
      canLead: (nodeId) => this.#slowNode.canLead(nodeId),
    };
    const network = new PeerNetwork(context);
    this.#network = network;
    const { directory, queries } = network;
    this.#packetLoss = new PacketLoss({ ...environment, log, self: identity, directory, queries });
    this.#slowNode = new SlowNode({
      ...environment,
      ...context,
      host: parts.host,
      directory,
      peers: () => network.connectedPeers(),
      electionTimeoutMs: electionTimeoutMs(parts.settings.tickMs),
      isAvoided: parts.slowNodePolicy !== 'report',
      isReady: () => this.observation.readiness.health === 'ready',
      adviseClients: (cause) => this.#clients.native.setSlow(cause !== undefined),
    });
    this.#cluster = new ClusterServices(context, network, (forMs) => {
      this.sentinels.beforeDrain();
      this.observation.drain(forMs);
      this.#clients.native.drain(forMs);
    });
    this.#clients = new ClientServices(context, network, this.#cluster, () => this.observation.overview());
    const earlierPeers = parts.stored.peerMemory.memory.all();
    this.redisPeers = new RedisPeers(
      {
        clock: environment.clock,
        queries,
        isPeerConnected: network.isPeerConnected,
        peers: () => network.peers(),
        bootCounterOf: (nodeId) => network.connections.bootCounterOf(nodeId),
        earlierBootCounterOf: (nodeId) => earlierPeers.find((peer) => peer.nodeId === nodeId)?.bootCounter,
      },
      parts.redis,
      parts.environment.memory?.queueScale,
    );
    this.sentinels = new SentinelGroup({
      clock: environment.clock,
      log,
      selfNodeId: identity.nodeId,
      queries: network.queries,
      voters: () => this.#replica.machine.conf.voters,
      connectedPeers: () => network.connectedPeers(),
      own: parts.redis,
    });
    this.observation = new Observation({
      ...context,
      directory: network.directory,
      queries: network.queries,
      isPeerConnected: network.isPeerConnected,
      view: this.#cluster.view,
      clusterEvents: this.#cluster.clusterEvents,
      clients: this.#clients.native,
      roundTripMs: this.#slowNode.roundTripMs,
      links: this.#slowNode.links,
      isChangingMembers: () => this.#cluster.administration.isChangingMembers,
      hasQuorum: () => this.#cluster.majority.hasQuorum,
    });
    const views = {
      observation: this.observation,
      status: () => this.status(),
      isPeerConnected: network.isPeerConnected,
    };
    instruments?.onMember?.({ ...parts, ...context, ...views });
  }

  /** Resolves with the cause of a fatal failure, and never otherwise. */
  get failed(): Promise<Error> {
    return this.#replica.failed;
  }

  /** Set once peers refuse this node because its disk has lost data. The node must then stop using its data. */
  get dataLoss(): DataLoss | undefined {
    const problem = this.#replica.trust.lostData;
    return problem === undefined ? undefined : { cause: 'rolled-back', problem };
  }

  /**
   * Starts the member, and resolves when a client's write can be committed through this node.
   * @throws {RequestError} NOT_READY if `signal` aborts or the node is stopped before then; VALIDATION if it was
   *   renamed to another member's name
   */
  async start(signal: AbortSignal | undefined): Promise<void> {
    const { knownMembers, knownAtIndex } = this.#parts;
    for (const member of knownMembers) this.#network.directory.addProvisional(member, knownAtIndex);
    this.#network.directory.subscribe(() => this.#noteMembers());
    this.#membersChanged();
    this.#network.connections.onPeerUp = (nodeId) => this.redisPeers.onPeerUp(nodeId);
    this.redisPeers.start();
    this.#network.start((nodeId) => {
      this.#cluster.descriptors.peerDown(nodeId);
      this.redisPeers.onPeerDown(nodeId);
    });
    this.#cluster.start();
    this.observation.start();
    this.#clients.start();
    this.#replica.start();
    this.sentinels.start();
    this.#slowNode.start();
    const { identity, environment } = this.#parts;
    const { clock } = environment;
    const ports = {
      clock,
      commit: (timeoutMs: number) => commitFirst(this.#replica, identity, timeoutMs),
      isVoter: () => isVoter(this.#replica.machine.conf, identity.nodeId),
      onLong: () => this.#cluster.majority.reportSlowStart(),
    };
    const aborted = AbortSignal.any([this.#stopping.signal, ...(signal === undefined ? [] : [signal])]);
    await untilServing(ports, aborted);
    await this.#replica.settleVersion();
    // Accept joins first, because the upgrade may be waiting for a member that has lost its data and must rejoin.
    this.#cluster.serve();
    await unlessAborted(this.#replica.untilServedVersion(), aborted);
    this.#isServing = true;
    this.#packetLoss.start();
  }

  /** The cluster as this node sees it. */
  status(): ClusterStatus {
    return this.#cluster.view.status();
  }

  get isCutOff(): boolean {
    return this.#cluster.majority.isCutOff;
  }

  /** The current time on the cluster-wide clock that timestamps Raft log entries. */
  get timeMs(): number {
    return this.#replica.clusterClock.nowMs();
  }

  /** The cluster's time now, converted from the Raft log's clock to wall clock time. */
  get wallTimeMs(): number {
    return this.timeMs + this.#replica.clusterClock.wallOffsetMs;
  }

  /** Serves an in-process client. */
  acceptClient(channel: Channel): void {
    this.#clients.native.accept(channel);
  }

  /** Transfers leadership, then shuts down. `abandon`: the replica has failed, and nothing more may be written. */
  async stop({ abandon }: { abandon: boolean }): Promise<void> {
    this.#stopping.abort();
    this.#packetLoss.close();
    this.#cluster.joins.close();
    if (!abandon && this.#isServing) await this.#handOver();
    this.#slowNode.close();
    this.#clients.close();
    this.#cluster.close();
    this.sentinels.close();
    this.observation.close();
    this.redisPeers.stop();
    if (!abandon) await this.redisPeers.close();
    await this.#network.close();
    await this.#replica.stop({ abandon });
  }

  /** A stopping leader transfers leadership first, so that writes hardly pause. Gives up without a quorum. */
  async #handOver(): Promise<void> {
    const over = new AbortController();
    const target = bestTransferTarget(
      this.#replica.raft.status(),
      this.#network.isPeerConnected,
      this.#slowNode.canLead,
    );
    let poll: Timer | undefined;
    const quorumLost = new Promise<void>((resolve) => {
      const check = (): void => {
        if (this.#cluster.majority.hasQuorum) poll = this.#parts.environment.clock.after(QUORUM_POLL_MS, check);
        else resolve();
      };
      check();
    });
    await Promise.race([this.#replica.drain(target, over.signal), quorumLost]);
    over.abort();
    poll?.cancel();
  }

  #leaderChanged(): void {
    this.#cluster.leaderChanged();
    this.#clients.native.leaderChanged();
    this.observation.leaderChanged();
  }

  #membersChanged(): void {
    const { machine } = this.#replica;
    this.#network.directory.replace(machine.members, machine.removedMemberIds, machine.appliedIndex);
    if (this.#replica.isRemoved && !this.#isLeaving) this.#leave();
  }

  /** Runs on every change of the members, including their addresses. */
  #noteMembers(): void {
    this.#clients.native.membersChanged();
    const { machine } = this.#replica;
    if (machine.members.length > 0) this.#parts.onKnownMembers(this.#network.directory.members(), machine.appliedIndex);
  }

  /**
   * Handles this node's removal. The node keeps running until peers confirm that a majority has persisted the removal,
   * because until then they may need its vote.
   */
  #leave(): void {
    this.#isLeaving = true;
    this.#parts.environment.report(
      'warn',
      'this node was removed from the cluster; it will stop once a majority of the remaining voters has the change',
    );
  }

  #notReady(): Failure | undefined {
    if (this.#stopping.signal.aborted) return { code: 'NOT_READY', problem: 'this node is stopping' };
    if (!this.#isServing) return { code: 'NOT_READY', problem: this.#replica.upgradeWait ?? 'this node is starting' };
    if (this.#isLeaving) return { code: 'NOT_READY', problem: 'this node was removed from the cluster' };
    return this.#packetLoss.failure;
  }
}

import type { Logger } from '@holdfast/base';
import type { ClusterStatus, Failure, Query } from '@holdfast/protocol';
import { type ClientCommand, encodeCommandBody, operationCodes, type RequestIdentity } from '@holdfast/protocol';
import type { NodeId } from '@holdfast/raft';
import { bestHeir, Replica, type ReplyTarget } from '@holdfast/replica';
import type { Channel } from '@holdfast/transport';
import { ClientHandler } from './clients/client-handler.ts';
import { Reception } from './clients/reception.ts';
import { TimedReply } from './clients/timed-reply.ts';
import { RedisPeers } from './gateways/redis-peers.ts';
import type { MemberParts } from './member-parts.ts';
import { Administration } from './members/administration.ts';
import { Admission } from './members/admission.ts';
import { ClusterView, isVoter } from './members/cluster-view.ts';
import { ConsistencyCheck } from './members/consistency-check.ts';
import { JoinServer } from './members/join-server.ts';
import { MajorityWatch } from './members/majority-watch.ts';
import { MemberDirectory } from './members/member-directory.ts';
import { MemberFinder } from './members/member-finder.ts';
import { NodeDescriptors } from './members/node-descriptors.ts';
import { Happenings } from './overview/happenings.ts';
import { Observation } from './overview/observation.ts';
import type { PeerRefusal } from './peers/peer-handshake.ts';
import { PeerLinks } from './peers/peer-links.ts';
import { confirmByMembers, PeerQueries } from './peers/peer-query.ts';
import { commitFirst } from './start/first-commit.ts';
import type { DataLoss } from './start/replacement.ts';
import { untilServing } from './start/serving.ts';
import { fetchEntries } from './states/entry-fetch.ts';
import { membersToAsk } from './states/members-to-ask.ts';
import { fetchSnapshot } from './states/snapshot-download.ts';
import { SnapshotServer } from './states/snapshot-server.ts';

/** One member of a cluster: a replica and its ways to peers, joiners and clients. Imports no network of its own. */
export class Member {
  readonly #parts: MemberParts;
  readonly #replica: Replica;
  readonly #directory = new MemberDirectory();
  readonly #links: PeerLinks;
  readonly #peerQueries: PeerQueries;
  readonly #snapshots: SnapshotServer;
  readonly #descriptors: NodeDescriptors;
  readonly #view: ClusterView;
  readonly #finder: MemberFinder;
  readonly #majority: MajorityWatch;
  readonly #joins: JoinServer;
  readonly #clients: ClientHandler;
  readonly observation: Observation;
  readonly redisPeers: RedisPeers;
  readonly #reception: Reception;
  readonly #stopping = new AbortController();
  #isServing = false;
  #isLeaving = false;

  constructor(parts: MemberParts) {
    this.#parts = parts;
    const { identity, host, environment, token } = parts;
    const { clock, random, randomBytes, soon } = environment;
    const { nodeId, clusterId, name } = identity;
    // Events of all nodes are searched together.
    const report: Logger = (level, message, fields) =>
      environment.report(level, message, fields?.event === undefined ? fields : { ...fields, node: name });
    const directory = this.#directory;
    const machine = () => this.#replica.machine;

    const isLinkUp = (id: NodeId) => this.#links.isUp(id);
    const sources = (lead: NodeId) => membersToAsk({ directory, selfNodeId: nodeId, isLinkUp, random }, lead);
    this.#replica = new Replica({
      ...parts,
      environment: { ...environment, report },
      peers: {
        send: (messages) => this.#links.send(messages),
        isReachable: isLinkUp,
        fetchState: (wanted) => fetchSnapshot({ host, clock, self, log: report }, sources(wanted.lead), wanted),
        fetchEntries: (after, indexMax) => fetchEntries(this.#peerQueries, sources(raft.lead), { ...after, indexMax }),
        onLeader: () => {
          this.#descriptors.changed();
          this.#clients.leaderChanged();
          this.#majority.leaderChanged();
          this.observation.leaderChanged();
        },
        onMembers: () => this.#membersChanged(),
      },
    });
    const { raft, commands, trust } = this.#replica;
    const self = { ...trust.claim, clusterId, nodeId, epoch: 0, address: identity.address };

    this.#peerQueries = new PeerQueries({ host, clock, clusterId, directory, log: report });
    this.#links = new PeerLinks({
      host,
      clock,
      random,
      self,
      directory,
      facts: () => this.#replica.frameFacts(),
      log: report,
      confirm: confirmByMembers(this.#peerQueries, directory, nodeId),
      admit: (id, claim) => trust.admit(id, claim),
    });
    this.#snapshots = new SnapshotServer({
      host,
      clock,
      random,
      self,
      directory,
      serve: (indexMin) => this.#replica.serveState(indexMin),
      bytesPerSecond: parts.snapshotBytesPerSecond,
      log: report,
    });
    this.#finder = new MemberFinder({
      ...parts.addresses,
      host,
      clock,
      self,
      raft,
      directory,
      queries: this.#peerQueries,
      isLinkUp,
      log: report,
    });
    const happenings = new Happenings(clock, report);
    this.#majority = new MajorityWatch({
      clock,
      log: report,
      happenings,
      selfNodeId: nodeId,
      raft,
      appliedIndex: () => machine().appliedIndex,
      voters: () => machine().conf.voters,
      directory,
      isLinkUp,
      otherClusterAt: (address) => this.#finder.otherClusterAt(address),
    });
    const admission = new Admission({
      clusterId,
      raft,
      machine,
      commands,
      membership: this.#replica.membership,
      queries: this.#peerQueries,
      directory,
      clock,
      isReachable: (id) => id === nodeId || this.#links.isUp(id),
    });
    this.#joins = new JoinServer({
      host,
      clock,
      clusterId,
      token,
      randomBytes,
      log: report,
      allocate: async (request) => admission.admit(request),
    });
    const view = new ClusterView({
      self: identity,
      raft,
      machine,
      diskRoom: () => this.#replica.diskRoom,
      backupStatus: parts.backupStatus,
      clock,
      directory,
      descriptors: () => this.#descriptors,
    });
    this.#view = view;
    this.#descriptors = new NodeDescriptors({
      gossip: host.gossip,
      clusterId,
      clock,
      directory,
      own: () => view.descriptor(),
      isLinkUp,
    });
    const check = new ConsistencyCheck({
      selfNodeId: nodeId,
      machine,
      commands,
      waiters: this.#replica.waiters,
      queries: this.#peerQueries,
      members: () => view.members().items,
    });
    this.#peerQueries.handle('hashes-at', async ({ index }) => ({ shardHashes: await check.ownHashesAt(index) }));
    this.#peerQueries.handle('log-entries', ({ indexMax, ...after }) => ({
      entries: this.#replica.backups.appliedLog.serve(after, indexMax),
    }));
    const administration = new Administration({
      replica: this.#replica,
      isReachable: isLinkUp,
      members: () => view.members(),
      happenings,
      queries: this.#peerQueries,
      drainHere: (forMs) => this.observation.drain(forMs),
    });
    this.#peerQueries.handle('drain', ({ forMs }) => {
      this.observation.drain(forMs);
      return {};
    });
    const linked = () => directory.members().flatMap(({ nodeId: id }) => (id !== nodeId && isLinkUp(id) ? [id] : []));
    this.redisPeers = new RedisPeers(this.#peerQueries, linked, parts.redis);
    const reception = new Reception({
      replica: this.#replica,
      view,
      check,
      administration,
      overview: () => this.observation.overview(),
      notReady: () => this.#notReady(),
    });
    this.#reception = reception;
    this.#clients = new ClientHandler({
      host,
      door: parts.door,
      clock,
      soon,
      clusterId,
      token,
      randomBytes,
      sink: reception,
      requests: environment.meters.requests,
      log: report,
      welcome: () => ({
        name: identity.name,
        logTimeMs: this.#timeForClients(),
        leader: directory.get(raft.lead)?.address ?? null,
        members: directory.members(),
      }),
    });
    this.observation = new Observation({
      parts,
      replica: this.#replica,
      directory,
      view,
      happenings,
      queries: this.#peerQueries,
      clients: this.#clients,
      isLinkUp,
      isServing: () => this.#isServing,
      notReady: () => this.#notReady(),
    });
  }

  /** Resolves with what went wrong when the node can no longer go on; never otherwise. */
  get failed(): Promise<Error> {
    return this.#replica.failed;
  }

  /** Set once peers refuse this node for what its disk lacks: it must give its data up. */
  get dataLoss(): DataLoss | undefined {
    const problem = this.#replica.trust.lostData;
    return problem === undefined ? undefined : { cause: 'rolled-back', problem };
  }

  /**
   * Takes part in the cluster, and resolves when a write can be committed through this node.
   * @throws {RequestError} NOT_READY when `signal` aborts, or the node is stopped, first
   */
  async start(signal: AbortSignal | undefined): Promise<void> {
    const { knownMembers, knownAtIndex } = this.#parts;
    for (const member of knownMembers) this.#directory.addProvisional(member, knownAtIndex);
    this.#directory.subscribe(() => this.#noteMembers());
    this.#membersChanged();
    this.#links.onMessages = (from, messages, facts) => this.#replica.onMessages(from, messages, facts);
    this.#links.onUnreachable = (nodeId) => this.#replica.onUnreachable(nodeId);
    this.#links.onRefused = (by, refusal) => this.#onRefused(by, refusal);
    this.#links.onLinkDown = (nodeId) => this.#onLinkDown(nodeId);
    this.#links.start();
    this.#snapshots.start();
    this.#peerQueries.start();
    this.#descriptors.start();
    this.observation.start();
    this.#finder.start();
    this.#clients.start();
    this.#replica.start();
    const { identity, environment } = this.#parts;
    const { clock } = environment;
    const ports = {
      clock,
      commit: (timeoutMs: number) => commitFirst(this.#replica, identity, timeoutMs),
      isVoter: () => isVoter(this.#replica.machine.conf, identity.nodeId),
      onLong: () => this.#majority.tellStart(),
    };
    await untilServing(ports, AbortSignal.any([this.#stopping.signal, ...(signal === undefined ? [] : [signal])]));
    await this.#replica.verification.done;
    await this.#replica.settleVersion();
    this.#joins.start();
    this.#isServing = true;
    this.#majority.serve();
    this.#descriptors.changed();
  }

  /** The cluster as this node sees it. */
  status(): ClusterStatus {
    return this.#view.status();
  }

  /** The cluster's time now. */
  get timeMs(): number {
    return this.#replica.clusterClock.nowMs();
  }

  /** Answers a query of this process, without a client between. */
  submitQuery(query: Query, timeoutMs: number, reply: ReplyTarget, replyNumber: number): void {
    const { clock, meters } = this.#parts.environment;
    this.#reception.submitQuery(query, timeoutMs, new TimedReply(reply, query, clock, meters.requests), replyNumber);
  }

  /** The same for a write, which must be within the limits. */
  submitWrite(
    identity: RequestIdentity,
    command: ClientCommand,
    timeoutMs: number,
    reply: ReplyTarget,
    number: number,
  ): void {
    const { clock, meters } = this.#parts.environment;
    const timed = new TimedReply(reply, command, clock, meters.requests);
    const body = encodeCommandBody(command);
    this.#reception.submitWrite(identity, operationCodes[command.type], body, timeoutMs, timed, number);
  }

  /** Serves a client of this process. */
  acceptClient(channel: Channel): void {
    this.#clients.accept(channel);
  }

  /** Hands over, then leaves in order. `abandon`: the replica has failed, and nothing more may be written. */
  async stop({ abandon }: { abandon: boolean }): Promise<void> {
    this.#stopping.abort();
    this.#joins.close();
    if (!abandon && this.#isServing) await this.#handOver();
    this.#clients.close();
    this.#descriptors.close();
    this.observation.close();
    this.#finder.close();
    this.#majority.close();
    await this.#snapshots.close();
    this.#peerQueries.close();
    this.#links.close();
    await this.#replica.stop({ abandon });
  }

  /** A leader that leaves lets another voter lead first, so that writes hardly pause. */
  async #handOver(): Promise<void> {
    await this.#replica.drain(bestHeir(this.#replica.raft.status(), (id) => this.#links.isUp(id)));
  }

  #membersChanged(): void {
    const { machine } = this.#replica;
    this.#directory.replace(machine.members, machine.removedMemberIds, machine.appliedIndex);
    if (this.#replica.isRemoved && !this.#isLeaving) this.#leave();
  }

  /** Also when one of them moved. */
  #noteMembers(): void {
    const { machine } = this.#replica;
    if (machine.members.length > 0) this.#parts.onKnownMembers(this.#directory.members(), machine.appliedIndex);
  }

  /**
   * This node was removed. It stays until the others say that enough of them know that for good: before, they may need
   * its answer to a vote.
   */
  #leave(): void {
    this.#isLeaving = true;
    this.#parts.environment.report(
      'warn',
      'this node was removed from the cluster; it stops when a majority of the others knows',
    );
  }

  /** What a peer remembers of this node decides whether it may go on; other refusals pass. */
  #onRefused(by: NodeId, refusal: PeerRefusal): void {
    if (refusal !== 'ROLLED_BACK' && refusal !== 'STALE_BOOT' && refusal !== 'REMOVED') return;
    this.#replica.trust.onRefused(by, refusal);
  }

  #onLinkDown(nodeId: NodeId): void {
    this.#descriptors.linkDown(nodeId);
    this.#replica.clusterClock.forgetPeer(nodeId);
    this.#replica.onLinkDown(nodeId);
  }

  /**
   * With which a client is born. After an idle while one born at the last applied time counts as forgotten, and must begin
   * anew. But a node that is starting has no better one: its clock may be wrong, and what is born later than the cluster's
   * time is refused.
   */
  #timeForClients(): number {
    return this.#isServing ? this.#replica.clusterClock.nowMs() : this.#replica.machine.logTimeMs;
  }

  #notReady(): Failure | undefined {
    if (this.#stopping.signal.aborted) return { code: 'NOT_READY', problem: 'this node is stopping' };
    if (!this.#isServing) return { code: 'NOT_READY', problem: 'this node is starting' };
    if (this.#isLeaving) return { code: 'NOT_READY', problem: 'this node was removed from the cluster' };
    return undefined;
  }
}

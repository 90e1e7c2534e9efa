/**
 * Agrees with the other nodes on which node the Sentinels report as the Redis master. Every node accepts every command,
 * so a disagreement loses no data. The choice therefore bypasses the Raft log, and is independent of the Raft leader.
 *
 * Nodes exchange reports of which nodes are in service, meaning ready for Redis clients. A node chooses a new master
 * when the old one withdraws, or when it hears from a quorum in which nobody reports the old one as in service. The
 * choice with the highest epoch wins, as between Redis Sentinels.
 */
import type { Clock, Logger, Timer } from '@holdfast/base';
import type { NodeId } from '@holdfast/raft';
import type { MasterNames, Topology } from '@holdfast/redis';
import type { PeerQueries } from '../rpc/peer-query.ts';
import type { MasterChoice, SentinelReport } from '../rpc/queries.ts';

/** A peer's silence is counted in ticks, not elapsed time, so that a pause of this node does not make peers look down. */
const TICK_MS = 100;
const REPORT_EVERY_TICKS = 5;
const DOWN_AFTER_TICKS = 20;

export interface OwnListeners {
  readonly endpoints: () => Pick<SentinelReport, 'redis' | 'sentinel'>;
  readonly masterNames: MasterNames;
  /** Called when the master or the list of Sentinels may have changed. */
  readonly refreshSentinel: () => void;
  /** Called once this node is out of service and has told the reachable Sentinels to stop naming it as the master. */
  readonly onWithdrawn: () => void;
}

export interface SentinelGroupPorts {
  readonly clock: Clock;
  readonly log: Logger;
  readonly selfNodeId: NodeId;
  readonly queries: Pick<PeerQueries, 'query' | 'handle'>;
  readonly voters: () => readonly NodeId[];
  readonly connectedPeers: () => readonly NodeId[];
  readonly own: OwnListeners | undefined;
}

interface Peer {
  report: SentinelReport | undefined;
  silentTicks: number;
  ticksSinceSent: number;
  /** The last report sent to this peer, as JSON. */
  sent: string;
  requests: number;
}

export class SentinelGroup {
  readonly #ports: SentinelGroupPorts;
  readonly #peers = new Map<NodeId, Peer>();
  #master: MasterChoice | undefined;
  /** Ticks until a master may be chosen. After a start or partition, the existing master needs time to connect. */
  #settlingTicks = DOWN_AFTER_TICKS;
  #wasInService = false;
  #timer: Timer | undefined;
  #isClosed = false;

  constructor(ports: SentinelGroupPorts) {
    this.#ports = ports;
    ports.queries.handle('redis-endpoints', (report, from) => {
      // Start the timer if needed: a node without a Sentinel port helps to choose the master once a peer contacts it.
      this.#schedule();
      this.#receive(from, report);
      const own = this.#report();
      this.#peer(from).sent = JSON.stringify(own);
      this.#publish();
      return own;
    });
  }

  start(): void {
    if (this.#endpoints().sentinel !== null) this.#schedule();
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  /**
   * Call it before a drain, which takes this node out of service for a time. `#tick` withdraws the node as master when
   * it sees that change. If one drain ended and the next began between two ticks, `#tick` would see no change without
   * this call.
   */
  beforeDrain(): void {
    this.#wasInService ||= this.#endpoints().redis !== null;
  }

  /** The topology has no master while this node hears from no quorum, or no node is in service. */
  topology(): Topology {
    this.#decide();
    const master = this.#master;
    const sentinels = [...this.#heard().values()].flatMap(({ sentinel }) => sentinel ?? []);
    const isUsable = master !== undefined && this.#hearsQuorum() && this.#isInService(master);
    return { master: isUsable ? master.address : undefined, sentinels };
  }

  /** Resolves when the peers know this node's current state, or have failed to respond. */
  async exchange(): Promise<void> {
    if (this.#timer === undefined || this.#isClosed) return;
    this.#decide();
    await Promise.all(this.#ports.connectedPeers().map((nodeId) => this.#send(nodeId, this.#report())));
  }

  #schedule(): void {
    if (!this.#isClosed) this.#timer ??= this.#ports.clock.after(TICK_MS, () => this.#tick());
  }

  #tick(): void {
    this.#timer = undefined;
    this.#schedule();
    const connected = this.#ports.connectedPeers();
    for (const [nodeId, peer] of this.#peers) {
      if (!connected.includes(nodeId)) this.#peers.delete(nodeId);
      peer.silentTicks += 1;
      peer.ticksSinceSent += 1;
    }
    this.#settlingTicks = this.#hearsQuorum() ? Math.max(0, this.#settlingTicks - 1) : DOWN_AFTER_TICKS;
    this.#decide();
    const isInService = this.#endpoints().redis !== null;
    if (this.#wasInService && !isInService) void this.#withdraw();
    this.#wasInService = isInService;
    this.#publish();
  }

  async #withdraw(): Promise<void> {
    await this.exchange();
    if (!this.#isClosed && this.#endpoints().redis === null) this.#ports.own?.onWithdrawn();
  }

  /** Tells this node's Sentinel and the peers what has changed, and polls the peers that have been silent. */
  #publish(): void {
    if (this.#isClosed) return;
    this.#ports.own?.refreshSentinel();
    const report = this.#report();
    const text = JSON.stringify(report);
    for (const nodeId of this.#ports.connectedPeers()) {
      const { requests, sent, silentTicks, ticksSinceSent } = this.#peer(nodeId);
      const isDue = sent !== text || Math.min(silentTicks, ticksSinceSent) >= REPORT_EVERY_TICKS;
      if (isDue && requests === 0) void this.#send(nodeId, report);
    }
  }

  async #send(nodeId: NodeId, report: SentinelReport): Promise<void> {
    const peer = this.#peer(nodeId);
    peer.sent = JSON.stringify(report);
    peer.ticksSinceSent = 0;
    peer.requests += 1;
    const response = await this.#ports.queries.query(nodeId, { kind: 'redis-endpoints', ...report }).catch(() => {});
    peer.requests -= 1;
    if (response === undefined) return;
    this.#receive(nodeId, response);
    this.#publish();
  }

  #receive(from: NodeId, report: SentinelReport): void {
    const peer = this.#peer(from);
    peer.report = report;
    peer.silentTicks = 0;
    this.#ports.own?.masterNames.learn(from, report.names ?? []);
    if (report.master !== undefined && supersedes(report.master, this.#master)) this.#choose(report.master);
    this.#decide();
  }

  #decide(): void {
    const { selfNodeId, voters } = this.#ports;
    const heard = this.#heard();
    if (!this.#hearsQuorum()) return;
    if (voters().every((nodeId) => nodeId === selfNodeId || heard.has(nodeId))) this.#settlingTicks = 0;
    if (this.#settlingTicks > 0 || (this.#master !== undefined && this.#isInService(this.#master))) return;
    const [successor] = this.#candidates();
    if (successor !== undefined) this.#choose({ epoch: (this.#master?.epoch ?? 0) + 1, ...successor });
  }

  #choose(master: MasterChoice): void {
    if (master.nodeId !== this.#master?.nodeId) this.#ports.log('info', 'Sentinels name a new master', { ...master });
    this.#master = master;
  }

  #isInService({ nodeId, address }: MasterChoice): boolean {
    const candidate = this.#candidates().find((one) => one.nodeId === nodeId);
    if (nodeId === this.#ports.selfNodeId) return candidate?.address === address;
    if (candidate !== undefined) return true;
    return [...this.#heard().values()].some((peer) => peer.inService?.includes(nodeId));
  }

  /**
   * The possible masters: nodes that report being in service, sorted by ID so that all nodes choose the same one. A
   * node without a Sentinel port is a last resort, because its Redis port may not be meant for applications.
   */
  #candidates(): Omit<MasterChoice, 'epoch'>[] {
    const all = [[this.#ports.selfNodeId, this.#endpoints()] as const, ...this.#heard()];
    const hasSentinel = all.some(([, { redis, sentinel }]) => redis !== null && sentinel !== null);
    return all
      .filter(([, { sentinel }]) => sentinel !== null || !hasSentinel)
      .flatMap(([nodeId, { redis }]) => (redis === null ? [] : [{ nodeId, address: redis }]))
      .sort((left, right) => left.nodeId - right.nodeId);
  }

  #hearsQuorum(): boolean {
    const voters = this.#ports.voters();
    const heard = this.#heard();
    return voters.filter((nodeId) => nodeId === this.#ports.selfNodeId || heard.has(nodeId)).length > voters.length / 2;
  }

  #heard(): Map<NodeId, SentinelReport> {
    const heard = new Map<NodeId, SentinelReport>();
    for (const nodeId of this.#ports.connectedPeers()) {
      const peer = this.#peers.get(nodeId);
      if (peer?.report !== undefined && peer.silentTicks < DOWN_AFTER_TICKS) heard.set(nodeId, peer.report);
    }
    return heard;
  }

  #report(): SentinelReport {
    const inService = this.#candidates().map(({ nodeId }) => nodeId);
    return { ...this.#endpoints(), inService, master: this.#master, names: this.#ports.own?.masterNames.own };
  }

  #endpoints(): ReturnType<OwnListeners['endpoints']> {
    return this.#ports.own?.endpoints() ?? { redis: null, sentinel: null };
  }

  #peer(nodeId: NodeId): Peer {
    const peer = this.#peers.get(nodeId) ?? {
      report: undefined,
      silentTicks: 0,
      ticksSinceSent: 0,
      sent: '',
      requests: 0,
    };
    this.#peers.set(nodeId, peer);
    return peer;
  }
}

function supersedes(choice: MasterChoice, current: MasterChoice | undefined): boolean {
  if (current === undefined) return true;
  return choice.epoch === current.epoch ? choice.nodeId < current.nodeId : choice.epoch > current.epoch;
}

/** Exchanges Redis listener addresses and pub/sub messages between members. Nothing is stored. */

import { type Timer, waitAtMost } from '@holdfast/base';
import type { NodeId } from '@holdfast/raft';
import type { ExecutionEnvironment, NumberedPublication, OtherListener, SharedState } from '@holdfast/redis';
import type { PeerQueries } from '../rpc/peer-query.ts';
import { MessageOutbox, type OutboxPorts } from './message-outbox.ts';
import type { OwnListeners } from './sentinel-group.ts';

/** The queue limit per member, scaled down under a low memory limit. Further messages are dropped. */
const WAITING_BYTES_MAX = 32 * 1_048_576;
/** How long a flush waits for peers to accept their queued messages. A slower peer may miss them. */
const FLUSH_MS = 2_000;
/**
 * The same for a stopping node, including the announcement of its stop. It leaves half of Docker's default grace period
 * for the rest of the shutdown.
 */
const STOP_MS = 5_000;
/** The same if the node has forwarded nothing. No message is at stake then, so a frozen peer must not delay its restart. */
const ANNOUNCE_MS = 300;
/** After this node's start, a peer that has not connected within this time counts as unreachable. */
const CONNECT_MS = 2_000;
/** After a peer's announced stop, it counts as unreachable unless it returns within this time. */
const RESTART_MS = 60_000;

export interface OwnRedisListener extends OwnListeners, Pick<ExecutionEnvironment, 'info'> {
  /** This node's Redis address, to which peers may send their clients. Null unless this node is ready for them. */
  readonly offer: () => OtherListener | null;
  readonly shared: SharedState;
}

interface RedisPeersPorts extends OutboxPorts {
  /** The other members. */
  readonly peers: () => readonly NodeId[];
  readonly bootCounterOf: (nodeId: NodeId) => number | undefined;
  /** The boot counter of the peer's last process that this node had seen before its own start. */
  readonly earlierBootCounterOf: (nodeId: NodeId) => number | undefined;
}

/**
 * An unreachable peer may be confirming messages that never arrive here, and may die before it can say so. Its absence
 * therefore counts as a possible loss. If it has announced its stop, it first gets time to return and report its own
 * losses, so that a rolling restart counts none. It cannot be trusted for longer, since it may restart behind a partition.
 */
export class RedisPeers {
  readonly #waitingBytesMax: number;
  readonly #ports: RedisPeersPorts;
  readonly #queries: PeerQueries;
  readonly #own: OwnRedisListener | undefined;
  readonly #outboxes = new Map<NodeId, MessageOutbox>();
  /** The boot counters of the peers that have forwarded all their messages and stopped. */
  readonly #stopped = new Map<NodeId, number>();
  readonly #restartTimers = new Map<NodeId, Timer>();
  /** The peers that have connected since this node's start. */
  readonly #seen = new Set<NodeId>();
  #connectTimer: Timer | undefined;
  #isStopped = false;

  constructor(ports: RedisPeersPorts, own: OwnRedisListener | undefined, queueScale = 1) {
    const { queries } = ports;
    this.#waitingBytesMax = queueScale * WAITING_BYTES_MAX;
    this.#ports = ports;
    this.#queries = queries;
    this.#own = own;
    if (own !== undefined) queries.handle('redis-state', ({ body }, from) => own.shared.respond(from, body));
    queries.handle('redis-port', () => own?.offer() ?? null);
    queries.handle('flush-messages', () => this.#flush().then(() => ({})));
    queries.handle('publish-numbered', ({ messages }, from) => {
      if (messages.length === 0) this.#stopped.set(from, ports.bootCounterOf(from) ?? 0);
      else this.#stopped.delete(from);
      for (const message of messages) own?.shared.backlog.add(message, message);
      return {};
    });
    const startedAtMs = ports.clock.monotonicMs();
    queries.handle('dropped-messages', ({ ageMs }) => {
      if (ageMs < ports.clock.monotonicMs() - startedAtMs) own?.shared.backlog.noteGap();
      return {};
    });
  }

  start(): void {
    const { clock, peers, isPeerConnected } = this.#ports;
    this.#connectTimer = clock.after(CONNECT_MS, () => {
      for (const nodeId of peers()) if (!isPeerConnected(nodeId)) this.onPeerDown(nodeId);
    });
  }

  /** Stops counting absent peers, because this node is about to close its own connections. */
  stop(): void {
    this.#isStopped = true;
    this.#connectTimer?.cancel();
    for (const timer of this.#restartTimers.values()) timer.cancel();
  }

  connectedPeers(): readonly NodeId[] {
    return this.#ports.peers().filter(this.#ports.isPeerConnected);
  }

  queryState(nodeId: NodeId, body: Uint8Array): Promise<Uint8Array> {
    return this.#queries.query(nodeId, { kind: 'redis-state', body });
  }

  async otherListeners(): Promise<readonly OtherListener[]> {
    const queryListener = (nodeId: NodeId) => this.#queries.query(nodeId, { kind: 'redis-port' }).catch(() => null);
    const listeners = await Promise.all(this.connectedPeers().map(queryListener));
    return listeners.filter((listener) => listener !== null);
  }

  forward(publication: NumberedPublication): void {
    for (const nodeId of this.#ports.peers()) this.#outboxOf(nodeId).add(publication);
  }

  async flushOthers(): Promise<void> {
    await Promise.allSettled(
      this.connectedPeers().map((nodeId) => this.#queries.query(nodeId, { kind: 'flush-messages' })),
    );
  }

  /** Also called when a member is removed. */
  onPeerDown(nodeId: NodeId): void {
    const backlog = this.#own?.shared.backlog;
    const isMember = this.#ports.peers().includes(nodeId);
    if (!isMember) backlog?.unreachable.delete(nodeId);
    if (this.#isStopped) return;
    if (this.#stopped.has(nodeId)) {
      if (isMember) this.#awaitRestart(nodeId);
      return;
    }
    if (isMember) backlog?.unreachable.add(nodeId);
    backlog?.noteGap();
  }

  onPeerUp(nodeId: NodeId): void {
    const backlog = this.#own?.shared.backlog;
    const bootCounter = this.#ports.bootCounterOf(nodeId) ?? 0;
    const hasRunUnseen = this.#seen.has(nodeId)
      ? bootCounter > (this.#stopped.get(nodeId) ?? bootCounter) + 1
      : // A peer that has restarted may have done so after this node's start, and lost messages that it had confirmed.
        bootCounter > (this.#ports.earlierBootCounterOf(nodeId) ?? 1);
    this.#seen.add(nodeId);
    this.#forgetStop(nodeId);
    if (backlog?.unreachable.delete(nodeId) || hasRunUnseen) backlog?.noteGap();
    void this.#outboxes.get(nodeId)?.reportDropped();
  }

  /** Forwards the last messages, and announces the stop. Call it when no client can publish any more. */
  async close(): Promise<void> {
    const withinMs = this.#outboxes.size > 0 ? STOP_MS : ANNOUNCE_MS;
    for (const nodeId of this.connectedPeers()) this.#outboxOf(nodeId);
    for (const outbox of this.#outboxes.values()) outbox.close();
    if (this.#outboxes.size > 0) await this.#flush(withinMs);
  }

  #awaitRestart(nodeId: NodeId): void {
    if (this.#restartTimers.has(nodeId)) return;
    const timer = this.#ports.clock.after(RESTART_MS, () => {
      this.#forgetStop(nodeId);
      this.onPeerDown(nodeId);
    });
    this.#restartTimers.set(nodeId, timer);
  }

  #forgetStop(nodeId: NodeId): void {
    this.#stopped.delete(nodeId);
    this.#restartTimers.get(nodeId)?.cancel();
    this.#restartTimers.delete(nodeId);
  }

  #outboxOf(nodeId: NodeId): MessageOutbox {
    const outbox = this.#outboxes.get(nodeId) ?? new MessageOutbox(nodeId, this.#ports, this.#waitingBytesMax);
    this.#outboxes.set(nodeId, outbox);
    return outbox;
  }

  #flush(withinMs = FLUSH_MS): Promise<void> {
    const flushed = [...this.#outboxes.values()].map((outbox) => outbox.flush());
    return waitAtMost(this.#ports.clock, withinMs, Promise.all(flushed));
  }
}

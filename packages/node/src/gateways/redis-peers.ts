/** Exchanges Redis listener addresses and pub/sub messages between members. Nothing is stored. */

import { waitAtMost } from '@holdfast/base';
import type { NodeId } from '@holdfast/raft';
import type { ExecutionEnvironment, NumberedPublication, OtherPort, SharedState } from '@holdfast/redis';
import type { PeerQueries } from '../rpc/peer-query.ts';
import { MessageOutbox, type OutboxPorts } from './message-outbox.ts';
import type { OwnListeners } from './sentinel-group.ts';

/** The queue limit per member, scaled down under a low memory limit. Further messages are dropped. */
const WAITING_BYTES_MAX = 32 * 1_048_576;
/** How long a flush waits for peers to accept their queued messages. A slower peer may miss them. */
const FLUSH_MS = 2_000;

export interface OwnRedisPort extends OwnListeners, Pick<ExecutionEnvironment, 'info'> {
  /** This node's Redis address, to which peers may send their clients. Null unless this node is ready for them. */
  readonly offer: () => OtherPort | null;
  readonly shared: SharedState;
}

interface RedisPeersPorts extends OutboxPorts {
  /** The other members. */
  readonly peers: () => readonly NodeId[];
  readonly bootCounterOf: (nodeId: NodeId) => number | undefined;
}

export class RedisPeers {
  readonly #waitingBytesMax: number;
  readonly #ports: RedisPeersPorts;
  readonly #queries: PeerQueries;
  readonly #own: OwnRedisPort | undefined;
  readonly #outboxes = new Map<NodeId, MessageOutbox>();
  /** The peers that have forwarded messages and not announced a clean stop. If one goes down, messages may be lost. */
  readonly #senders = new Set<NodeId>();
  /** Each peer's boot counter when it last went down. If that has not changed, the peer was cut off, not restarted. */
  readonly #bootCountersAtDown = new Map<NodeId, number | undefined>();

  constructor(ports: RedisPeersPorts, own: OwnRedisPort | undefined, queueScale = 1) {
    const { queries } = ports;
    this.#waitingBytesMax = queueScale * WAITING_BYTES_MAX;
    this.#ports = ports;
    this.#queries = queries;
    this.#own = own;
    if (own !== undefined) queries.handle('redis-state', ({ body }, from) => own.shared.respond(from, body));
    queries.handle('redis-port', () => own?.offer() ?? null);
    queries.handle('flush-messages', () => this.#flush().then(() => ({})));
    queries.handle('publish-numbered', ({ messages }, from) => {
      if (messages.length === 0) this.#senders.delete(from);
      else this.#senders.add(from);
      for (const message of messages) this.#receive(from, message);
      return {};
    });
  }

  connectedPeers(): readonly NodeId[] {
    return this.#ports.peers().filter(this.#ports.isPeerConnected);
  }

  queryState(nodeId: NodeId, body: Uint8Array): Promise<Uint8Array> {
    return this.#queries.query(nodeId, { kind: 'redis-state', body });
  }

  async otherPorts(): Promise<readonly OtherPort[]> {
    const queryPort = (nodeId: NodeId) => this.#queries.query(nodeId, { kind: 'redis-port' }).catch(() => null);
    const ports = await Promise.all(this.connectedPeers().map(queryPort));
    return ports.filter((port) => port !== null);
  }

  forward(publication: NumberedPublication): void {
    for (const nodeId of this.#ports.peers()) {
      const outbox = this.#outboxes.get(nodeId) ?? new MessageOutbox(nodeId, this.#ports, this.#waitingBytesMax);
      this.#outboxes.set(nodeId, outbox);
      outbox.add(publication);
    }
  }

  async flushOthers(): Promise<void> {
    await Promise.allSettled(
      this.connectedPeers().map((nodeId) => this.#queries.query(nodeId, { kind: 'flush-messages' })),
    );
  }

  onPeerDown(nodeId: NodeId): void {
    this.#bootCountersAtDown.set(nodeId, this.#ports.bootCounterOf(nodeId));
    if (this.#senders.delete(nodeId)) this.#own?.shared.backlog.noteGap();
  }

  /** Forwards the last messages. Call it when no client can publish any more. */
  async close(): Promise<void> {
    for (const outbox of this.#outboxes.values()) outbox.close();
    if (this.#outboxes.size > 0) await this.#flush();
  }

  /**
   * An unknown publisher that is past its first message may simply have begun before this node started. That counts as
   * a gap only if the forwarding peer was cut off from this node, and only once for each such disconnection.
   */
  #receive(from: NodeId, message: NumberedPublication): void {
    const backlog = this.#own?.shared.backlog;
    if (message.number > 1 && backlog?.offsets.of(message.publisher) === 0) {
      const isSameProcess = this.#bootCountersAtDown.get(from) === this.#ports.bootCounterOf(from);
      if (this.#bootCountersAtDown.delete(from) && isSameProcess) backlog.noteGap();
    }
    backlog?.add(message, message);
  }

  #flush(): Promise<void> {
    const flushed = [...this.#outboxes.values()].map((outbox) => outbox.flush());
    return waitAtMost(this.#ports.clock, FLUSH_MS, Promise.all(flushed));
  }
}

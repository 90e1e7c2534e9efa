import type { GossipSub } from '@chainsafe/libp2p-gossipsub';
import { gossipsub } from '@chainsafe/libp2p-gossipsub';
import type { Connection, Libp2p, PeerId } from '@libp2p/interface';
import type { Gossip } from './ports.ts';
import { monotonicMs } from './timers.ts';

/** Longest message; nodes describe themselves in a few hundred bytes. */
const messageBytesMax = 65_536;

/** The gossipsub service for `createLibp2p`: signed messages, no peer exchange. */
export const gossipService = gossipsub({
  allowPublishToZeroTopicPeers: true,
  emitSelf: false,
  doPX: false,
  fallbackToFloodsub: false,
  // Soft state is small and rare: send it to everyone at once instead of along the mesh only.
  floodPublish: true,
  maxInboundDataLength: messageBytesMax,
  maxOutboundBufferSize: 1_048_576,
  // Many nodes may share an address: on one machine, or behind one gateway. By default that alone silences them.
  scoreParams: { IPColocationFactorWeight: 0 },
});

/** Idempotent methods that gossipsub's public type omits. The test of a broken connection fails if they change. */
interface GossipsubInternals {
  onPeerConnected(peer: PeerId, connection: Connection): void;
  sendSubscriptions(peer: string, topics: string[], subscribe: boolean): void;
}

/** Gossip over a running gossipsub service. */
export class GossipsubGossip implements Gossip {
  readonly #service: GossipSub;
  readonly #subscribers = new Map<string, (message: Uint8Array, from: string) => void>();
  readonly #libp2p: Libp2p;
  /** Connected peers that have subscribed to a topic. */
  readonly #peers = new Map<string, PeerId>();
  readonly #repairEveryMs: number;
  #repairedAtMs = monotonicMs();

  constructor(service: GossipSub, libp2p: Libp2p, repairEveryMs = 2_000) {
    this.#libp2p = libp2p;
    this.#repairEveryMs = repairEveryMs;
    service.addEventListener('subscription-change', ({ detail: { peerId } }) => this.#peers.set(`${peerId}`, peerId));
    this.#service = service;
    service.addEventListener('gossipsub:message', ({ detail: { msg } }) => {
      // Unsigned messages name no author; the service's signature policy drops them before they come here.
      if (msg.type === 'signed') this.#subscribers.get(msg.topic)?.(msg.data, msg.from.toString());
    });
  }

  publish(topic: string, message: Uint8Array): void {
    if (message.length > messageBytesMax)
      throw new RangeError(`a gossip message must not exceed ${messageBytesMax} bytes`);
    if (monotonicMs() - this.#repairedAtMs >= this.#repairEveryMs) this.#repair();
    this.#service.publish(topic, message).catch(() => {
      // Nobody is there, or the same bytes went out a moment ago: gossip promises nothing.
    });
  }

  subscribe(topic: string, onMessage: (message: Uint8Array, from: string) => void): void {
    this.#subscribers.set(topic, onMessage);
    this.#service.subscribe(topic);
  }

  /**
   * Gossipsub opens its stream and announces its topics only when a connection is established. If that connection breaks
   * while another one to the same peer stays open, as after a short partition, it would stay silent forever.
   */
  #repair(): void {
    this.#repairedAtMs = monotonicMs();
    const internals = this.#service as unknown as GossipsubInternals;
    for (const [id, peer] of this.#peers) {
      const connection = this.#libp2p.getConnections(peer).findLast(({ status }) => status === 'open');
      if (connection === undefined) {
        this.#peers.delete(id);
        continue;
      }
      internals.onPeerConnected(peer, connection);
      internals.sendSubscriptions(id, [...this.#subscribers.keys()], true);
    }
  }
}

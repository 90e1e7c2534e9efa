import type { GossipSub } from '@chainsafe/libp2p-gossipsub';
import { gossipsub } from '@chainsafe/libp2p-gossipsub';
import type { PeerId, Stream, Topology } from '@libp2p/interface';
import { peerIdFromString } from '@libp2p/peer-id';
import { checkGossipSize, GOSSIP_BYTES_MAX } from './limits.ts';
import type { Gossip } from './ports.ts';
import { clearTimeout, monotonicMs, setTimeout } from './timers.ts';

const REPAIR_EVERY_MS = 2_000;
/** A gossip stream from a peer outside the cluster is reset when it first sends data, or after this long. */
const REFUSE_AFTER_MS = 10_000;

/** Gossipsub with its default message signing, and without peer exchange (PX). */
const createGossipsub = gossipsub({
  allowPublishToZeroTopicPeers: true,
  emitSelf: false,
  doPX: false,
  fallbackToFloodsub: false,
  // Messages are small and rare, so send them to all peers instead of only along the mesh.
  floodPublish: true,
  // Every peer forwards a copy. Recognize copies of a verified message without verifying them again.
  fastMsgIdFn: ({ signature = new Uint8Array(0) }) => Buffer.from(signature).toString('latin1'),
  maxInboundDataLength: GOSSIP_BYTES_MAX,
  maxOutboundBufferSize: 1_048_576,
  // Turn off the penalty for peers that share an IP address. It would silence nodes on one host or behind a gateway.
  scoreParams: { IPColocationFactorWeight: 0 },
});

export type GossipComponents = Parameters<typeof createGossipsub>[0];
type Registrar = GossipComponents['registrar'];

/** Gossipsub's public type omits this idempotent method. */
interface GossipsubInternals {
  sendSubscriptions(peer: string, topics: string[], subscribe: boolean): void;
}

/** Runs gossipsub among the peers given to `setPeers`, and hides all other peers' connections and streams from it. */
export class GossipsubGossip implements Gossip {
  /** To be started by libp2p. */
  readonly service: GossipSub;
  readonly #components: GossipComponents;
  readonly #subscribers = new Map<string, (message: Uint8Array, from: string) => void>();
  readonly #peers = new Map<string, PeerId>();
  /** How gossipsub is told that a peer has come or gone. */
  #topology: Topology | undefined;
  #repairedAtMs = monotonicMs();

  constructor(components: GossipComponents) {
    this.#components = components;
    const registrar = this.#restricted(components.registrar);
    this.service = createGossipsub(Object.create(components, { registrar: { value: registrar } }));
    this.service.addEventListener('gossipsub:message', ({ detail: { msg } }) => {
      // Unsigned messages name no author; the service's signature policy drops them before they come here.
      if (msg.type === 'signed') this.#subscribers.get(msg.topic)?.(msg.data, msg.from.toString());
    });
  }

  setPeers(peerIds: readonly string[]): void {
    for (const [id, peer] of this.#peers) {
      if (peerIds.includes(id)) continue;
      this.#peers.delete(id);
      // Abort the removed peer's streams, because gossipsub would only stop writing to them, and keep reading.
      const streams = this.#components.connectionManager.getConnections(peer).flatMap(({ streams }) => streams);
      for (const stream of streams) if (stream.protocol.startsWith('/meshsub/')) stream.abort(restricted());
      void this.#topology?.onDisconnect?.(peer);
    }
    for (const id of peerIds) {
      if (this.#peers.has(id)) continue;
      const peer = peerIdFromString(id);
      this.#peers.set(id, peer);
      this.#connect(peer);
    }
  }

  publish(topic: string, message: Uint8Array): void {
    checkGossipSize(message);
    if (monotonicMs() - this.#repairedAtMs >= REPAIR_EVERY_MS) this.#repair();
    this.service.publish(topic, message).catch(() => {
      // There are no peers, or the message is a recent duplicate. Gossip is best effort.
    });
  }

  subscribe(topic: string, onMessage: (message: Uint8Array, from: string) => void): void {
    this.#subscribers.set(topic, onMessage);
    this.service.subscribe(topic);
  }

  /**
   * Reopens missing gossip streams and announces the topics again, which gossipsub itself does only for a new
   * connection. After a short partition, a peer may have two connections. If the one that carries gossip breaks, no new
   * connection is made, so gossip with that peer would stop forever.
   */
  #repair(): void {
    this.#repairedAtMs = monotonicMs();
    const internals = this.service as unknown as GossipsubInternals;
    for (const [id, peer] of this.#peers) {
      if (this.#connect(peer)) internals.sendSubscriptions(id, [...this.#subscribers.keys()], true);
    }
  }

  /** Opens the gossip stream unless it is open. @returns whether there is a connection */
  #connect(peer: PeerId): boolean {
    const connections = this.#components.connectionManager.getConnections(peer);
    const connection = connections.findLast(({ status }) => status === 'open');
    if (connection !== undefined) void this.#topology?.onConnect?.(peer, connection);
    return connection !== undefined;
  }

  #restricted(registrar: Registrar): Pick<Registrar, 'handle' | 'unhandle' | 'register' | 'unregister'> {
    const isAllowed = (peer: PeerId): boolean => this.#peers.has(peer.toString());
    return {
      handle: (protocol, handler, options) =>
        registrar.handle(
          protocol,
          (stream, connection) => (isAllowed(connection.remotePeer) ? handler(stream, connection) : refuse(stream)),
          options,
        ),
      register: (protocol, topology) => {
        this.#topology = topology;
        return registrar.register(protocol, {
          ...topology,
          onConnect: (peer, connection) => (isAllowed(peer) ? topology.onConnect?.(peer, connection) : undefined),
        });
      },
      unhandle: (protocol) => registrar.unhandle(protocol),
      unregister: (id) => registrar.unregister(id),
    };
  }
}

/**
 * Resets a non-member's stream when its first bytes arrive, without reading them. An immediate reset could reach the
 * peer while it is still negotiating the protocol, and its gossipsub would miss the reset. The peer would consider the
 * stream open and never reopen it, even after joining the cluster.
 */
function refuse(stream: Stream): void {
  const reset = (): void => stream.abort(restricted());
  const timer = setTimeout(reset, REFUSE_AFTER_MS).unref();
  stream.addEventListener('close', () => clearTimeout(timer));
  stream.addEventListener('message', reset);
}

function restricted(): Error {
  return new Error('gossip is restricted to members');
}

import { isLoopback } from '@holdfast/base';
import type { Connection, Libp2p, PeerId, Stream } from '@libp2p/interface';
import { peerIdFromString } from '@libp2p/peer-id';
import { type Address, formatAddress, parseAddress } from './address.ts';
import { StreamChannel } from './channel.ts';
import { addWithResolvers } from './compat.ts';
import { closeChannels } from './direct-connections.ts';
import type { DirectListener } from './direct-listener.ts';
import { abortedDialError, dialProblemOf, problemOf, TransportError } from './errors.ts';
import { type HostOptions, type RunningNode, startNode } from './libp2p-node.ts';
import { defaultHostLimits, type HostLimits } from './limits.ts';
import { hostAndPort, toMultiaddr } from './multiaddr.ts';
import { names } from './names.ts';
import type { Channel, Gossip, Host, Remote } from './ports.ts';
import { setImmediate, setTimeout } from './timers.ts';

/**
 * Starts a host. Close it, or its sockets keep the process alive.
 * @throws {TransportError} `ADDRESS_IN_USE`, `INVALID_ADDRESS`
 */
export async function createHost(options: HostOptions): Promise<Host> {
  addWithResolvers();
  const limits = { ...defaultHostLimits, ...options.limits };
  return new Libp2pHost(await startNode(options, limits), limits);
}

/** libp2p's records of a peer are deleted this long after it disconnects, unless it has reconnected. */
const FORGET_PEER_MS = 30_000;

/**
 * A stream ID has 32 bits, and yamux neither reuses IDs nor checks for an overflow. From this ID on, new channels use
 * another connection. The remaining IDs are for dials in progress and for gossip.
 */
const STREAM_ID_MAX = 2 ** 31;

class Libp2pHost implements Host {
  readonly peerId: string;
  readonly address: string | undefined;
  readonly gossip: Gossip | undefined;
  onPeerDisconnect: ((peerId: string) => void) | undefined;
  readonly #libp2p: Libp2p;
  readonly #directListener: DirectListener | undefined;
  readonly #limits: HostLimits;
  readonly #channels = new Set<Channel>();
  /** The connections that this host has opened to known peers. */
  readonly #dialled = new WeakSet<Connection>();
  /** The connections that have reached `STREAM_ID_MAX`. Each closes with its last channel. */
  readonly #exhausted = new WeakSet<Connection>();
  readonly #protocols = new Set<string>();
  readonly #releaseNames = names.retain();
  #closed: Promise<void> | undefined;

  constructor({ libp2p, directListener, gossip, address }: RunningNode, limits: HostLimits) {
    this.#libp2p = libp2p;
    this.#directListener = directListener;
    this.#limits = limits;
    this.peerId = libp2p.peerId.toString();
    this.address = address;
    this.gossip = gossip;
    libp2p.addEventListener('peer:disconnect', ({ detail: peer }) => {
      this.#forgetLater(peer);
      this.onPeerDisconnect?.(peer.toString());
    });
  }

  async dial(address: string, protocol: string, options: { peerId?: string; signal?: AbortSignal }): Promise<Channel> {
    const target = parseAddress(address);
    const expected = options.peerId ?? target.peerId;
    if (target.peerId !== undefined && target.peerId !== expected) {
      throw new TransportError({ code: 'WRONG_PEER', address, expected: expected ?? null, actual: target.peerId });
    }
    const signal = options.signal ?? AbortSignal.timeout(this.#limits.dialTimeoutMs);
    const [existing, ...surplus] = expected === undefined ? [] : this.#connectionsTo(expected, address);
    if (existing !== undefined) {
      try {
        const channel = await this.#openOn(existing, target, protocol, signal);
        // Simultaneous dials, as after a pause of the peer, open a connection each. One that works is enough.
        for (const connection of surplus) if (this.#dialled.has(connection)) closeUnused(connection);
        return channel;
      } catch (error) {
        // Retry once on a new connection if this one is broken, but not if the peer refused the protocol.
        if (signal.aborted || (error instanceof TransportError && error.code === 'PROTOCOL_NOT_SUPPORTED')) throw error;
      }
    }
    const connection = await this.#connect(target, expected, signal);
    if (expected !== undefined) {
      this.#dialled.add(connection);
      return this.#open(connection, target, protocol, signal);
    }
    // Dials without a peer ID never reuse a connection, so close this one with its channel.
    try {
      return await this.#open(connection, target, protocol, signal, () => closeUnused(connection));
    } catch (error) {
      closeUnused(connection);
      throw error;
    }
  }

  /** @throws {TransportError} `INVALID_ADDRESS` if the peer ID is malformed */
  #connectionsTo(peerId: string, address: string): Connection[] {
    let peer: PeerId;
    try {
      peer = peerIdFromString(peerId);
    } catch (error) {
      throw new TransportError({ code: 'INVALID_ADDRESS', address, problem: problemOf(error) }, { cause: error });
    }
    return this.#libp2p
      .getConnections(peer)
      .filter((connection) => connection.status === 'open' && !this.#exhausted.has(connection));
  }

  async #connect(target: Address, expected: string | undefined, signal: AbortSignal): Promise<Connection> {
    const address = formatAddress(target);
    if (this.#closed !== undefined) throw new TransportError({ code: 'CLOSED', problem: 'the transport is closed' });
    let connection: Connection;
    try {
      // `force` opens a new connection, because `dial` has already handled reuse by peer ID.
      connection = await this.#libp2p.dial(toMultiaddr(target), { signal, force: true });
    } catch (error) {
      if (problemOf(error).includes('dial self')) {
        throw new TransportError({ code: 'WRONG_PEER', address, expected: expected ?? null, actual: this.peerId });
      }
      throw this.#dialError(error, address, signal);
    }
    const actual = connection.remotePeer.toString();
    if (expected === undefined || actual === expected) return connection;
    const wrong = new TransportError({ code: 'WRONG_PEER', address, expected, actual });
    connection.abort(wrong);
    throw wrong;
  }

  /**
   * Opens a channel on an existing connection, whose peer may have vanished silently. On timeout, the connection is
   * closed even if the caller has already given up, so that the next dial does not wait on it too.
   */
  #openOn(connection: Connection, target: Address, protocol: string, signal: AbortSignal): Promise<Channel> {
    const silence = AbortSignal.timeout(this.#limits.streamTimeoutMs);
    const opening = this.#open(connection, target, protocol, silence);
    return new Promise((resolve, reject) => {
      const onAbort = (): void => reject(this.#dialError(signal.reason, formatAddress(target), signal));
      signal.addEventListener('abort', onAbort, { once: true });
      opening.then(
        (channel) => {
          signal.removeEventListener('abort', onAbort);
          if (signal.aborted)
            channel.abort(new TransportError({ code: 'ABORTED', problem: 'the connection is no longer needed' }));
          else resolve(channel);
        },
        (error) => {
          signal.removeEventListener('abort', onAbort);
          if (silence.aborted) connection.abort(error);
          reject(error);
        },
      );
      if (signal.aborted) onAbort();
    });
  }

  async #open(
    connection: Connection,
    target: Address,
    protocol: string,
    signal: AbortSignal,
    onClosed: () => void = () => {},
  ): Promise<Channel> {
    const address = formatAddress(target);
    let stream: Stream;
    try {
      stream = await connection.newStream(protocol, { signal, maxOutboundStreams: this.#limits.streamsPerProtocolMax });
    } catch (error) {
      if (error instanceof Error && error.name === 'UnsupportedProtocolError') {
        throw new TransportError({ code: 'PROTOCOL_NOT_SUPPORTED', address, protocol }, { cause: error });
      }
      throw this.#dialError(error, address, signal);
    }
    if (Number(stream.id) >= STREAM_ID_MAX) this.#exhausted.add(connection);
    stream.addEventListener('close', onClosed);
    return this.#adopt(stream, connection);
  }

  #dialError(error: unknown, address: string, signal: AbortSignal): TransportError {
    if (signal.aborted) return abortedDialError(address, signal, error);
    return new TransportError({ code: 'UNREACHABLE', address, problem: dialProblemOf(error) }, { cause: error });
  }

  handle(protocol: string, onChannel: (channel: Channel) => void, options: { readonly anyone?: boolean } = {}): void {
    if (this.#protocols.has(protocol)) throw new Error(`${protocol} already has a handler`);
    this.#protocols.add(protocol);
    if (options.anyone === true) this.#directListener?.handle(protocol, onChannel);
    const accept = (stream: Stream, connection: Connection): void => onChannel(this.#adopt(stream, connection));
    const max = this.#limits.streamsPerProtocolMax;
    this.#libp2p.handle(protocol, accept, { maxInboundStreams: max, maxOutboundStreams: max }).catch(() => {
      // Safe to ignore: the handler was registered synchronously, and only the later peer store update can fail.
    });
  }

  #adopt(stream: Stream, connection: Connection): Channel {
    const channel = new StreamChannel(
      stream,
      { remote: remoteOf(connection), selfId: this.peerId },
      this.#limits.frameBytesMax,
    );
    this.#channels.add(channel);
    stream.addEventListener('close', () => {
      this.#channels.delete(channel);
      if (this.#exhausted.has(connection)) closeUnused(connection);
    });
    return channel;
  }

  /** Without this, libp2p's records of peers with temporary identities would accumulate forever. */
  #forgetLater(peer: PeerId): void {
    const timer = setTimeout(() => {
      if (this.#closed !== undefined || this.#libp2p.getConnections(peer).length > 0) return;
      this.#libp2p.peerStore.delete(peer).catch(() => {
        // Ignore the error: the peer store may have no record of this peer.
      });
    }, FORGET_PEER_MS);
    timer.unref();
  }

  /** Gives the channels a short time to send their queued data, then closes everything. */
  close(): Promise<void> {
    this.#closed ??= this.#stop();
    return this.#closed;
  }

  async #stop(): Promise<void> {
    this.#releaseNames();
    await Promise.all([this.#directListener?.close(), closeChannels(this.#channels)]);
    await this.#libp2p.stop();
  }
}

function closeUnused(connection: Connection): void {
  // Defer the check, because libp2p removes a stream from `connection.streams` only after its close event.
  setImmediate(() => {
    if (connection.status !== 'open' || connection.streams.length > 0) return;
    connection
      .close()
      .catch((error: unknown) => connection.abort(new Error('the connection did not close', { cause: error })));
  });
}

function remoteOf(connection: Connection): Remote {
  const { host, port } = hostAndPort(connection.remoteAddr);
  const peerId = connection.remotePeer.toString();
  return { peerId, address: formatAddress({ host, port }), loopback: isLoopback(host) };
}

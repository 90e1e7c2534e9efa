import {
  type Channel,
  checkGossipSize,
  defaultHostLimits,
  type Gossip,
  type Host,
  parseAddress,
  TransportError,
} from '@holdfast/transport';
import { type ChannelPorts, SimulatedChannel } from './channel.ts';
import { type Endpoint, type Medium, TcpConnection } from './tcp-connection.ts';

/** The network, as a host uses it. */
export interface Fabric extends Medium {
  /** The host that listens at `host:port`. */
  listenerAt(address: string): SimulatedHost | undefined;
  /** Whether a dial to an address without a listener fails at once. Otherwise it times out. */
  refusesDial(): boolean;
  /** Called with the dialled machine's name when a client or proxy opens any connection after its first. */
  onReconnect(machineName: string): void;
  channelPorts(protocol: string): ChannelPorts;
  unregister(host: SimulatedHost): void;
}

export interface HostIdentity {
  readonly peerId: string;
  readonly ip: string;
  /** Undefined for a host that only dials. */
  readonly address: string | undefined;
}

type DialOptions = Parameters<Host['dial']>[2];

/** A connection whose handshake has completed at this end. */
interface Session {
  readonly connection: TcpConnection;
  readonly peer: SimulatedHost;
  readonly channels: Set<Channel>;
  /** Whether the connection closes with its last channel. True if it was dialled without a peer ID. */
  isTransient: boolean;
}

/**
 * A transport host on the simulated network. As in libp2p, channels to a peer share one connection, whichever side
 * opened it, and both a connection and a channel take a round trip to open.
 */
export class SimulatedHost implements Host {
  readonly peerId: string;
  readonly address: string | undefined;
  readonly gossip: Gossip | undefined;
  onPeerDisconnect: ((peerId: string) => void) | undefined;
  readonly endpoint: Endpoint;
  /** All connections, including those still in their handshake. */
  readonly connections = new Set<TcpConnection>();
  readonly #fabric: Fabric;
  readonly #ip: string;
  readonly #sessions = new Map<TcpConnection, Session>();
  readonly #handlers = new Map<string, (channel: Channel) => void>();
  readonly #topics = new Map<string, (message: Uint8Array, from: string) => void>();
  #gossipPeers: readonly string[] = [];
  #hasDialled = false;
  #closed: Promise<void> | undefined;

  constructor(fabric: Fabric, endpoint: Endpoint, { peerId, ip, address }: HostIdentity) {
    this.peerId = peerId;
    this.address = address;
    this.endpoint = endpoint;
    this.#fabric = fabric;
    this.#ip = ip;
    const gossip: Gossip = {
      setPeers: (peerIds) => {
        this.#gossipPeers = peerIds;
      },
      publish: (topic, message) => this.#publish(topic, message),
      subscribe: (topic, onMessage) => void this.#topics.set(topic, onMessage),
    };
    this.gossip = address === undefined ? undefined : gossip;
  }

  handle(protocol: string, onChannel: (channel: Channel) => void): void {
    if (this.#handlers.has(protocol)) throw new Error(`${protocol} already has a handler`);
    this.#handlers.set(protocol, onChannel);
  }

  async dial(address: string, protocol: string, { peerId, signal }: DialOptions): Promise<Channel> {
    // As the real host does, this throws INVALID_ADDRESS even if a connection exists.
    parseAddress(address);
    const existing = this.#sessionWith(peerId);
    if (existing !== undefined) {
      // If the existing connection does not answer in time, reset it and dial a new one below.
      const silence = this.endpoint.incarnation.after(defaultHostLimits.streamTimeoutMs, () =>
        existing.connection.reset(),
      );
      try {
        return await this.#open(existing, address, protocol, signal, () => silence.cancel());
      } catch (error) {
        if (signal?.aborted === true || existing.connection.isOpen) throw error;
      }
    }
    const session = await this.#connect(address, peerId, signal);
    session.isTransient = peerId === undefined;
    return this.#open(session, address, protocol, signal).finally(() => closeIfUnused(session));
  }

  close(): Promise<void> {
    this.#closed ??= this.#stop();
    return this.#closed;
  }

  async #stop(): Promise<void> {
    await Promise.all([...this.#sessions.values()].flatMap(({ channels }) => [...channels].map((one) => one.close())));
    this.#fabric.unregister(this);
    for (const connection of [...this.connections]) connection.reset();
  }

  #sessionWith(peerId: string | undefined): Session | undefined {
    for (const session of this.#sessions.values()) if (session.peer.peerId === peerId) return session;
    return undefined;
  }

  async #connect(address: string, expected: string | undefined, signal: DialOptions['signal']): Promise<Session> {
    if (this.#closed !== undefined) throw new TransportError({ code: 'CLOSED', problem: 'the transport is closed' });
    const fabric = this.#fabric;
    const { name, incarnation } = this.endpoint;
    const peer = fabric.listenerAt(address);
    const to = peer?.endpoint.name ?? name;
    if (peer === undefined || fabric.link(name, to).state === 'broken' || fabric.link(to, name).state === 'broken') {
      return this.#await(address, signal, undefined, (_resolve, reject) => {
        if (peer === undefined && !fabric.refusesDial()) return;
        incarnation.after(fabric.latencyMs(), () => reject(unreachable(address, 'connection refused')));
      });
    }
    if (this.address === undefined && this.#hasDialled) fabric.onReconnect(to);
    this.#hasDialled = true;
    const connection = new TcpConnection(fabric, this.endpoint, peer.endpoint);
    this.#track(connection);
    peer.#track(connection.far);
    try {
      await this.#await<void>(address, signal, connection, (resolve) =>
        connection.send(() => {
          if (peer.peerId !== this.peerId) peer.#establish(connection.far, this);
          connection.far.send(resolve);
        }),
      );
      if (peer.peerId === this.peerId || (expected ?? peer.peerId) !== peer.peerId) {
        throw new TransportError({ code: 'WRONG_PEER', address, expected: expected ?? null, actual: peer.peerId });
      }
      if (!connection.isOpen) throw unreachable(address, 'connection reset');
      return this.#establish(connection, peer);
    } catch (error) {
      connection.reset();
      throw error;
    }
  }

  #track(connection: TcpConnection): void {
    this.connections.add(connection);
    connection.onClose(() => this.connections.delete(connection));
  }

  #establish(connection: TcpConnection, peer: SimulatedHost): Session {
    const session: Session = { connection, peer, channels: new Set(), isTransient: false };
    this.#sessions.set(connection, session);
    connection.onClose(() => {
      this.#sessions.delete(connection);
      // As in libp2p, report the disconnect after the channels have closed.
      this.endpoint.incarnation.after(0, () => this.#sessionWith(peer.peerId) ?? this.onPeerDisconnect?.(peer.peerId));
    });
    return session;
  }

  /** @param onResponse called when the far end has answered, even if the caller has given up */
  #open(
    session: Session,
    address: string,
    protocol: string,
    signal: DialOptions['signal'],
    onResponse?: () => void,
  ): Promise<Channel> {
    const { connection, peer } = session;
    return this.#await(address, signal, connection, (resolve, reject) => {
      const near = this.#createChannel(session, protocol);
      const onRefused = () => {
        onResponse?.();
        const error = new TransportError({ code: 'PROTOCOL_NOT_SUPPORTED', address, protocol });
        reject(error);
        near.abort(error);
      };
      const onAccepted = () => {
        onResponse?.();
        if (!resolve(near)) near.abort(new TransportError({ code: 'ABORTED', problem: 'no longer needed' }));
      };
      connection.send(() => {
        const handler = peer.#handlers.get(protocol);
        const farSession = peer.#sessions.get(connection.far);
        if (handler === undefined || farSession === undefined) return connection.far.send(onRefused);
        const far = peer.#createChannel(farSession, protocol);
        near.far = far;
        far.far = near;
        connection.far.send(onAccepted);
        handler(far);
      });
    });
  }

  #createChannel(session: Session, protocol: string): SimulatedChannel {
    const { connection, peer, channels } = session;
    const loopback = this.#ip === '127.0.0.1' && peer.#ip === this.#ip;
    const remote = { peerId: peer.peerId, address: peer.address ?? `${peer.#ip}:0`, loopback };
    const channel = new SimulatedChannel(connection, this.peerId, remote, this.#fabric.channelPorts(protocol), () => {
      channels.delete(channel);
      closeIfUnused(session);
    });
    channels.add(channel);
    return channel;
  }

  /**
   * Awaits one round trip of a dial. Rejects when the connection closes or the caller gives up.
   * @param begin gets a `resolve` that returns false if the wait has already ended
   */
  #await<T>(
    address: string,
    signal: DialOptions['signal'],
    connection: TcpConnection | undefined,
    begin: (resolve: (value: T) => boolean, reject: (error: Error) => void) => void,
  ): Promise<T> {
    return new Promise((resolve, reject) => {
      let isPending = true;
      const settle = (): boolean => {
        const wasPending = isPending;
        isPending = false;
        timer?.cancel();
        unsubscribe?.();
        signal?.removeEventListener('abort', giveUp);
        return wasPending;
      };
      const fail = (error: Error): void => void (settle() && reject(error));
      const giveUp = (): void => fail(givenUp(address, signal));
      const timer = signal ? undefined : this.endpoint.incarnation.after(defaultHostLimits.dialTimeoutMs, giveUp);
      const unsubscribe = connection?.onClose(() => fail(unreachable(address, 'connection reset')));
      signal?.addEventListener('abort', giveUp);
      if (signal?.aborted === true) giveUp();
      else if (connection?.isOpen === false) fail(unreachable(address, 'connection reset'));
      else if (this.endpoint.incarnation.isAlive) {
        begin((value) => {
          resolve(value);
          return settle();
        }, fail);
      }
    });
  }

  /**
   * Sends directly to each connected gossip peer that subscribes to the topic, like gossipsub's flood publishing. Peers
   * do not relay.
   */
  #publish(topic: string, message: Uint8Array): void {
    checkGossipSize(message);
    if (!this.endpoint.incarnation.isAlive) return;
    for (const session of this.#sessions.values()) {
      const { connection, peer } = session;
      if (!peer.#topics.has(topic) || session !== this.#sessionWith(peer.peerId)) continue;
      if (!this.#gossipPeers.includes(peer.peerId) || !peer.#gossipPeers.includes(this.peerId)) continue;
      connection.send(() => peer.#topics.get(topic)?.(message, this.peerId), message.length);
    }
  }
}

function closeIfUnused({ connection, channels, isTransient }: Session): void {
  if (isTransient && channels.size === 0) connection.reset();
}

function unreachable(address: string, problem: string): TransportError {
  return new TransportError({ code: 'UNREACHABLE', address, problem });
}

function givenUp(address: string, signal: AbortSignal | undefined): TransportError {
  return signal === undefined || Object(signal.reason).name === 'TimeoutError'
    ? unreachable(address, 'timed out')
    : new TransportError({ code: 'ABORTED', problem: `the connection attempt to ${address} was aborted` });
}

/**
 * The network interfaces that the rest of Holdfast uses: hosts that open long-lived channels of frames to each other.
 * The libp2p host and the simulator implement them.
 */

/** The remote end of a channel, as authenticated by the encrypted connection. */
export interface Remote {
  /**
   * The peer's identity in libp2p's text form. For a client that connects without libp2p, it is the TLS channel binding
   * instead: a value that is unique to this connection and known to both ends.
   */
  readonly peerId: string;
  /** `host:port` of the peer as seen here. */
  readonly address: string;
  /** The peer is on this machine's loopback interface. */
  readonly loopback: boolean;
}

/** One long-lived, ordered stream of length-prefixed frames, encrypted unless it is in-process. */
export interface Channel {
  readonly remote: Remote;
  /**
   * The size limit of incoming frames; a larger frame closes the channel. It starts at the host's limit. Raising it
   * above that also raises the limit of `send`.
   */
  frameBytesMax?: number;
  /**
   * This end's ID, which the peer sees as `remote.peerId`. Authentication proofs are bound to this ID, so a man in the
   * middle cannot relay a login.
   */
  readonly selfId?: string;
  /**
   * Queues one frame made of `parts`; they are not copied, so do not change them. The frames of one event loop turn are
   * written together, as far as flow control allows. Nothing is sent after the channel has closed.
   */
  send(...parts: Uint8Array[]): void;
  /** Bytes accepted by `send` and not yet written to the connection. The caller must bound this. */
  readonly queuedBytes: number;
  /** Called when a large send queue has drained below 512 KiB (1 MiB for an in-process channel). */
  onDrain: (() => void) | undefined;
  /**
   * Called with each frame, in order. The bytes stay valid after the call. Frames that arrive before this handler is
   * set are buffered.
   */
  onFrame: ((frame: Uint8Array) => void) | undefined;
  /** Called when part of a frame has arrived, with the number of bytes allocated for it so far. */
  onPartialFrame?: ((sizeBytes: number) => void) | undefined;
  /** Called once. `error` is undefined after a graceful close. */
  onClose: ((error: Error | undefined) => void) | undefined;
  /** Raises the receive window, which gives this channel more of the bandwidth of a shared connection. */
  widenWindow?(): void;
  /** Stops `onFrame` calls until `resume`. Flow control then stops the sender. */
  pause(): void;
  resume(): void;
  /** Sends what is queued, then closes. */
  close(): Promise<void>;
  /** Closes at once and drops what is queued. */
  abort(error: Error): void;
}

/** Opens channels. */
export interface Dialler {
  /** This end's identity. Undefined for a client without libp2p, which has a separate `selfId` for each channel. */
  readonly peerId?: string;
  /**
   * Opens a channel. `address` is `host:port` or a multiaddr, with or without a peer id.
   * @param options.peerId refuse the connection unless the peer has this identity
   * @throws {TransportError} `INVALID_ADDRESS`, `UNREACHABLE`, `PROTOCOL_NOT_SUPPORTED`, `WRONG_PEER`, `ABORTED`,
   *   `CLOSED`
   */
  dial(address: string, protocol: string, options: { peerId?: string; signal?: AbortSignal }): Promise<Channel>;
  close(): Promise<void>;
}

export interface Host extends Dialler {
  readonly peerId: string;
  /** `host:port` this host listens on; undefined for one that only dials. */
  readonly address: string | undefined;
  /**
   * Accepts channels of one protocol.
   * @param options.anyone also accept clients that connect without libp2p and have no peer ID. Default false.
   */
  handle(protocol: string, onChannel: (channel: Channel) => void, options?: { readonly anyone?: boolean }): void;
  /** Called when the last connection to a peer closes. The death of a peer's process is noticed within milliseconds. */
  onPeerDisconnect: ((peerId: string) => void) | undefined;
  /** Best-effort broadcasts to subscribed peers. Undefined unless the host listens and has gossip enabled. */
  readonly gossip: Gossip | undefined;
}

/** Broadcasts signed messages to subscribed peers. Meant for a few messages a second. Each arrives at most once. */
export interface Gossip {
  /** The only peers with which messages are exchanged; initially none. Streams of other peers are reset. */
  setPeers(peerIds: readonly string[]): void;
  publish(topic: string, message: Uint8Array): void;
  subscribe(topic: string, onMessage: (message: Uint8Array, from: string) => void): void;
}

/** Resource limits of one host. The defaults suit a few dozen nodes and a thousand clients. */
export interface HostLimits {
  /** Longest frame that may be sent or received, unless a channel overrides the limit. */
  readonly frameBytesMax: number;
  /**
   * The limit on open connections, applied separately to libp2p connections and clients' plain TLS connections. More
   * are refused.
   */
  readonly connectionsMax: number;
  /** Limit on connections in their handshake. It must be so high that a flood of idle sockets cannot lock out peers. */
  readonly pendingConnectionsMax: number;
  /** New connections from one IP address in a second. */
  readonly connectionsPerSecondMax: number;
  /** An incoming connection is closed if its handshake takes longer than this. */
  readonly handshakeTimeoutMs: number;
  /** The timeout for connecting to a peer. A caller's `AbortSignal` replaces it, but cannot extend a libp2p dial. */
  readonly dialTimeoutMs: number;
  /** If opening a stream on a reused connection takes this long, the connection is closed and redialled. */
  readonly streamTimeoutMs: number;
  /** Open streams of one protocol on one connection. */
  readonly streamsPerProtocolMax: number;
}

export const defaultHostLimits: HostLimits = {
  frameBytesMax: 4 * 1_048_576,
  connectionsMax: 4_096,
  pendingConnectionsMax: 2_048,
  connectionsPerSecondMax: 2_000,
  handshakeTimeoutMs: 3_000,
  dialTimeoutMs: 5_000,
  streamTimeoutMs: 3_000,
  streamsPerProtocolMax: 256,
};

/** The size limit of a gossip message. A typical one has a few hundred bytes. */
export const GOSSIP_BYTES_MAX = 65_536;

/** @throws {RangeError} */
export function checkGossipSize({ length }: Uint8Array): void {
  if (length > GOSSIP_BYTES_MAX) throw new RangeError(`a gossip message must not exceed ${GOSSIP_BYTES_MAX} bytes`);
}

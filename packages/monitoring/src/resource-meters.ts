/** A node's escalating responses to memory pressure. */
export type MemoryStep = 'ok' | 'shrinking-caches' | 'disconnecting-clients' | 'refusing-writes';

/** The state of the memory budget, as of its last check. */
export class MemoryMeter {
  /** Infinite if the node has no budget. Nothing is measured then. */
  limitBytes = Number.POSITIVE_INFINITY;
  usedBytes = 0;
  /** The size of all clients' buffers. */
  clientBytes = 0;
  step: MemoryStep = 'ok';
  cacheShrinks = 0;
  disconnectedClients = 0;
  /** How often the node began to refuse writes. */
  writeRefusals = 0;
}

export type ListenerName = 'native' | 'redis' | 'sentinel' | 'http';

export interface ListenerCounts {
  /** Open connections, excluding those accepted above the limit to serve administrators. */
  open: number;
  /** The listener's current connection limit. It varies because all listeners share the process's file descriptors. */
  readonly max: number;
  /** Connections that arrived while the listener was at its limit. */
  rejected: number;
  /** Failed handshakes and refused client certificates. The listener for Holdfast's native protocol does not count them. */
  readonly tlsFailures?: number;
}

export class ConnectionMeter {
  /** The file descriptor limit of the process; infinite if unknown. */
  descriptorsMax = Number.POSITIVE_INFINITY;
  readonly listeners = new Map<ListenerName, ListenerCounts>();
}

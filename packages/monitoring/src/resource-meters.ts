/** What a node does about its memory use. Each step includes those before it. */
export type MemoryStep = 'ok' | 'shrinking-caches' | 'disconnecting-clients' | 'refusing-writes';

/** The state of the memory budget, as of its last check. */
export class MemoryMeter {
  /** Infinite if the node has no budget. Nothing is measured then. */
  limitBytes = Number.POSITIVE_INFINITY;
  usedBytes = 0;
  /** Of the buffers of all clients. */
  clientBytes = 0;
  step: MemoryStep = 'ok';
  cacheShrinks = 0;
  disconnectedClients = 0;
  /** How often the node began to refuse writes. */
  writeRefusals = 0;
}

export type ListenerName = 'native' | 'redis' | 'sentinel' | 'http';

export interface ListenerCounts {
  /** Without the connections that are reserved for administrators. */
  open: number;
  /** The most that it can have, given those of the other listeners now. */
  readonly max: number;
  /** Connections that arrived at the limit. */
  rejected: number;
  /** Failed handshakes and refused client certificates. The native listener does not count them. */
  readonly tlsFailures?: number;
}

export class ConnectionMeter {
  /** The file descriptor limit of the process; infinite if unknown. */
  descriptorsMax = Number.POSITIVE_INFINITY;
  /** The listeners that this node has. */
  readonly listeners = new Map<ListenerName, ListenerCounts>();
}

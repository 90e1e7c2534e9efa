import type { Authentication, Backend } from '@holdfast/frontend';
import type { ClusterAccess } from './access/cluster-access.ts';
import type { SharedState } from './cluster/shared-state.ts';

/** The Redis listener of another node. */
export interface OtherListener {
  /** `host:port` */
  readonly address: string;
  /** Whether the operator has declared the address reachable by all clients. */
  readonly isAdvertised: boolean;
}

/** How a proxy describes itself to clients of Redis Cluster. */
export interface ClusterMode {
  /** `host:port`. Default: the local address of each client's connection. */
  readonly advertise?: string | undefined;
  /** Whether the listener uses TLS. */
  readonly isEncrypted?: boolean;
}

/**
 * The health that INFO reports. A `draining` node still serves, but wants no new clients. A `not_ready` node refuses
 * requests, for example during startup.
 */
export type Health = 'ready' | 'draining' | 'no_quorum' | 'not_ready';

/**
 * The node or proxy that serves a Redis listener. It can be called at any time, even while a node starts or rebuilds its
 * storage engine.
 */
export interface RedisBackend extends Omit<Backend, 'authenticator'> {
  readonly authenticator: Authentication;
  readonly cluster: ClusterAccess;
  /** Default: the listener answers as a standalone Redis. */
  readonly clusterMode?: ClusterMode | undefined;
  readonly shared: SharedState;
  readonly health: () => Health;
  /** Whether the node has had no leader for at least 3 seconds, and reaches too few voters to elect one. */
  readonly isCutOff: () => boolean;
  /** Lists the Redis listeners of the other serving nodes. Never rejects. */
  readonly otherListeners: () => Promise<readonly OtherListener[]>;
  /** Defers `run` until this event loop turn has read all available input. */
  readonly soon: (run: () => void) => void;
  readonly random: () => number;
  /** The cluster's wall-clock time, in Unix milliseconds. */
  readonly timeMs: number;
}

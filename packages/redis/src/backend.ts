import type { Authentication, Backend } from '@holdfast/frontend';
import type { ClusterAccess } from './access/cluster-access.ts';
import type { SharedState } from './cluster/shared-state.ts';

/** The Redis port of another node. */
export interface OtherPort {
  /** `host:port` */
  readonly address: string;
  /** The operator has said that all clients reach it there. */
  readonly isAdvertised: boolean;
}

/**
 * As INFO reports it. A node that is `draining` still serves, but wants no new clients. One that is `not_ready` is
 * starting, installing a snapshot or leaving the cluster.
 */
export type Health = 'ready' | 'draining' | 'no_quorum' | 'not_ready';

/** The node behind the port. It can be asked at any time, also while the node starts or builds its engine again. */
export interface RedisBackend extends Omit<Backend, 'authenticator'> {
  readonly authenticator: Authentication;
  readonly cluster: ClusterAccess;
  readonly shared: SharedState;
  readonly health: () => Health;
  /** It has had no leader for longer than a request waits, and is connected to too few voters to elect one. */
  readonly isCutOff: () => boolean;
  /** Of the other nodes that serve now. It never fails. */
  readonly otherPorts: () => Promise<readonly OtherPort[]>;
  /** Runs once all that is ready in this turn of the event loop has been read. */
  readonly soon: (run: () => void) => void;
  readonly random: () => number;
  /** The time on the members' wall clocks. */
  readonly timeMs: number;
}

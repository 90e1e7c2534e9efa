import type { Authentication, Backend, Requester } from '@holdfast/frontend';
import type { SharedState } from './cluster/shared-state.ts';
import type { ChangeSource } from './messages/change-feed.ts';
import type { Publication } from './messages/channels.ts';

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

/** What a proxy gets from the nodes, where a node uses its own replica and its peers. */
interface RemoteCluster {
  readonly changes: ChangeSource;
  /** Resolves when a node has the current subscriptions of the caller's token, or none could be reached. */
  announceSubscriptions(requester: Requester): Promise<void>;
  /** Sends a message at most once, and resolves to the number of its receivers. */
  publish(requester: Requester, publication: Publication): Promise<number>;
}

/** The node behind the port. It can be asked at any time, also while the node starts or builds its engine again. */
export interface RedisBackend extends Omit<Backend, 'authenticator'> {
  readonly authenticator: Authentication;
  /** Set in a proxy. */
  readonly remote?: RemoteCluster;
  readonly shared: SharedState;
  readonly health: () => Health;
  /** It has had no leader for longer than a request waits, and is connected to too few voters to elect one. */
  readonly isCutOff: () => boolean;
  /** Of the other nodes that serve now. It never fails. */
  readonly otherPorts: () => Promise<readonly OtherPort[]>;
  /** Hands a message to the subscribers of the other nodes, at most once. */
  readonly publishElsewhere: (publication: Publication) => void;
  /** Runs once all that is ready in this turn of the event loop has been read. */
  readonly soon: (run: () => void) => void;
  readonly random: () => number;
  /** The time on the members' wall clocks. */
  readonly timeMs: number;
}

import type { Client } from '@holdfast/client';
import type { ClientEntrance, EmbeddedClientOptions } from './clients/embedded-client.ts';

/** A node that serves. */
export interface RunningNode {
  readonly name: string;
  readonly peerId: string;
  /** `host:port` it listens on. */
  readonly address: string;
  /** `host:port` at which others reach it. */
  readonly advertised: string;
  readonly clusterId: string;
  /** `host:port` at which others reach its HTTP; absent when it does not. */
  readonly http?: string;
  /** `host:port` at which it answers the Redis protocol; absent when it does not. */
  readonly redis?: string;
  /** Resolves with what went wrong when the node cannot go on; `stop` must be called all the same. */
  readonly failed: Promise<Error>;
  /** Hands over, leaves in order, and lets go of the data directory. */
  stop(): Promise<void>;
}

/** A node in the application's own process. */
export interface EmbeddedNode extends ServingNode {
  /**
   * Replaces `token` and `nextToken`. Connections that use neither secret are closed.
   * @throws {RequestError} VALIDATION for an empty secret, or if the node was started without one
   */
  setRootSecrets(current: Uint8Array, next?: Uint8Array): void;
}

export interface ServingNode extends RunningNode {
  /**
   * A client that reaches this node without the network, and the others through it. Closed with the node, if not before.
   */
  client(options?: EmbeddedClientOptions): Client;
}

/** One life of a node, from a start to a stop; a node whose engine is damaged has another after it. */
export interface NodeLife extends RunningNode {
  readonly entrance: ClientEntrance;
}

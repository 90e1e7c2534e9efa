import type { Client } from '@holdfast/client';
import type { EmbeddedClientOptions, LocalEndpoint } from './clients/embedded-client.ts';

/** A node that is serving requests. */
export interface RunningNode {
  readonly name: string;
  readonly peerId: string;
  /** Listen address, as `host:port`. */
  readonly address: string;
  /** Advertised address, as `host:port`. */
  readonly advertised: string;
  readonly clusterId: string;
  /** Advertised `host:port` of the HTTP listener, if enabled. */
  readonly http?: string;
  /** `host:port` of the Redis listener, if enabled. */
  readonly redis?: string;
  /** Resolves with the cause when the node fails fatally. You must still call `stop`. */
  readonly failed: Promise<Error>;
  /** Transfers leadership, shuts down gracefully and unlocks the data directory. */
  stop(): Promise<void>;
}

/** A node in the application's own process. */
export interface EmbeddedNode extends ServingNode {
  /**
   * Replaces the root secrets (the full-access credentials), which the `token` and `nextToken` options set at startup.
   * Connections that authenticated with any other root secret are closed.
   * @throws {RequestError} VALIDATION for an empty secret, or if the node was started without one
   */
  setRootSecrets(current: Uint8Array, next?: Uint8Array): void;
}

export interface ServingNode extends RunningNode {
  /** Creates a client that connects to this node in-process. It is closed automatically when the node stops. */
  client(options?: EmbeddedClientOptions): Client;
}

/** One run of a node, from start to stop. A node restarts in-process if its storage engine is damaged or out of space. */
export interface NodeIncarnation extends RunningNode {
  readonly endpoint: LocalEndpoint;
}

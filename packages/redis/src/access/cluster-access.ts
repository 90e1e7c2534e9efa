import type { ClientApi } from '@holdfast/client';
import type { Principal, Requester } from '@holdfast/frontend';
import type { Answers } from '@holdfast/protocol';
import type { WaitQueue } from '../blocking/waiter.ts';
import type { SharedState } from '../cluster/shared-state.ts';
import type { Call } from '../commands/call.ts';
import type { ExecutionEnvironment } from '../execution/keyspace.ts';
import type { Run, Unit } from '../execution/unit.ts';
import type { ChangeSource } from '../messages/change-feed.ts';
import type { Publication } from '../messages/channels.ts';
import type { Reply } from '../protocol/reply.ts';
import type { ProtocolVersion } from '../protocol/reply-writer.ts';
import type { Statistics } from '../statistics.ts';
import type { TrackedClient } from '../tracking/client-tracker.ts';

/** The connection that has sent a command. */
export interface Caller extends Pick<TrackedClient, 'tracker'> {
  readonly requester: Requester;
  readonly version: ProtocolVersion;
  readonly subscriptions: number;
  readonly server: Statistics & { readonly shared: SharedState };
}

export interface ReadPorts {
  readonly environment: ExecutionEnvironment;
  /** Sends a batch of read commands to the leader, which executes them like writes. */
  readonly sendToLeader: (run: Run) => void;
}

/**
 * How the Redis front end reaches the cluster. On a node, `LocalAccess` uses the replica and its peers. In a proxy,
 * `RemoteAccess` sends client operations to the nodes.
 */
export interface ClusterAccess {
  readonly changes: ChangeSource;
  /** The source of keyspace notifications. Undefined in a proxy, which receives them through `changes`. */
  readonly watcher: Pick<ClientApi, 'watch'> | undefined;
  /** Whether reads currently use a replica in this process. */
  readonly hasLocalState: boolean;

  /** Executes a batch of read-only commands. */
  read(run: Run, ports: ReadPorts): void;
  /** On a proxy, makes a batch's misses wait for the `expired` events, which arrive separately. */
  withEventsFirst?(run: Run): Run;
  /** Encodes commands as the input of the `execute` request that runs them on the leader. */
  encode(principal: Principal, units: readonly Unit[]): Uint8Array;
  readonly mayRunScript: (call: Call) => boolean;

  /** Returns the revision and expiry times that WATCH records for these keys. */
  watch(requester: Requester, ids: readonly string[]): Promise<Answers['redis-watch']>;
  /** Keeps the keys whose Redis type is `type`. */
  ofType(requester: Requester, ids: readonly string[], type: string): Promise<readonly string[]>;
  /**
   * Reads the sizes of the keys that blocking pops wait for.
   * @param newcomers the clients that have just begun to wait; a proxy first subscribes to key changes, so that they
   *   miss none
   */
  queueSizes(queues: readonly WaitQueue[], newcomers: readonly Requester[]): Promise<Map<WaitQueue, number>>;
  /** A log index that includes the caller's writes. */
  writtenIndex(requester: Requester): Promise<number>;

  /** @param ownText returns this process's own INFO text */
  info(session: Caller, args: readonly Buffer[], ownText: () => string): Promise<string>;
  script(session: Caller, args: readonly Buffer[]): Promise<Reply>;
  pubsub(session: Caller, args: readonly Buffer[]): Reply | Promise<Reply>;
  /**
   * Tells a node that a proxy refused an unsupported command, because `holdfast doctor` collects such refusals only
   * from nodes.
   */
  reportUnsupported?(session: Caller, name: string): void;

  /** Delivers a message at most once, and returns the number of its receivers. */
  publish(requester: Requester, publication: Publication): number | Promise<number>;
  /** Publishes a message from a script or transaction, without waiting. */
  deliver(requester: Requester, publication: Publication): void;
  /** Resolves when all responsive nodes have the caller's current subscriptions in their subscriber counts. */
  announceSubscriptions(requester: Requester): Promise<unknown>;
  /**
   * Call after a connection authenticates with another token. Resubscribes to key changes and pub/sub messages under
   * that token. Resolves even on failure.
   */
  onTokenChange(session: Caller): Promise<void>;
}

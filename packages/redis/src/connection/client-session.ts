import type { Principal, Requester, Sender } from '@holdfast/frontend';
import type { RedisBackend } from '../backend.ts';
import type { Waiter } from '../blocking/waiter.ts';
import type { WatchedKey } from '../execution/keyspace.ts';
import type { SlowRuns } from '../execution/slow-runs.ts';
import type { ChangeSource } from '../messages/change-feed.ts';
import type { Channels } from '../messages/channels.ts';
import type { KeyEvents } from '../messages/key-events.ts';
import type { ProtocolVersion } from '../protocol/reply-writer.ts';
import type { SlowLogNumbers } from '../slow-log-numbers.ts';
import type { Statistics } from '../statistics.ts';
import type { TrackedClient } from '../tracking/client-tracker.ts';
import type { Tracking } from '../tracking/tracking.ts';
import type { IdleTimeout } from './idle-timeout.ts';
import type { Login } from './login.ts';
import type { ReplyMode } from './reply-mode.ts';
import type { Transaction } from './transaction.ts';

/** The state of one client connection, as commands see it. */
export interface ClientSession extends TrackedClient {
  readonly id: number;
  readonly server: ServerContext;
  /** The client's `host:port`. */
  readonly address: string;
  /** The server's `host:port`. */
  readonly localAddress: string;
  readonly createdMs: number;
  /** The time since the client last sent data. */
  readonly idleMs: number;
  /** The client awaits a reply or messages, so it does not count as idle. */
  readonly isWaiting: boolean;
  /** Memory held by requests that have no reply yet, and by an open transaction. */
  readonly inputBytes: number;
  /** Replies and messages that the client has not read. */
  readonly outputBytes: number;
  /** Input and output bytes, plus the memory of subscriptions, watched keys and CLIENT TRACKING. */
  readonly bufferBytes: number;
  /** Whether the client connected over loopback. */
  readonly isNear: boolean;
  /** Undefined while the client must still authenticate. */
  readonly principal: Principal | undefined;
  /** Submits requests as `principal`. @throws {ReplyError} NOAUTH */
  readonly requester: Requester;
  readonly login: Login;
  readonly sender: Sender;
  readonly lastReadAtMs: number;
  version: ProtocolVersion;
  database: number;
  name: string;
  libraryName: string;
  libraryVersion: string;
  lastCommand: string;
  readonly replyMode: ReplyMode;
  /** Set by CLIENT NO-TOUCH. */
  isNoTouch: boolean;
  /** Set between MULTI and EXEC. */
  transaction: Transaction | undefined;
  readonly watched: Map<string, WatchedKey>;
  /** The blocking command in progress. */
  readonly waiter: Waiter | undefined;
  /** The client or the node is closing the connection. */
  readonly isEnding: boolean;
  subscriptions: number;
  /**
   * Set if the client has asked to be redirected by a MOVING push before this node stops. `database` was the selected
   * database when it asked.
   */
  moving: { readonly wantsAddress: boolean; readonly database: number } | undefined;
  unsubscribe(): void;
  /** Closes the connection after the pending replies. */
  close(): void;
  /** Closes the connection at once. */
  destroy(): void;
}

/** The state and services that all connections of a listener share. */
export interface ServerContext extends Pick<RedisBackend, 'shared' | 'cluster'>, Statistics {
  readonly backend: RedisBackend;
  readonly channels: Channels;
  readonly changes: ChangeSource;
  readonly keyEvents: KeyEvents;
  readonly idleTimeout: IdleTimeout;
  readonly slowRuns: SlowRuns;
  readonly slowLogNumbers: SlowLogNumbers;
  readonly tracking: Tracking;
  readonly sessions: ReadonlyMap<number, ClientSession>;
  /** 40 random hexadecimal digits, new at each start. */
  readonly runId: string;
  readonly tcpPort: () => number;
  readonly startedMs: number;
}

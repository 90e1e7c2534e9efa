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
import type { TrackedClient } from '../tracking/tracker.ts';
import type { Tracking } from '../tracking/tracking.ts';
import type { IdleTimeout } from './idle-timeout.ts';
import type { Login } from './login.ts';
import type { Transaction } from './transaction.ts';

/** What one connection has told of itself, and where it stands. */
export interface ClientSession extends TrackedClient {
  readonly id: number;
  readonly port: PortFacts;
  /** `host:port` of the other end. */
  readonly address: string;
  /** That of this end. */
  readonly localAddress: string;
  readonly bornMs: number;
  /** Since it last sent something. */
  readonly idleMs: number;
  /** It waits for a reply or for messages, so its silence does not make it idle. */
  readonly isWaiting: boolean;
  /** Memory held by requests that have no reply yet, and by an open transaction. */
  readonly inputBytes: number;
  /** Replies and messages that the client has not read. */
  readonly outputBytes: number;
  /** Both, with subscriptions and watched keys. */
  readonly bufferBytes: number;
  /** It connected over loopback. */
  readonly isNear: boolean;
  /** Undefined until it has authenticated. */
  readonly principal: Principal | undefined;
  /** Submits requests as that principal. @throws {ReplyError} NOAUTH */
  readonly requester: Requester;
  readonly login: Login;
  readonly sender: Sender;
  /** When its last bytes were read. */
  readonly lastReadAtMs: number;
  version: ProtocolVersion;
  database: number;
  name: string;
  libraryName: string;
  libraryVersion: string;
  lastCommand: string;
  /** Between MULTI and EXEC. */
  transaction: Transaction | undefined;
  readonly watched: Map<string, WatchedKey>;
  /** The blocking command in progress. */
  readonly waiter: Waiter | undefined;
  /** The client or the node is closing it. */
  readonly isEnding: boolean;
  /** Channels and patterns that it listens to. */
  subscriptions: number;
  /** It wants to be told before this node stops; with the database that it had when it said so. */
  moving: { readonly wantsAddress: boolean; readonly database: number } | undefined;
  /** Ends all its subscriptions. */
  unsubscribe(): void;
  /** Ends it when all that was asked before has its reply. */
  close(): void;
  /** Ends it at once. */
  destroy(): void;
}

/** What commands are told of the port. */
export interface PortFacts extends Pick<RedisBackend, 'shared' | 'cluster'>, Statistics {
  readonly backend: RedisBackend;
  readonly channels: Channels;
  readonly changes: ChangeSource;
  readonly keyEvents: KeyEvents;
  readonly idleTimeout: IdleTimeout;
  readonly slowRuns: SlowRuns;
  readonly slowLogNumbers: SlowLogNumbers;
  readonly tracking: Tracking;
  readonly sessions: ReadonlyMap<number, ClientSession>;
  /** Random, of 40 hexadecimal digits: it changes with each start. */
  readonly runId: string;
  readonly tcpPort: () => number;
  readonly startedMs: number;
}

/** The queries between members. To add one, define it here and call `PeerQueries.handle`. */
import { parts } from '@holdfast/protocol';
import type { LogIndex, NodeId } from '@holdfast/raft';
import type { NumberedPublication, OtherListener } from '@holdfast/redis';
import type { CopyBatch, CopyRequest } from '@holdfast/sessions';
import { joinReply, joinRequest, member } from '../membership/join-protocol.ts';
import type { Member } from '../membership/member-directory.ts';
import {
  added,
  boolean,
  bytes,
  each,
  integer,
  list,
  mapped,
  members,
  nested,
  orNull,
  type Part,
  text,
} from './schema.ts';

interface Query<Request, Response> {
  readonly request: Part<Request>;
  readonly response: Part<Response>;
  /** Includes the dial. */
  readonly timeoutMs: number;
}

function query<Q, R>(timeoutMs: number, request: Part<Q>, response: Part<R>): Query<Q, R> {
  return { request, response, timeoutMs };
}

/** The node that Sentinels report as the master. */
export interface MasterChoice {
  /** Incremented whenever a new master is chosen. The highest epoch wins. */
  readonly epoch: number;
  readonly nodeId: NodeId;
  readonly address: string;
}

export interface SentinelReport {
  /** `host:port` of the sender's Redis port. Null if it has none, or should not receive clients now. */
  readonly redis: string | null;
  readonly sentinel: string | null;
  /** The sender's candidates for master, among itself and the nodes that it hears from. */
  readonly inService?: readonly NodeId[] | undefined;
  readonly master?: MasterChoice | undefined;
  /** The names by which clients know the master. */
  readonly names?: readonly string[] | undefined;
}

const empty = members<Record<never, never>>({});
const address = mapped(
  text,
  (value: string | null) => value ?? '',
  (wire) => wire || null,
);
const sentinelReport = members<SentinelReport>({
  redis: address,
  sentinel: address,
  inService: added(nested(each(integer))),
  master: added(nested(members<MasterChoice>({ epoch: integer, nodeId: integer, address: text }))),
  names: added(nested(each(text))),
});
const otherListener = mapped(
  parts.trailing(members<OtherListener>({ address: text, isAdvertised: boolean })),
  (listener: OtherListener | null) => listener ?? undefined,
  (listener) => listener ?? null,
);
const numbered = members<NumberedPublication>({
  publisher: text,
  number: integer,
  database: parts.integerOrNull,
  isSharded: boolean,
  channel: mapped(
    bytes,
    (channel: Buffer) => channel,
    (wire) => Buffer.from(wire),
  ),
  message: bytes,
});
const confirmed = members({ configurationIndex: integer, member: nested(member) });
const confirmation: Part<{ readonly configurationIndex: LogIndex; readonly member: Member } | null> = {
  write(value, to) {
    to.push(value !== null);
    if (value !== null) confirmed.write(value, to);
  },
  read: (from, name) => (from.boolean('found') ? confirmed.read(from, name) : null),
};
const copyRequest = members<CopyRequest>({
  afterRevision: integer,
  before: nested(members({ revision: integer, order: integer })),
});
const copyBatch = members<CopyBatch>({
  period: nested(members({ afterRevision: integer, revision: integer, sinceMs: parts.integerOrNull })),
  order: integer,
  pages: nested(each(bytes)),
});

export const queries = {
  /** Returns the shard hashes that the peer recorded at the `mark` log entry `index`. It first waits to apply that entry. */
  'hashes-at': query(5_000, members({ index: integer }), members({ shardHashes: parts.texts })),
  /** Whether the peer's replicated state contains this member. */
  'confirm-member': query(2_000, members({ nodeId: integer, peerId: text }), confirmation),
  /** One batch of the applied log entries after the one with `index` and `term`, at most up to `indexMax`. */
  'log-entries': query(
    5_000,
    members({ index: integer, term: integer, indexMax: integer }),
    members({ entries: list(members({ index: integer, term: integer, payload: bytes })) }),
  ),
  /** The peer's status and settings, for the health checks. */
  facts: query(2_000, empty, members({ json: text })),
  /** Tests whether large packets pass in both directions. */
  echo: query(2_000, members({ padding: bytes }), members({ padding: bytes })),
  /**
   * Reports that the sender's `echo` queries to the peer time out. The peer answers whether it can `echo` a third
   * member.
   */
  'packet-loss': query(4_000, members({ isOutOfService: boolean }), members({ hasWorkingPath: boolean })),
  slowlog: query(1_000, members({ limit: integer, token: parts.textOrNull, reset: boolean }), members({ json: text })),
  /** Searches the peer's own history of ended sessions. */
  history: query(1_000, members({ json: text }), members({ json: text })),
  /** Examines a bounded part of the peer's own history, for all users. */
  'history-scan': query(2_000, members({ json: text }), members({ json: text })),
  /** One batch of the peer's own history of ended sessions, for a gap in the sender's. */
  'history-pages': query(5_000, copyRequest, members({ batch: orNull(nested(copyBatch)) })),
  /** A join, forwarded to the leader. */
  'allocate-member': query(12_000, joinRequest, mapped(bytes, joinReply.encode, joinReply.decode)),
  /** Tells a peer that is about to be stopped to send its clients elsewhere. */
  drain: query(4_000, members({ forMs: integer }), empty),
  /** Returns the peer's Redis address, so that the sender can move its clients there, for example before it stops. */
  'redis-port': query(1_000, empty, otherListener),
  /** Exchanges Redis and Sentinel addresses, and the choice of the master. */
  'redis-endpoints': query(1_000, sentinelReport, sentinelReport),
  /**
   * Pub/sub messages for the peer's Redis subscribers. A node that has sent any sends an empty list at shutdown, to say
   * that no more follow.
   */
  'publish-numbered': query(3_000, members({ messages: each(numbered) }), empty),
  /** The peer responds once it has forwarded its pending pub/sub messages to the other members. */
  'flush-messages': query(2_000, empty, empty),
  /** The sender has dropped pub/sub messages for the peer, of which the latest was published `ageMs` ago. */
  'dropped-messages': query(2_000, members({ ageMs: integer }), empty),
  /** Accesses the peer's Redis state that is not in the Raft log, such as scripts and SCAN cursors. */
  'redis-state': query(1_000, members({ body: bytes }), bytes),
};

export type QueryKind = keyof typeof queries;
export type RequestOf<K extends QueryKind> = (typeof queries)[K] extends Query<infer Q, infer _> ? Q : never;
export type ResponseOf<K extends QueryKind> = (typeof queries)[K] extends Query<infer _, infer R> ? R : never;

/**
 * The binary envelopes of requests, between client and node and inside log entries. The client encodes a body once, as
 * msgpack, and nodes pass it on unchanged. "Log time" is the clock that timestamps log entries.
 */
import type { Actor } from '../actor.ts';
import type { Failure } from '../errors.ts';

/** Makes a write apply once, however often it is sent (Raft thesis §6.3). */
export interface RequestIdentity {
  /** 16 random bytes that identify the client across connections. */
  readonly clientId: Uint8Array;
  /** The log time at which the client ID was created, learned from the handshake. */
  readonly createdMs: number;
  /** Grows by one with every write of this client; starts at 1. */
  readonly sequence: number;
  /** The lowest sequence number that the client still waits for. Cached responses below it may be discarded. */
  readonly lowestUnanswered: number;
  /** Set for a write that can end a session. It plays no part in recognizing a retry. Logged from version 10. */
  readonly actor?: Actor | undefined;
}

export interface WireRequest {
  /** Chosen by the client, unique among its open requests on this channel; the reply repeats it. */
  readonly number: number;
  /** One of `operationCodes`. */
  readonly operationCode: number;
  /** How long the node may work on the request. */
  readonly timeoutMs: number;
  /** A write's sequence number; 0 for queries. */
  readonly sequence: number;
  readonly lowestUnanswered: number;
  /** A write that is read after this time, on the node's clock, waits for `confirm`. Only a proxy may set it. */
  readonly arriveByMs?: number | undefined;
  /** No other copy of this write was sent, so a policy may skip it. Only a proxy may set it. */
  readonly isFirstAttempt?: boolean | undefined;
  /** Why the client sends this write. */
  readonly reason?: string | undefined;
  readonly body: Uint8Array;
}

export type WireReply =
  | { readonly number: number; readonly ok: true; readonly body: Uint8Array }
  | { readonly number: number; readonly ok: false; readonly failure: Failure };

/** First frame of a client. */
export interface Hello {
  readonly protocolVersion: 1;
  readonly clientId: Uint8Array;
  /** When the client ID was created. A new client sends null, and both sides then use `Welcome.logTimeMs`. */
  readonly createdMs: number | null;
  /** The expected cluster, if known. A node of another cluster refuses the client. */
  readonly clusterId: string | null;
  readonly nonce: Uint8Array;
}

/** Optional named fields of the handshake. A receiver ignores the names that it does not know. */
export type Extensions = Readonly<Record<string, string | number | boolean>>;

/** The node's reply to a hello. */
export interface Challenge {
  readonly clusterId: string;
  readonly nonce: Uint8Array;
}

/** The client's reply to a challenge. */
export interface Authenticate {
  /** Proofs that the client knows each of its credentials. `tokenName` is null for the cluster's shared secret. */
  readonly authCodes: readonly { readonly tokenName: string | null; readonly authCode: Uint8Array }[];
  readonly extensions: Extensions;
}

/** The node's last frame of the handshake. */
export interface Welcome {
  readonly protocolVersion: 1;
  readonly clusterId: string;
  readonly name: string;
  /** The current log time, which a new client uses as the creation time of its ID. */
  readonly logTimeMs: number;
  /** Address of the leader, if known. */
  readonly leader: string | null;
  readonly members: readonly { readonly name: string; readonly address: string; readonly peerId: string }[];
  readonly nonce: Uint8Array;
  /** Always false. It keeps its place in the frame. */
  readonly tokenRequired: boolean;
  /** An HMAC over both nonces, showing that the node knows the token; null without a token. */
  readonly authCode: Uint8Array | null;
  readonly extensions: Extensions;
}

/** The header of a log entry's batch of commands. The proposing node uses it to find the requests that await this entry. */
export interface BatchHeader {
  readonly originNode: number;
  /** Random for each process start, so that entries from before a restart match no pending proposal. */
  readonly originIncarnation: number;
  readonly batchNumber: number;
  /** Log time of the entry, written in place by the leader. Until then, the proposal's expiry. */
  readonly timeMs: number;
}

/** One command of a log entry. Only the cluster's internal commands lack an identity. */
export interface BatchCommand {
  readonly identity: RequestIdentity | undefined;
  readonly operationCode: number;
  readonly body: Uint8Array;
}

/**
 * A join is two exchanges on one stream: both sides prove that they know the cluster's shared root secret, then the
 * joiner gets a node ID.
 */
import type { NodeId } from '@holdfast/raft';
import { ok, refusal } from '../rpc/envelope.ts';
import type { Method, Protocol } from '../rpc/protocol.ts';
import {
  added,
  boolean,
  bytes,
  bytesOrNull,
  integer,
  list,
  members,
  message,
  type Part,
  shortText,
  text,
  versioned,
} from '../rpc/schema.ts';
import type { Member } from './member-directory.ts';

const FRAME_BYTES_MAX = 1_048_576;
export const CHALLENGE_BYTES = 32;

interface Joiner {
  /** The random ID of the data directory. After a wipe it changes, so the node counts as new. */
  readonly nonce: string;
  readonly name: string;
  /** `host:port` where it can be dialed. */
  readonly address: string;
  /** The ID that it had before it lost its data. */
  readonly formerNodeId?: NodeId | undefined;
  /** The newest state machine version that it supports. */
  readonly machineVersion: number;
}

/** The same peer ID and nonce get the same node ID, however often they are sent. */
export interface JoinRequest extends Joiner {
  /** As authenticated by the connection. */
  readonly peerId: string;
}

/** What the joiner must keep durably before it starts Raft. */
export interface JoinReply {
  readonly clusterId: string;
  readonly nodeId: NodeId;
  readonly shards: number;
  /** The recovery epoch, which `holdfast recover` raises. */
  readonly epoch: number;
  /** The log index of the configuration that `members` lists. */
  readonly configurationIndex: number;
  readonly members: readonly Member[];
}

export interface JoinHello {
  readonly challenge: Uint8Array;
  readonly hasToken: boolean;
  /** Asks the member to use its next root secret, during a rotation. */
  readonly useNextSecret?: boolean | undefined;
}

export interface JoinChallenge {
  readonly clusterId: string;
  readonly challenge: Uint8Array;
  readonly tokenRequired: boolean;
  readonly authCode: Uint8Array | null;
  /** The member's release. Those before 0.12.0 send none. */
  readonly release?: string | undefined;
}

/**
 * The input of a join's auth code: the sender's side, both peer IDs, the cluster and both challenges. A code is
 * therefore valid for only one direction of one stream.
 */
export function joinAuthParts(
  side: 'joiner' | 'member',
  peers: { readonly joiner: string; readonly member: string },
  clusterId: string,
  challenges: { readonly joiner: Uint8Array; readonly member: Uint8Array },
): (string | Uint8Array)[] {
  return ['holdfast join', side, peers.joiner, peers.member, clusterId, challenges.joiner, challenges.member];
}

const challenge: Part<Uint8Array> = {
  write: bytes.write,
  read(from, name) {
    const value = from.bytes(name);
    if (value.length !== CHALLENGE_BYTES) throw from.wrong(name, `${CHALLENGE_BYTES} bytes`);
    return value;
  },
};

export const member: Part<Member> = members({
  nodeId: integer,
  peerId: shortText,
  address: shortText,
  name: shortText,
});

function withJoiner<T extends object>(head: { [K in keyof T]: Part<T[K]> }): Part<T & Joiner> {
  const own = {
    nonce: shortText,
    name: shortText,
    address: shortText,
    formerNodeId: added(integer),
    machineVersion: integer,
  };
  return members<Joiner>({ ...head, ...own }) as Part<T & Joiner>;
}

/** A join request in the form that a member forwards to the leader. */
export const joinRequest: Part<JoinRequest> = withJoiner({ peerId: text });

export const joinReply = message<JoinReply>(
  'the join response',
  FRAME_BYTES_MAX,
  ok(
    members<JoinReply>({
      clusterId: text,
      nodeId: integer,
      shards: integer,
      epoch: integer,
      configurationIndex: integer,
      members: list(member),
    }),
  ),
);

/** The first exchange of a join: the member proves that it knows the root secret. The joiner's proof comes in the second. */
export const joinHandshake = {
  request: message<JoinHello>(
    'the join request',
    FRAME_BYTES_MAX,
    versioned('join', 1, members({ challenge, hasToken: boolean, useNextSecret: added(boolean) })),
  ),
  response: message(
    'the join response',
    FRAME_BYTES_MAX,
    ok(
      members<JoinChallenge>({
        clusterId: text,
        challenge,
        tokenRequired: boolean,
        authCode: bytesOrNull,
        release: added(shortText),
      }),
    ),
  ),
  timeoutMs: 5_000,
};

export const joinAdmission: Method<Joiner & { readonly authCode: Uint8Array | null }, JoinReply> = {
  request: message('the join request', FRAME_BYTES_MAX, withJoiner({ authCode: bytesOrNull })),
  response: joinReply,
  // The member may have to wait for an election and for log entries to commit.
  timeoutMs: 20_000,
};

export const joinProtocol: Protocol<JoinHello> = {
  id: '/holdfast/join/2',
  callers: 'anyone',
  request: joinHandshake.request,
  dialTimeoutMs: 3_000,
  requestTimeoutMs: 5_000,
  streamsMax: 16,
  reportsOverload: true,
  refuse: refusal.encode,
};

/** Nodes without data poll each other until they agree on a cluster. */
import { verifyAuthCode } from '@holdfast/protocol';
import type { Agreement, InitialMember } from '@holdfast/storage';
import { oneOf, refusal } from '../rpc/envelope.ts';
import type { Method, Protocol } from '../rpc/protocol.ts';
import {
  boolean,
  bytesOrNull,
  integer,
  list,
  members,
  message,
  nested,
  orNull,
  shortText,
  versioned,
} from '../rpc/schema.ts';
import type { Candidate } from './rules.ts';

const FRAME_BYTES_MAX = 262_144;

/** What a node says about itself. Its peer ID is authenticated by the connection. */
export type BootstrapState = { readonly clusterId: string } | Omit<Candidate, 'peerId'>;

interface Authenticated {
  /** Proves that the sender knows the cluster's shared secret, the token. Null if the sender has none. */
  readonly authCode: Uint8Array | null;
}

const identity = { nonce: shortText, name: shortText, address: shortText, machineVersion: integer };
const agreement = members<Agreement>({
  clusterId: shortText,
  shards: integer,
  isWithdrawn: boolean,
  founders: list(members<InitialMember>({ nodeId: integer, peerId: shortText, ...identity })),
});
const states = {
  member: members({ authCode: bytesOrNull, clusterId: shortText }),
  new: members({ authCode: bytesOrNull, ...identity, agreement: orNull(nested(agreement)) }),
};

export const bootstrapPoll: Method<Authenticated, Authenticated & BootstrapState> = {
  request: message('the bootstrap request', FRAME_BYTES_MAX, versioned('found', 1, members({ authCode: bytesOrNull }))),
  response: message(
    'the bootstrap response',
    FRAME_BYTES_MAX,
    oneOf<Authenticated & BootstrapState>(states, (state) => ('clusterId' in state ? 'member' : 'new')),
  ),
  timeoutMs: 3_000,
};

export const bootstrapProtocol: Protocol<Authenticated> = {
  id: '/holdfast/found/2',
  callers: 'anyone',
  request: bootstrapPoll.request,
  dialTimeoutMs: 3_000,
  requestTimeoutMs: 2_000,
  streamsMax: 64,
  refuse: refusal.encode,
};

/** The input of the auth code. It includes both authenticated peer IDs, so no other node can replay the code. */
export function bootstrapAuthParts(side: 'asker' | 'answerer', requester: string, responder: string): string[] {
  return ['holdfast found', side, requester, responder];
}

/** Whether both nodes have the same token, or neither has one. Without a token, nodes listen only on loopback. */
export function isAuthenticated(
  token: Uint8Array | undefined,
  given: Uint8Array | null,
  parts: readonly string[],
): boolean {
  if (token === undefined || given === null) return token === undefined && given === null;
  return verifyAuthCode(token, given, ...parts);
}

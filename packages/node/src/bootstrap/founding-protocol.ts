/** Nodes without data poll each other until they agree on a cluster. */
import { verifyProof } from '@holdfast/protocol';
import type { Agreement, Founder } from '@holdfast/storage';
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

const frameBytesMax = 262_144;

/** What a node says about itself. Its peer ID is authenticated by the connection. */
export type Standing = { readonly clusterId: string } | Omit<Candidate, 'peerId'>;

interface Proved {
  /** The auth code derived from the token; null without a token. */
  readonly proof: Uint8Array | null;
}

const identity = { nonce: shortText, name: shortText, address: shortText, machineVersion: integer };
const agreement = members<Agreement>({
  clusterId: shortText,
  shards: integer,
  isWithdrawn: boolean,
  founders: list(members<Founder>({ nodeId: integer, peerId: shortText, ...identity })),
});
const standings = {
  member: members({ proof: bytesOrNull, clusterId: shortText }),
  new: members({ proof: bytesOrNull, ...identity, agreement: orNull(nested(agreement)) }),
};

export const foundingPoll: Method<Proved, Proved & Standing> = {
  request: message('the bootstrap request', frameBytesMax, versioned('found', 1, members({ proof: bytesOrNull }))),
  response: message(
    'the bootstrap response',
    frameBytesMax,
    oneOf<Proved & Standing>(standings, (standing) => ('clusterId' in standing ? 'member' : 'new')),
  ),
  timeoutMs: 3_000,
};

export const foundingProtocol: Protocol<Proved> = {
  id: '/holdfast/found/2',
  callers: 'anyone',
  request: foundingPoll.request,
  dialTimeoutMs: 3_000,
  requestTimeoutMs: 2_000,
  streamsMax: 64,
  refuse: refusal.encode,
};

/** The input of the auth code. It includes both authenticated peer IDs, so no other node can replay the code. */
export function foundingProofParts(side: 'asker' | 'answerer', asker: string, answerer: string): string[] {
  return ['holdfast found', side, asker, answerer];
}

/** Whether both nodes have the same token, or neither has one. Without a token, nodes listen only on loopback. */
export function isProved(token: Uint8Array | undefined, given: Uint8Array | null, parts: readonly string[]): boolean {
  if (token === undefined || given === null) return token === undefined && given === null;
  return verifyProof(token, given, ...parts);
}

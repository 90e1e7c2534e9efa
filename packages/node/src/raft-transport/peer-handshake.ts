/** The first frame each way on a channel between members: who speaks, for which cluster, and whether it is let in. */

import { legacyLimits, limits, RequestError } from '@holdfast/protocol';
import type { NodeId } from '@holdfast/raft';
import type { PeerClaim } from '@holdfast/replica';
import type { Method, Protocol } from '../rpc/protocol.ts';
import { choice, integer, members, message, text, textOrNull, variants, versioned } from '../rpc/schema.ts';

const frameBytesMax = 2_048;

/** `control` must never wait behind bulk: votes, heartbeats, acknowledgements, read rounds. `append` carries entries. */
export type LaneName = 'control' | 'append';
export const laneNames: readonly LaneName[] = ['control', 'append'];

/** What the opener of a channel says. Its peer id is not in it: the encrypted link proves that. */
export interface PeerHello extends PeerClaim {
  readonly clusterId: string;
  readonly from: NodeId;
  readonly to: NodeId;
  /** Recovery epoch. */
  readonly epoch: number;
  /** Log index of the newest configuration the opener knows. */
  readonly configurationIndex: number;
  /** Where the opener listens; null when it does not know. */
  readonly address: string | null;
}

/** What the acceptor says about itself when it lets the opener in. */
export interface PeerWelcome extends PeerClaim {
  readonly configurationIndex: number;
}

const refusals = [
  'WRONG_CLUSTER',
  'WRONG_EPOCH',
  // `to` is another node: the address is not the one of whom the opener wants.
  'WRONG_NODE',
  'NOT_A_MEMBER',
  'REMOVED',
  // Removed, but a majority does not know it durably yet: the opener stays, for the votes of those.
  'LEAVING',
  // A process of an earlier start, or a data directory put back to an older state.
  'STALE_BOOT',
  // The opener's disk holds less than it promised: it must be replaced.
  'ROLLED_BACK',
  // Another process of this member is connected.
  'DUPLICATE',
  'OVERLOADED',
  'UPGRADE_REQUIRED',
] as const;
export type PeerRefusal = (typeof refusals)[number];

const claim = { bootCounter: integer, life: integer, term: integer, lastIndex: integer, configurationIndex: integer };
const hello = members<PeerHello>({
  clusterId: text,
  from: integer,
  to: integer,
  epoch: integer,
  ...claim,
  address: textOrNull,
});
const answer = variants<PeerWelcome | PeerRefusal, string>(
  { welcome: members<PeerWelcome>(claim), refused: choice(...refusals) },
  (value) => (typeof value === 'string' ? 'refused' : 'welcome'),
);

export const peerHandshake: Method<PeerHello, PeerWelcome | PeerRefusal> = {
  request: message('the peer handshake', frameBytesMax, versioned('hello', 2, hello)),
  response: message('the peer handshake', frameBytesMax, answer),
  timeoutMs: 3_000,
};

export function laneProtocol(lane: LaneName): Protocol<PeerHello> {
  return {
    id: `/holdfast/raft-${lane}/2`,
    // `PeerLinks` checks membership itself: it asks other members about a caller that it does not know yet.
    callers: 'anyone',
    request: peerHandshake.request,
    dialTimeoutMs: 3_000,
    requestTimeoutMs: peerHandshake.timeoutMs,
    streamsMax: 64,
    refuse(error) {
      const isOtherVersion = error instanceof RequestError && error.code === 'UPGRADE_REQUIRED';
      return isOtherVersion ? peerHandshake.response.encode('UPGRADE_REQUIRED') : undefined;
    },
  };
}

/** The frame limit after the handshake. Only the append lane carries large entries. */
export const laneFrameBytesMax: Readonly<Record<LaneName, number>> = {
  control: legacyLimits.frameBytesMax,
  append: limits.frameBytesMax,
};

/** The first frame in each direction of a Raft channel: the dialer's identity and cluster, then a welcome or refusal. */

import { limits, RequestError } from '@holdfast/protocol';
import type { NodeId } from '@holdfast/raft';
import type { PeerClaim } from '@holdfast/replica';
import type { Method, Protocol } from '../rpc/protocol.ts';
import { added, choice, integer, members, message, text, textOrNull, variants, versioned } from '../rpc/schema.ts';

const FRAME_BYTES_MAX = 2_048;

/**
 * The two Raft channels to a peer. `append` carries entries. `control` carries votes, heartbeats, acks and ReadIndex
 * messages, which must not wait behind entries.
 */
export type LaneName = 'control' | 'append';
export const laneNames: readonly LaneName[] = ['control', 'append'];

/** The dialer's first frame. It omits the peer ID, which the encrypted connection authenticates. */
export interface PeerHello extends PeerClaim {
  readonly clusterId: string;
  readonly from: NodeId;
  readonly to: NodeId;
  /** The recovery epoch, which `holdfast recover` raises. */
  readonly epoch: number;
  /** The log index of the newest configuration that the dialer knows. */
  readonly configurationIndex: number;
  /** The dialer's advertised address; null if unknown. */
  readonly address: string | null;
  /** The dialer's release. Those before 0.12.0 send none. */
  readonly release?: string | undefined;
}

/** The acceptor's own state, sent when it accepts the channel. */
export interface PeerWelcome extends PeerClaim {
  readonly configurationIndex: number;
}

const refusals = [
  'WRONG_CLUSTER',
  'WRONG_EPOCH',
  // The address led to a different node than `to`.
  'WRONG_NODE',
  'NOT_A_MEMBER',
  'REMOVED',
  // The dialer was removed, but a majority has not persisted that yet. It keeps running, as its vote may be needed.
  'LEAVING',
  // The dialer's count of its starts is lower than one seen before: it is an earlier process, or runs on an old copy of
  // its data directory.
  'STALE_BOOT',
  // The dialer's disk has lost data that it acknowledged, so the node must be replaced.
  'ROLLED_BACK',
  // Another process of this member is connected.
  'DUPLICATE',
  'OVERLOADED',
  'UPGRADE_REQUIRED',
] as const;
export type PeerRefusal = (typeof refusals)[number];

const claim = {
  bootCounter: integer,
  incarnation: integer,
  term: integer,
  lastIndex: integer,
  configurationIndex: integer,
};
const hello = members<PeerHello>({
  clusterId: text,
  from: integer,
  to: integer,
  epoch: integer,
  ...claim,
  address: textOrNull,
  release: added(text),
});
const response = variants<PeerWelcome | PeerRefusal, string>(
  { welcome: members<PeerWelcome>(claim), refused: choice(...refusals) },
  (value) => (typeof value === 'string' ? 'refused' : 'welcome'),
);

export const peerHandshake: Method<PeerHello, PeerWelcome | PeerRefusal> = {
  request: message('the peer handshake', FRAME_BYTES_MAX, versioned('hello', 2, hello)),
  response: message('the peer handshake', FRAME_BYTES_MAX, response),
  timeoutMs: 3_000,
};

export function laneProtocol(lane: LaneName): Protocol<PeerHello> {
  return {
    id: `/holdfast/raft-${lane}/2`,
    // `PeerConnections` checks membership itself: it asks other members about a caller that it does not know yet.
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

/** A frame with several messages has at most this size. */
export const BATCH_BYTES_MAX = 4 * 1_048_576;

/** The frame limit after the handshake. Only the append lane carries large entries. */
export const laneFrameBytesMax: Readonly<Record<LaneName, number>> = {
  control: BATCH_BYTES_MAX,
  append: limits.frameBytesMax,
};

/** The frames of a snapshot transfer. Byte 0 is the kind; the rest is msgpack, or raw bytes in a chunk. */
import { problemOf, RequestError } from '@holdfast/protocol';
import type { ConfState, LogIndex, NodeId, SnapshotMeta } from '@holdfast/raft';
import { PeerError } from '@holdfast/replica';
import type { Method, Protocol } from '../rpc/protocol.ts';
import { choice, integer, type Message, mapped, members, message, type Part, text, versioned } from '../rpc/schema.ts';

const CONF_IDS_MAX = 1_024;

/** The requester sends `ask`, `received` repeatedly, then `done`. The server sends the other kinds. */
export const snapshotFrames = { ask: 1, offer: 2, chunk: 3, received: 4, footer: 5, done: 6, failed: 7 } as const;
/** Precedes the bytes of a chunk, in the same frame. */
export const chunkHead = new Uint8Array([snapshotFrames.chunk]);
export const doneFrame = new Uint8Array([snapshotFrames.done]);

export interface SnapshotRequest {
  readonly clusterId: string;
  readonly from: NodeId;
  readonly to: NodeId;
  readonly epoch: number;
  /** The snapshot must contain every entry up to here. */
  readonly indexMin: LogIndex;
  /** The transfer to resume; 0 starts one. */
  readonly transferId: number;
  /** When resuming, the number of chunks that the requester already has. */
  readonly chunks: number;
}

/** Defines one kind of frame. Decoding another kind throws MALFORMED, or the peer's error for a `failed` frame. */
function frame<T>(kind: keyof typeof snapshotFrames, part: Part<T>): Message<T> {
  const body = message('the snapshot frame', 65_536, part);
  return {
    encode: (value) => Buffer.concat([Uint8Array.of(snapshotFrames[kind]), body.encode(value)]),
    decode(bytes) {
      if (bytes[0] !== snapshotFrames[kind]) throw failureOf(bytes);
      return body.decode(bytes.subarray(1));
    },
  };
}

const nodeIds: Part<readonly NodeId[]> = {
  write: (ids, to) => void to.push(ids.length, ...ids),
  read(from, name) {
    const length = from.integer(name);
    if (length > CONF_IDS_MAX) throw from.wrong(name, `at most ${CONF_IDS_MAX} nodes`);
    return Array.from({ length }, () => from.integer(name));
  },
};
const conf = members<ConfState>({
  autoLeave: mapped(integer, Number, (bit) => bit === 1),
  voters: nodeIds,
  votersOutgoing: nodeIds,
  learners: nodeIds,
  learnersNext: nodeIds,
});
const request = members<SnapshotRequest>({
  clusterId: text,
  from: integer,
  to: integer,
  epoch: integer,
  indexMin: integer,
  transferId: integer,
  chunks: integer,
});

export const snapshotOffer: Method<SnapshotRequest, { readonly transferId: number; readonly meta: SnapshotMeta }> = {
  request: frame('ask', versioned(null, 1, request)),
  response: frame('offer', members({ transferId: integer, meta: members({ index: integer, term: integer, conf }) })),
  // The timeout is long because the server flushes its applied state to the storage engine before it responds.
  timeoutMs: 60_000,
};
/** The number of chunks that have arrived. */
export const snapshotReceived = frame('received', integer);
/** `checksum` is the CRC-32 of all chunks. */
export const snapshotFooter = frame('footer', members({ chunks: integer, sizeBytes: integer, checksum: integer }));
const failed = frame(
  'failed',
  members({ code: choice('MALFORMED', 'NOT_A_MEMBER', 'REFUSED', 'BUSY', 'STALLED', 'CLOSED'), problem: text }),
);

export const snapshotProtocol: Protocol<SnapshotRequest, 'members'> = {
  id: '/holdfast/snapshot/2',
  callers: 'members',
  request: snapshotOffer.request,
  dialTimeoutMs: 5_000,
  requestTimeoutMs: 10_000,
  streamsMax: 16,
  refuse(error) {
    const isOutsider = error instanceof RequestError && error.code === 'NOT_AUTHORISED';
    const code = error instanceof PeerError ? error.code : isOutsider ? 'NOT_A_MEMBER' : 'REFUSED';
    return failed.encode({ code, problem: problemOf(error) });
  },
};

/** The error in a `failed` frame. Any other frame is unexpected. */
export function failureOf(bytes: Uint8Array): PeerError {
  if (bytes[0] !== snapshotFrames.failed)
    return new PeerError('MALFORMED', `unexpected snapshot frame kind ${bytes[0]}`);
  const { code, problem } = failed.decode(bytes);
  return new PeerError(code, problem);
}

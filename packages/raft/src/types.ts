/**
 * The types of the Raft core. Message names and semantics follow etcd's raft, so that its published test transcripts
 * can verify this implementation.
 */

/** Member id, assigned through the replicated log and never reused. 0 means none. */
export type NodeId = number;
/** A position in the log, as a safe integer. The bootstrap snapshot has index 1, so the first entry has index 2. */
export type LogIndex = number;
/** Raft term. Incremented for each election. */
export type Term = number;

/** No node: no leader known, no vote cast. */
export const NONE: NodeId = 0;
/** Receiver of {@link Message}s of type `MsgStorageAppend`: the part of the driver that writes the log. */
export const APPEND_THREAD: NodeId = -1;
/** Receiver of {@link Message}s of type `MsgStorageApply`: the part of the driver that applies committed entries. */
export const APPLY_THREAD: NodeId = -2;

/** Payload type of an entry: a batch of commands, or a configuration change in one of two encodings. */
export type EntryType = 'EntryNormal' | 'EntryConfChange' | 'EntryConfChangeV2';

/** A log entry. Raft decodes `data` only for configuration changes. A new leader's first entry has no data. */
export interface Entry {
  readonly term: Term;
  readonly index: LogIndex;
  readonly type: EntryType;
  readonly data: Uint8Array;
}

/** State that must be durable before any message that depends on it is sent (Raft thesis §3.8). */
export interface HardState {
  readonly term: Term;
  readonly vote: NodeId;
  readonly commit: LogIndex;
}

/** Cluster membership. The cluster is in joint consensus while `votersOutgoing` is not empty (thesis §4.3). */
export interface ConfState {
  readonly voters: readonly NodeId[];
  readonly votersOutgoing: readonly NodeId[];
  readonly learners: readonly NodeId[];
  /** Voters of the old configuration that become learners when joint consensus ends. */
  readonly learnersNext: readonly NodeId[];
  readonly autoLeave: boolean;
}

/** Identifies a snapshot. The driver transfers the snapshot data separately. */
export interface SnapshotMeta {
  readonly index: LogIndex;
  readonly term: Term;
  readonly conf: ConfState;
}

export type MessageType =
  // between nodes
  | 'MsgProp'
  | 'MsgApp'
  | 'MsgAppResp'
  | 'MsgVote'
  | 'MsgVoteResp'
  | 'MsgPreVote'
  | 'MsgPreVoteResp'
  | 'MsgSnap'
  | 'MsgHeartbeat'
  | 'MsgHeartbeatResp'
  | 'MsgReadIndex'
  | 'MsgReadIndexResp'
  | 'MsgTransferLeader'
  | 'MsgTimeoutNow'
  | 'MsgLease'
  | 'MsgLeaseResp'
  // inside one node
  | 'MsgHup'
  | 'MsgBeat'
  | 'MsgCheckQuorum'
  | 'MsgForgetLeader'
  | 'MsgUnreachable'
  | 'MsgSnapStatus'
  | 'MsgStorageAppend'
  | 'MsgStorageAppendResp'
  | 'MsgStorageApply'
  | 'MsgStorageApplyResp';

/**
 * All fields are always present, so that every message has the same shape. The meaning of `logTerm`, `index`, `commit`
 * and `context` depends on `type`.
 */
export interface Message {
  readonly type: MessageType;
  readonly to: NodeId;
  readonly from: NodeId;
  readonly term: Term;
  /**
   * The term of the entry before `entries` (MsgApp), of the candidate's last entry (vote requests), or of the entry at
   * `rejectHint` (MsgAppResp).
   */
  readonly logTerm: Term;
  /**
   * A log index. In MsgHeartbeat, it is instead how many milliseconds the follower must refuse to vote, to protect the
   * leader's lease. In MsgLease and its response, it is when the follower sent the request.
   */
  readonly index: LogIndex;
  readonly entries: readonly Entry[];
  /**
   * A commit index. A vote request or response with a nonzero `commit` neither requests nor grants a vote. It tells the
   * peer which entry is committed, and `logTerm` is that entry's term (see `commitHint` in election.ts).
   */
  readonly commit: LogIndex;
  /** Only in MsgStorageAppend: the vote to make durable. */
  readonly vote: NodeId;
  readonly snapshot: SnapshotMeta | undefined;
  readonly reject: boolean;
  readonly rejectHint: LogIndex;
  /**
   * The request ID in ReadIndex and lease messages, or the ReadIndex round's ID in heartbeats and their responses. In a vote
   * request, `CAMPAIGN_BY_TRANSFER` marks a leadership transfer. Otherwise 0.
   */
  readonly context: number;
  /** Only in storage messages: to be delivered once the work is durable (append) or applied (apply). */
  readonly responses: readonly Message[];
}

/** A read may be served once everything up to `index` is applied (ReadIndex, thesis §6.4). */
export interface ReadState {
  readonly index: LogIndex;
  /** The `context` given to `readIndex`. */
  readonly context: number;
}

export type StateType = 'StateFollower' | 'StatePreCandidate' | 'StateCandidate' | 'StateLeader';

/** Volatile state that need not be persisted. */
export interface SoftState {
  readonly lead: NodeId;
  readonly state: StateType;
}

/**
 * Pending work for the driver, in `messages` and `readStates`. Messages to {@link APPEND_THREAD} and {@link
 * APPLY_THREAD} are storage operations whose `responses` must wait for completion; all others may be sent immediately.
 * The remaining fields are for observers and tests.
 */
export interface Ready {
  readonly softState: SoftState | undefined;
  readonly hardState: HardState | undefined;
  readonly readStates: readonly ReadState[];
  readonly entries: readonly Entry[];
  readonly snapshot: SnapshotMeta | undefined;
  readonly committedEntries: readonly Entry[];
  readonly messages: readonly Message[];
  /**
   * Whether new entries, a new term or a vote require an fsync before the append's responses. Snapshots need one
   * regardless.
   */
  readonly mustSync: boolean;
}

/** Synchronous read access to the stable part of the log, provided by the driver. */
export interface LogView {
  initialState(): { readonly hardState: HardState; readonly conf: ConfState };
  /** The index of the oldest entry that is not compacted away. */
  firstIndex(): LogIndex;
  lastIndex(): LogIndex;
  /** The term of the entry at `index`, also at `firstIndex() - 1`; undefined when compacted away or not there yet. */
  term(index: LogIndex): Term | undefined;
  /**
   * Entries `low` (inclusive) to `high` (exclusive), stopping before `sizeBytesMax` is passed but always at least
   * one. Undefined when `low` is compacted away.
   */
  entries(low: LogIndex, high: LogIndex, sizeBytesMax: number): readonly Entry[] | undefined;
  /** The latest snapshot that can be sent to a peer, or undefined if none is available. */
  snapshot(): SnapshotMeta | undefined;
}

export type ConfChangeType =
  'ConfChangeAddNode' | 'ConfChangeRemoveNode' | 'ConfChangeUpdateNode' | 'ConfChangeAddLearnerNode';
export interface ConfChangeSingle {
  readonly type: ConfChangeType;
  readonly nodeId: NodeId;
}
/** `auto` applies a single change directly, and several through a joint configuration that is left automatically. */
export type ConfChangeTransition = 'auto' | 'jointImplicit' | 'jointExplicit';
/** A membership change. An empty list with the `auto` transition exits joint consensus. */
export interface ConfChange {
  readonly transition: ConfChangeTransition;
  readonly changes: readonly ConfChangeSingle[];
  /** Opaque to Raft; travels with the change. */
  readonly context: Uint8Array;
}

/** The state machine's public types. */

import type {
  BatchCommand,
  BatchHeader,
  Command,
  CommandType,
  Failure,
  PolicyInfo,
  RequestIdentity,
} from '@holdfast/protocol';
import type { ConfState, LogIndex, NodeId, Term } from '@holdfast/raft';
import type { BlockOptions } from '@holdfast/tables';
import type { HistoryLimits } from './history/stored-history.ts';
import type { MachineVersions } from './versions.ts';

/**
 * A stored session. It is immutable: a change creates a new record. Times are log time (the timestamps of log entries),
 * in ms since 1970.
 */
export interface SessionRecord {
  readonly id: string;
  readonly shard: number;
  readonly data: Uint8Array;
  /** The length of `data`. */
  readonly sizeBytes: number;
  /** If `data` is the root record of a Redis collection, the size of the whole collection. Otherwise 0. */
  readonly collectionBytes: number;
  readonly createdAt: number;
  readonly lastAccessedAt: number;
  /** The log time at which the session expires, or null for never. Its record stays readable until a sweep removes it. */
  readonly expiresAt: number | null;
  readonly ttlMs: number | null;
  /** The maximum lifetime, counted from `createdAt`. */
  readonly lifetimeMs: number | null;
  readonly accessCount: number;
  /** Revision of the command that created it: tells this session from a later one of the same id. */
  readonly createdRevision: number;
  /** Revision of the last write, except those that only renewed the session. Redis `EXPIRE` counts as a write. */
  readonly revision: number;
  readonly user: string | null;
  readonly tags: readonly string[];
  /** A top-level field of the data that is not among `fields` was last changed at this revision, or before. */
  readonly fieldsRevision: number;
  /** The fields that were changed or removed since `fieldsRevision`, oldest change first. */
  readonly fields: readonly FieldRevision[];
  /** Cached hashes of the parts that rarely change, so that a touch need not hash the data again. */
  readonly idHash: number;
  readonly dataHash: number;
  readonly labelsHash: number;
  readonly fieldsHash: number;
  /**
   * `accessCount` and `lastAccessedAt` as stored in the session's row. Set only if the session was read after that row
   * was written. The state hashes cover these values, and not the later reads.
   */
  readonly storedReads?: SessionReads | undefined;
}

export type SessionReads = Pick<SessionRecord, 'accessCount' | 'lastAccessedAt'>;

/** When a top-level field of the data was last changed. */
export interface FieldRevision {
  readonly field: string;
  readonly revision: number;
}

/** The result of one command. */
export type Reply =
  | { readonly ok: true; readonly operation: CommandType; readonly answer: object }
  | { readonly ok: false; readonly failure: Failure };

/** The result of one log entry. */
export interface Applied {
  readonly index: LogIndex;
  /** Undefined for the empty entry of a new leader. */
  readonly header: BatchHeader | undefined;
  readonly commands: readonly BatchCommand[];
  /** One per command of the batch, in its order. */
  readonly replies: readonly Reply[];
  /** The commands' processing cost, measured in bytes read and written (see `WorkMeter`). The same on every node. */
  readonly workBytes: number;
}

/** For the simulator's model. Called when an entry begins; the function that it returns is called after each command. */
export type ApplyObserver = (
  index: LogIndex,
  state: Readonly<Record<'revision' | 'logTimeMs' | 'wallOffsetMs' | 'version', number>> & {
    readonly restore: { readonly phase: string } | null;
    readonly policies: { list(nowMs: number): readonly PolicyInfo[] };
  },
  revisionOf: (id: string) => number | undefined,
  tombstoneOf: (id: string) => { readonly isFinal?: boolean; readonly deletedAt: number } | undefined,
) => ((command: Command | Failure, identity: RequestIdentity | undefined, reply: Reply) => void) | undefined;

/** A node that was given a Raft id. */
export interface MemberRecord {
  readonly nodeId: NodeId;
  readonly peerId: string;
  /** Identifies the node's data directory, so that a wiped node with the same peer ID is a new member. */
  readonly nonce: string;
  readonly name: string;
  readonly address: string;
  /** The newest state machine version that the node has reported it can run. */
  readonly machineVersion: number;
}

/** The initial state of a new cluster. */
export interface Bootstrap {
  readonly index: LogIndex;
  readonly term: Term;
  readonly conf: ConfState;
  /** The initial members. By default there are none, and the first node to request an ID becomes node 1. */
  readonly members?: readonly MemberRecord[];
}

/** A committed entry as the log holds it. */
export interface LogEntry {
  readonly index: LogIndex;
  readonly term: Term;
  readonly payload: Uint8Array;
}

export interface SessionMachineOptions {
  /** The number of shards, from 1 to `limits.shardsMax`. Default 64. Ignored if the engine already holds a state. */
  readonly shards?: number;
  /**
   * The budget of the session cache, allocated on demand. A miss costs tens of microseconds, so the working set should
   * fit. Unflushed changes stay in memory even beyond the budget. Default 256 MiB.
   */
  readonly memoryBytes?: number;
  /**
   * A fast 32-bit hash: CRC-32 (`zlib.crc32`). It must never change, because nodes compare shard hashes. Hashing two
   * buffers in turn, with the first hash as the second's seed, must equal hashing their concatenation.
   */
  readonly hashBytes: (bytes: Uint8Array, seed: number) => number;
  /** The limits of the history of ended sessions. Default: those of the stored history, or none if there is none. */
  readonly history?: HistoryLimits | undefined;
  /** The history of the log entries up to this index was erased, so replaying them adds nothing to it. Default 0. */
  readonly erasedIndex?: LogIndex;
  /** The cluster ID, by which list cursors from other clusters are rejected. */
  readonly cursorSecret?: string;
  /** Lets other work run between two slices of a long job. Default: a turn of the microtask queue. */
  readonly yieldTurn?: () => Promise<void>;
  /** Smaller sizes let tests reach many blocks and compactions with little data. */
  readonly blocks?: Partial<BlockOptions>;
  /** The supported state machine versions. Default: `builtInVersions`. */
  readonly versions?: MachineVersions;
  /** State of an empty engine. Default: index 1, term 1, node 1 the only voter. */
  readonly bootstrap?: Bootstrap;
  readonly observer?: ApplyObserver;
}

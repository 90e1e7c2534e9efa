/** Why a request is in the slow log: it took long to execute, it or its reply was large, or it was delayed. */
export type SlowReason = 'execution' | 'size' | 'latency';

/** The parts of a request's duration, as the recording node saw them. */
export interface SlowPhases {
  /** The whole duration if the reason is `execution`, otherwise 0. */
  readonly executionMs: number;
  /** The node's thread was busy with this or other work. */
  readonly busyMs: number;
  /** A write waited for this node's fsync. */
  readonly diskMs: number;
  /** The remaining time, spent waiting for the leader, for a quorum, or in a queue. */
  readonly quorumMs: number;
}

/** One slow request. An entry never holds a whole key, a value or the text of a script. */
export interface SlowEntry {
  /** Increases with time. The last two digits come from the node's ID. */
  readonly id: number;
  /** When the request ended, by the wall clock of `node`. */
  readonly atMs: number;
  /** The node that executed the request if the reason is `execution`, or else the one that received it. */
  readonly node: string;
  readonly reason: SlowReason;
  readonly durationMs: number;
  readonly phases: SlowPhases;
  readonly protocol: 'native' | 'http' | 'redis';
  readonly operation: string;
  /** `ok`, an error code, or `aborted` for a script that was stopped. */
  readonly outcome: string;
  readonly token: string;
  /** The client's address. */
  readonly address: string;
  /** The start of the first key, followed by an ellipsis. */
  readonly key: string | null;
  readonly database: number;
  /** SHA-1 of the script, as EVALSHA takes it. */
  readonly script: string | null;
  /** The approximate size of the request plus its reply. */
  readonly sizeBytes: number;
}

export interface SlowLogPage {
  /** Newest first. */
  readonly entries: readonly SlowEntry[];
  /** How many entries match the query, including those omitted from this page. */
  readonly total: number;
  /** Members whose entries are missing, because they are down or run a version without a slow log. */
  readonly missing: readonly string[];
}

/** What happened in a test run, as its clients saw it. Times are nanoseconds on the test harness's monotonic clock. */

/**
 * - `ok`: completed, with the result in `output`. Includes conflicts and missing sessions.
 * - `fail`: was not applied and never will be.
 * - `info`: outcome unknown; may be applied at any time after the call, at most once.
 */
export type Status = 'ok' | 'fail' | 'info';

/** The result of an operation with status `ok`. */
export interface Output {
  /** False: a conflict (`create`, `cas`) or no such session (`get`, `touch`); nothing was changed. */
  readonly ok: boolean;
  /**
   * The revision that a write created, or that a `get`, `touch` or conflict observed. Omitted if unknown, and for
   * `delete`.
   */
  readonly rev?: number;
  /** The value returned by `get`, or optionally by `delete`. */
  readonly value?: string;
  /** Number of sessions that `delete` removed: 0 or 1. Omitted if unknown. */
  readonly deleted?: number;
}

interface Call {
  readonly client: number;
  /** The node that the client initially used; empty if unknown. */
  readonly node: string;
  readonly key: string;
  readonly callNs: number;
  /** When the client received the response or gave up. Ignored if the status is `info`. */
  readonly returnNs: number;
  readonly status: Status;
  /** Present only if the status is `ok`. */
  readonly output?: Output;
}

interface Write {
  /** No two writes of a key have the same value. */
  readonly value: string;
  /** Time to live; null or omitted means no expiry. */
  readonly ttlMs?: number | null;
  /** Keep the time to live and expiry of the existing session, if any. */
  readonly keepTtl?: boolean;
  /** Identifies the enclosing transaction, whose writes to different keys share a revision. */
  readonly transaction?: string;
}

/** Creates or replaces. */
export interface StoreOperation extends Call, Write {
  readonly op: 'store';
}
/** Writes only if the session does not exist. */
export interface CreateOperation extends Call, Write {
  readonly op: 'create';
}
/** Writes only if the session exists and matches `expect` and `expectRev`, where given. */
export interface CasOperation extends Call, Write {
  readonly op: 'cas';
  readonly expect?: string;
  readonly expectRev?: number;
}
export interface GetOperation extends Call {
  readonly op: 'get';
}
export interface DeleteOperation extends Call {
  readonly op: 'delete';
}
/**
 * Restarts the time to live. Creates a revision only if `ttlMs` is set and differs from the session's current time to
 * live.
 */
export interface TouchOperation extends Call {
  readonly op: 'touch';
  readonly ttlMs?: number | null;
}

/** An operation in a history. Add new kinds here and wherever `op` is inspected. */
export type Operation =
  StoreOperation | CreateOperation | CasOperation | GetOperation | DeleteOperation | TouchOperation;
export type WriteOperation = StoreOperation | CreateOperation | CasOperation;

/** An injected fault. Informational: it does not affect the verdict. */
export interface NemesisEvent {
  readonly kind: string;
  readonly atNs: number;
}

/** The final state of a replica. Replicas at the same applied index must have equal hashes. */
export interface FinalState {
  readonly node: string;
  readonly applied: number;
  readonly hash: string;
}

export interface History {
  /** The seed that reproduces the run, or null. */
  readonly seed: number | null;
  /** A session may expire this much before or after its time to live has passed. */
  readonly skewMs: number;
  /** Additional time for which an expired session may still be served. */
  readonly lateMs: number;
  /** In any order. */
  readonly operations: readonly Operation[];
  readonly nemesis: readonly NemesisEvent[];
  readonly finals: readonly FinalState[];
}

export function isWrite(operation: Operation): operation is WriteOperation {
  return operation.op === 'store' || operation.op === 'create' || operation.op === 'cas';
}

/** Thrown for a malformed history that cannot be checked. */
export class HistoryError extends Error {
  override readonly name = 'HistoryError';
}

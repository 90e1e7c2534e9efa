/** The ways in which a request can fail. `code` is stable; messages may change between releases. */
export type Failure =
  /** The request is invalid. `hint` describes how to correct it. */
  | { readonly code: 'VALIDATION'; readonly problem: string; readonly hint: string; readonly reason?: FailureReason }
  /** The request exceeds a size limit. */
  | { readonly code: 'TOO_LARGE'; readonly what: string; readonly sizeBytes: number; readonly sizeBytesMax: number }
  /** The session does not exist or has expired. */
  | { readonly code: 'NOT_FOUND'; readonly id: string }
  /**
   * A condition such as `ifAbsent` or `ifRevision` failed. `currentRevision` is null if the session does not exist. With
   * `problem`, a deletion by filter could not finish.
   */
  | {
      readonly code: 'CONFLICT';
      readonly id: string;
      readonly currentRevision: number | null;
      readonly problem?: string;
    }
  /** The user has reached the session limit. */
  | { readonly code: 'USER_LIMIT'; readonly user: string; readonly sessionsMax: number }
  /** The write would exceed a key prefix's or database's quota, and wrote nothing. */
  | { readonly code: 'QUOTA_EXCEEDED'; readonly problem: string }
  /** Events before `revision` are no longer retained. Read the sessions again and start a new watch. */
  | { readonly code: 'COMPACTED'; readonly revision: number }
  /** The log that an incremental backup needs is unavailable, or does not match the backup. Nothing was written. */
  | { readonly code: 'BACKUP_GAP'; readonly problem: string }
  /** No node answered at these addresses, or the request was abandoned. Nothing was written. */
  | { readonly code: 'UNREACHABLE'; readonly addresses: readonly string[]; readonly problem: string }
  /** No leader currently has a quorum. Nothing was written. */
  | { readonly code: 'NO_QUORUM'; readonly problem: string }
  /** The node cannot serve the request now, as during startup. Nothing was written. */
  | { readonly code: 'NOT_READY'; readonly problem: string }
  /** A queue or other capacity is exhausted. Nothing was written; retry later. With `isShed`, reduce the load first. */
  | { readonly code: 'OVERLOADED'; readonly problem: string; readonly isShed?: true; readonly reason?: FailureReason }
  /** Nodes lack disk space or memory. Nothing was written; reads, deletions and expiry still work. */
  | { readonly code: 'NO_SPACE'; readonly problem: string }
  | {
      readonly code: 'NOT_AUTHORISED';
      readonly problem: string;
      readonly hint: string;
      readonly reason?: FailureReason;
    }
  /** Refused: the token is valid, but its role or scope does not allow the request. `problem` names the missing right. */
  | { readonly code: 'FORBIDDEN'; readonly problem: string; readonly hint: string }
  /** A read or membership change timed out or, with `isUnfinished`, a multi-step operation failed partway. Safe to retry. */
  | { readonly code: 'TIMEOUT'; readonly timeoutMs: number; readonly problem?: string; readonly isUnfinished?: true }
  /** The write may have been applied, or may be applied later. Retrying with the same request id never applies it twice. */
  | { readonly code: 'OUTCOME_UNKNOWN'; readonly requestId: string }
  /** The client's deduplication record has expired, so a retry cannot be recognized. This attempt wrote nothing. */
  | { readonly code: 'CLIENT_EXPIRED'; readonly reason?: FailureReason }
  /** An earlier attempt with this request id was applied, and its result is no longer kept. Do not send the write anew. */
  | { readonly code: 'RESULT_DROPPED'; readonly problem: string }
  /** The node belongs to a different cluster than expected. */
  | { readonly code: 'WRONG_CLUSTER'; readonly expected: string; readonly actual: string }
  /** The data directory or a reply has a format that this version does not support, or one of two programs is too old. */
  | { readonly code: 'UPGRADE_REQUIRED'; readonly problem: string }
  /** Stored bytes are damaged. */
  | { readonly code: 'CORRUPT'; readonly problem: string; readonly hint: string }
  | { readonly code: 'NOT_SUPPORTED'; readonly problem: string; readonly reason?: FailureReason }
  | { readonly code: 'INTERNAL'; readonly problem: string };

export type FailureCode = Failure['code'];

/**
 * The values of `reason`. The state machine must never set `reason`, because its failures are stored and must match
 * across releases.
 */
export const failureReasons = [
  'backup-not-open',
  'fenced',
  'large-write',
  'redis-port-unavailable',
  'skipped',
  'unknown-member',
  'unknown-operation',
] as const;

/** Tells failures with the same code apart. Like the code, it is stable. Later releases may add reasons. */
export type FailureReason = (typeof failureReasons)[number];

/** A failed request. `failure` holds the error code and details. */
export class RequestError extends Error {
  override readonly name = 'RequestError';
  readonly failure: Failure;
  constructor(failure: Failure, options?: { readonly cause?: unknown }) {
    super(describe(failure), options);
    this.failure = failure;
  }
  get code(): FailureCode {
    return this.failure.code;
  }
}

export function invalid(problem: string, hint: string, reason?: FailureReason): RequestError {
  return new RequestError({ code: 'VALIDATION', problem, hint, ...(reason && { reason }) });
}

export function tooLarge(what: string, sizeBytes: number, sizeBytesMax: number): RequestError {
  return new RequestError({ code: 'TOO_LARGE', what, sizeBytes, sizeBytesMax });
}

export function corrupt(problem: string, hint: string): RequestError {
  return new RequestError({ code: 'CORRUPT', problem, hint });
}

export function unsupportedFormat(problem: string): RequestError {
  return new RequestError({ code: 'UPGRADE_REQUIRED', problem });
}

/** Tests for a `RequestError`. Unlike `instanceof`, it also accepts errors from another copy of this package. */
export function isRequestError(error: unknown): error is RequestError {
  if (error instanceof RequestError) return true;
  if (typeof error !== 'object' || error === null || !('failure' in error)) return false;
  const { name, code, failure } = error as Partial<RequestError>;
  return name === 'RequestError' && typeof code === 'string' && failure?.code === code;
}

/** Describes a failure in one sentence. */
export function describe(failure: Failure): string {
  switch (failure.code) {
    case 'TOO_LARGE':
      return `${failure.what} is ${failure.sizeBytes} bytes; the limit is ${failure.sizeBytesMax}`;
    case 'NOT_FOUND':
      return `no session ${failure.id}`;
    case 'CONFLICT':
      if (failure.problem !== undefined) return failure.problem;
      return failure.currentRevision === null
        ? `there is no session ${failure.id} to compare with`
        : `session ${failure.id} is at revision ${failure.currentRevision}`;
    case 'USER_LIMIT':
      return `user ${failure.user} has reached the limit of ${failure.sessionsMax} sessions`;
    case 'COMPACTED':
      return `events before revision ${failure.revision} are no longer retained, or the cursor is from another cluster`;
    case 'UNREACHABLE':
      return `no node answered at ${failure.addresses.join(', ')}: ${failure.problem}`;
    case 'TIMEOUT':
      return failure.problem ?? `no answer within ${failure.timeoutMs} ms`;
    case 'OUTCOME_UNKNOWN':
      return `timed out: request ${failure.requestId} may or may not have been applied`;
    case 'CLIENT_EXPIRED':
      return "the cluster's deduplication record for this client has expired";
    case 'WRONG_CLUSTER':
      // The advice is part of the message, because applications do not log `hintFor`.
      return `expected cluster ${failure.expected}, found ${failure.actual}; if the cluster was replaced, restart its clients`;
    default:
      return failure.problem;
  }
}

/** Returns a human-readable next step, or an empty string if there is none. */
export function hintFor(failure: Failure): string {
  switch (failure.code) {
    case 'VALIDATION':
    case 'NOT_AUTHORISED':
    case 'FORBIDDEN':
    case 'CORRUPT':
      return failure.hint;
    case 'TOO_LARGE':
      return 'reduce the size, or split the data across sessions';
    case 'NOT_FOUND':
      return 'it may have expired or been deleted';
    case 'CONFLICT':
      if (failure.problem !== undefined) return 'list the sessions with the same conditions to see which remain';
      return 'read the session again, and retry if the change still applies';
    case 'USER_LIMIT':
      return "delete one of the user's sessions, or use drop-oldest to do so automatically";
    case 'QUOTA_EXCEEDED':
      return 'delete sessions in this scope, or raise its quota: see holdfast quota list';
    case 'COMPACTED':
      return 'read the sessions again, then watch from the revision of that read';
    case 'BACKUP_GAP':
      return 'take a full backup into another directory: holdfast backup create DIR. Keep this chain, which can still be restored up to its last link';
    case 'UNREACHABLE':
      return 'check that the node is running, or specify others with --node ADDR,ADDR or HOLDFAST_NODE';
    case 'NO_QUORUM':
      return 'a majority of the voters must be running: see holdfast status';
    case 'NOT_READY':
      return "retry; if the error persists, check the node's log";
    case 'OVERLOADED':
    case 'TIMEOUT':
      return 'retry; if the error persists, see holdfast status';
    case 'OUTCOME_UNKNOWN':
      return 'read the session to check, or retry with this --request-id; the request will not be applied twice';
    case 'CLIENT_EXPIRED':
      return 'read the session to see whether the earlier attempt took effect, then send a new request';
    case 'RESULT_DROPPED':
      return 'do not repeat the write; read the session if you need its current state';
    case 'WRONG_CLUSTER':
      return 'check the address; to move a node to another cluster, start it with an empty data directory and --join';
    case 'NO_SPACE':
      return 'free disk space or add memory on the affected nodes (see holdfast doctor), or delete sessions';
    case 'UPGRADE_REQUIRED':
      return 'upgrade the older installation of holdfast';
    case 'NOT_SUPPORTED':
    case 'INTERNAL':
      return '';
  }
}

/** The message of any thrown value, for the `problem` of a failure. */
export function problemOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

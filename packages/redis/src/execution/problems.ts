/** Converts cluster failures to Redis errors, whose first word tells clients how to react. */
import { isLateWrite } from '@holdfast/frontend';
import { describe, type Failure, isRequestError, isShed, isValueTooLarge, limits, problemOf } from '@holdfast/protocol';
import { changedMembers, writtenKeys } from '../protocol/limits.ts';
import { type Reply, ReplyError } from '../protocol/reply.ts';
import { Abort } from './interruptions.ts';

/** The write may still take effect, so its connection executes nothing further. */
export class OutcomeUnknown extends ReplyError {
  constructor() {
    super('ERR outcome unknown: no answer in time, it may or may not be written');
  }
}

/**
 * A write was dropped because its client had given up. The connection executes nothing further, so that no later
 * command takes effect without this write.
 */
export class LateWrite extends ReplyError {
  constructor() {
    super('ERR not executed: the command has waited too long, and the client has closed its connection');
  }
}

/** A command that runs in steps has failed after some of them. */
export class PartlyDone extends ReplyError {}

/** A queue was full, and nothing was written. */
export class Overloaded extends ReplyError {}

/** A proxy's request was dropped, unexecuted, from an overloaded queue in the node or proxy. It can be resent. */
export class HandedBack extends Overloaded {}

/** The cluster did not take the request in time, and nothing was written. */
export class Unavailable extends ReplyError {}

/** Redis client libraries react to LOADING by resending the whole pipeline. */
export function isLoading(reply: Reply): reply is ReplyError {
  return reply instanceof ReplyError && reply.message.startsWith('LOADING ');
}

/**
 * Turns LOADING into CLUSTERDOWN, which is how Redis Cluster reports an outage. phpredis's cluster client throws for no
 * other error, so its applications would mistake LOADING for a missing key. Cluster clients retry CLUSTERDOWN as others
 * retry LOADING, so the reply must have passed the `RepeatGuard`.
 */
export function inClusterMode(reply: Reply): Reply {
  return isLoading(reply) ? new ReplyError(reply.message.replace('LOADING', 'CLUSTERDOWN')) : reply;
}

/** Turns LOADING into ERR, which libraries pass to the application instead of retrying. */
export function withoutRetry({ message }: ReplyError): ReplyError {
  const problem = message.replace(/^LOADING |(;|, and) nothing was written$/g, '');
  return new ReplyError(`ERR ${problem}; nothing was written by this command`);
}

export function pastKeyLimit(): Abort {
  return new Abort(`ERR an atomic write is limited to ${writtenKeys.value} keys, and nothing was written: split it`);
}

export function pastMemberLimit(): Abort {
  return new Abort(
    `ERR an atomic write is limited to ${changedMembers.value} members (${changedMembers.value >> 1} in sorted sets), and nothing was written: split it`,
  );
}

export function pastByteLimit(): Abort {
  return new Abort(
    `ERR the arguments, or the writes and replies, exceed ${limits.commandBytesMax} bytes: nothing was written; use a lower COUNT, or split the request`,
  );
}

/** Redis's exact messages, which programs match. */
export const WRONG_TYPE = 'WRONGTYPE Operation against a key holding the wrong kind of value';
export const TOO_LONG = 'ERR string exceeds maximum allowed size (proto-max-bulk-len)';

/** @param isRead the request wrote nothing, so its outcome cannot be unknown */
export function replyErrorOf(error: unknown, isRead: boolean): ReplyError {
  if (error instanceof ReplyError) return error;
  if (!isRequestError(error)) return new ReplyError(`ERR internal error: ${problemOf(error)}`);
  if (isLateWrite(error)) return new LateWrite();
  if (isShed(error.failure)) return new HandedBack(messageOf(error.failure));
  if (error.code === 'OVERLOADED') return new Overloaded(messageOf(error.failure));
  if (error.code === 'NO_QUORUM' || error.code === 'NOT_READY') return new Unavailable(messageOf(error.failure));
  const isUnknown = !isRead && (error.code === 'OUTCOME_UNKNOWN' || isResultDropped(error));
  return isUnknown ? new OutcomeUnknown() : new ReplyError(messageOf(error.failure));
}

export function replyOrError(run: () => Reply): Reply {
  try {
    return run();
  } catch (error) {
    return replyErrorOf(error, true);
  }
}

/** Whether the write was applied, but the cluster no longer has its reply. */
export function isResultDropped(error: unknown): boolean {
  return isRequestError(error) && error.code === 'RESULT_DROPPED';
}

function messageOf(failure: Failure): string {
  const problem = describe(failure);
  switch (failure.code) {
    case 'UNREACHABLE':
    case 'NO_QUORUM':
    case 'NOT_READY':
    case 'OVERLOADED':
    case 'TIMEOUT':
      return `LOADING ${problem}`;
    case 'FORBIDDEN':
      return `NOPERM ${problem}`;
    case 'NO_SPACE':
    case 'QUOTA_EXCEEDED':
      return `OOM ${problem}`;
    case 'TOO_LARGE':
      return isValueTooLarge(failure) ? TOO_LONG : `ERR ${problem}, and nothing was written`;
    case 'OUTCOME_UNKNOWN':
      return 'LOADING no answer in time';
    default:
      return `ERR ${problem}`;
  }
}

/** Whether the request was refused for its content, so that commands batched in it may succeed separately. */
export function isOwnFault(error: unknown): boolean {
  return (
    !isRequestError(error) ||
    ['VALIDATION', 'TOO_LARGE', 'NO_SPACE', 'QUOTA_EXCEEDED', 'NOT_SUPPORTED'].includes(error.code)
  );
}

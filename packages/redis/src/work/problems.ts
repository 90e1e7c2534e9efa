/** Failures of the cluster as errors of Redis, by whose first word clients decide what to do. */
import { describe, type Failure, isRequestError, problemOf } from '@holdfast/protocol';
import { LimitExceeded } from '../lua/machine.ts';
import { ReplyError } from '../protocol/reply.ts';

export const tooLong = 'ERR string exceeds maximum allowed size (proto-max-bulk-len)';

/** @param isRead whoever asked has written nothing that it could not know the outcome of */
export function replyErrorOf(error: unknown, isRead: boolean): ReplyError {
  if (error instanceof ReplyError) return error;
  if (error instanceof LimitExceeded) return new ReplyError(error.message);
  if (!isRequestError(error)) return new ReplyError(`ERR internal error: ${problemOf(error)}`);
  return new ReplyError(messageOf(error.failure, isRead));
}

function messageOf(failure: Failure, isRead: boolean): string {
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
      return `OOM ${problem}`;
    case 'TOO_LARGE':
      return tooLong;
    case 'OUTCOME_UNKNOWN':
      return isRead
        ? 'LOADING no answer in time'
        : 'ERR outcome unknown: no answer in time, it may or may not be written';
    default:
      return `ERR ${problem}`;
  }
}

/** Whether it was the request itself that was refused, so that others that went with it may do better alone. */
export function isOwnFault(error: unknown): boolean {
  return !isRequestError(error) || ['VALIDATION', 'TOO_LARGE', 'NO_SPACE', 'NOT_SUPPORTED'].includes(error.code);
}

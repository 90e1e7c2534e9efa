/** Classifies request errors, in particular those that mean that the cluster is unavailable. */
import { type Failure, type FailureCode, isRequestError, RequestError } from '@holdfast/protocol';

const outageCodes: readonly FailureCode[] = ['UNREACHABLE', 'NO_QUORUM', 'NOT_READY', 'TIMEOUT', 'OUTCOME_UNKNOWN'];

export function failureOf(error: unknown): Failure | undefined {
  return isRequestError(error) ? error.failure : undefined;
}

/** Returns the failure if it means that the cluster is unavailable. */
export function outageOf(error: unknown): Failure | undefined {
  const failure = failureOf(error);
  return failure !== undefined && outageCodes.includes(failure.code) ? failure : undefined;
}

/** Whether a write was applied, but the cluster no longer has its reply. */
export function isResultDropped(error: unknown): boolean {
  return failureOf(error)?.code === 'RESULT_DROPPED';
}

/**
 * Awaits a read that replaces a write's dropped reply.
 * @throws {RequestError} TIMEOUT for any failed request, whose own error could claim that nothing was written
 */
export async function readAfterWrite<T>(read: Promise<T>, timeoutMs: number): Promise<T> {
  try {
    return await read;
  } catch (cause) {
    const problem = 'the write may have been applied, but reading it back failed';
    throw isRequestError(cause)
      ? new RequestError({ code: 'TIMEOUT', timeoutMs, problem, isUnfinished: true }, { cause })
      : cause;
  }
}

import { RequestError } from './errors.ts';

/** Options to pass to each request made inside `withDeadline`, so that none outlasts the deadline. */
export interface CallOptions {
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

/**
 * Runs a function that sends several requests, and aborts them all at one deadline.
 * @throws {RequestError} TIMEOUT at the deadline, or OUTCOME_UNKNOWN if a write is in flight
 */
export async function withDeadline<T>(timeoutMs: number, run: (options: CallOptions) => Promise<T>): Promise<T> {
  const controller = new AbortController();
  const expire = (): void => controller.abort(new RequestError({ code: 'TIMEOUT', timeoutMs }));
  const timer = setTimeout(expire, timeoutMs);
  try {
    return await run({ timeoutMs, signal: controller.signal });
  } finally {
    clearTimeout(timer);
  }
}

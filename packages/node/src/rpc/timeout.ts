import type { Clock } from '@holdfast/base';

/** Runs `work` with a signal that aborts when `signal` does, or after `timeoutMs` with a `TimeoutError`. */
export async function withTimeout<T>(
  clock: Clock,
  timeoutMs: number,
  signal: AbortSignal | undefined,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const first = new AbortController();
  const onAbort = (): void => first.abort(signal?.reason);
  const timer = clock.after(timeoutMs, () => first.abort(new DOMException('timed out', 'TimeoutError')));
  signal?.addEventListener('abort', onAbort);
  if (signal?.aborted === true) onAbort();
  try {
    return await work(first.signal);
  } finally {
    timer.cancel();
    signal?.removeEventListener('abort', onAbort);
  }
}

export function sleep(clock: Clock, delayMs: number): Promise<void> {
  return new Promise((resolve) => void clock.after(delayMs, resolve));
}

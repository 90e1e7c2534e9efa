import type { Clock } from '@holdfast/replica';

/** Runs `work` with a signal that aborts after `timeoutMs` on `clock`, or earlier with `outer`. */
export async function withinDeadline<T>(
  clock: Clock,
  timeoutMs: number,
  outer: AbortSignal | undefined,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const abort = new AbortController();
  const onAbort = (): void => abort.abort(outer?.reason);
  const timer = clock.after(timeoutMs, () => abort.abort(new DOMException('timed out', 'TimeoutError')));
  outer?.addEventListener('abort', onAbort, { once: true });
  if (outer?.aborted === true) onAbort();
  try {
    return await work(abort.signal);
  } finally {
    timer.cancel();
    outer?.removeEventListener('abort', onAbort);
  }
}

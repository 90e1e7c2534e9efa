import type { Timer } from '@holdfast/base';
import { backoffMs } from '@holdfast/protocol';
import type { ClientClock, Environment } from './environment.ts';

const attemptStepMs = 100;
const attemptSteps = 30;

/** Waits, or less if the signal aborts. Never fails. */
export function pause(clock: ClientClock, delayMs: number, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return Promise.resolve();
  return new Promise((resolve) => {
    const done = (): void => {
      timer.cancel();
      signal.removeEventListener('abort', done);
      resolve();
    };
    const timer = clock.after(delayMs, done);
    signal.addEventListener('abort', done);
  });
}

/** Clients that failed together must not retry together. */
export function jitteredBackoffMs({ random }: Environment, failures: number): number {
  return backoffMs(failures) * (0.5 + random() / 2);
}

/**
 * Runs a dial and handshake, and aborts it with `signal` or after 3 s. The time is counted in steps of at most one per turn
 * of the event loop: a handshake takes about ten turns, and must also succeed in a process whose turns are slow.
 */
export async function withAttemptTimeout<T>(
  clock: ClientClock,
  signal: AbortSignal,
  connect: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const attempt = new AbortController();
  const onAbort = (): void => attempt.abort(signal.reason);
  let timer: Timer | undefined;
  const wait = (stepsLeft: number): void => {
    if (signal.aborted) onAbort();
    else if (stepsLeft > 0) timer = clock.after(attemptStepMs, () => wait(stepsLeft - 1));
    else attempt.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError'));
  };
  signal.addEventListener('abort', onAbort);
  wait(attemptSteps);
  try {
    return await connect(attempt.signal);
  } finally {
    timer?.cancel();
    signal.removeEventListener('abort', onAbort);
  }
}

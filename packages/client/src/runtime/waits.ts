import type { Timer } from '@holdfast/base';
import { timeouts } from '@holdfast/protocol';
import type { ClientClock, Environment } from './environment.ts';

const { dialMs, redialMsMin, redialMsMax } = timeouts.client;
const ATTEMPT_STEPS = 30;

/** Resolves after the delay, or as soon as the signal aborts. Never rejects. */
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

/** A random 50 to 100% of `waitMs`, so that clients that failed together do not retry together. */
export function jittered({ random }: Environment, waitMs: number): number {
  return waitMs * (0.5 + random() / 2);
}

/** Backoff for background dials. The wait doubles, and resets once it has been over for `redialMsMax`. */
export class Backoff {
  readonly #environment: Environment;
  #waitMs = 0;
  #untilMs = Number.NEGATIVE_INFINITY;

  constructor(environment: Environment) {
    this.#environment = environment;
  }

  get isOver(): boolean {
    return this.#environment.clock.monotonicMs() >= this.#untilMs;
  }

  extend(): void {
    const nowMs = this.#environment.clock.monotonicMs();
    this.#waitMs = nowMs - this.#untilMs > redialMsMax ? redialMsMin : Math.min(redialMsMax, 2 * this.#waitMs);
    this.#untilMs = nowMs + jittered(this.#environment, this.#waitMs);
  }

  reset(): void {
    this.#untilMs = Number.NEGATIVE_INFINITY;
  }
}

/**
 * Waits `delayMs` as a chain of `steps` timers, and so for at least that many event loop iterations. A handshake takes
 * up to ten iterations, and must not time out merely because this process's event loop is slow.
 */
export function afterSteps(clock: ClientClock, delayMs: number, steps: number, run: () => void): Timer {
  let timer: Timer | undefined;
  const wait = (stepsLeft: number): void => {
    timer = clock.after(delayMs / steps, stepsLeft === 1 ? run : () => wait(stepsLeft - 1));
  };
  wait(steps);
  return { cancel: () => timer?.cancel() };
}

/** Runs a dial and handshake, and aborts them when `signal` aborts or after `dialMs`. */
export async function withAttemptTimeout<T>(
  clock: ClientClock,
  signal: AbortSignal,
  connect: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const attempt = new AbortController();
  const onAbort = (): void => attempt.abort(signal.reason);
  const timer = afterSteps(clock, dialMs, ATTEMPT_STEPS, () =>
    attempt.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError')),
  );
  signal.addEventListener('abort', onAbort);
  if (signal.aborted) onAbort();
  try {
    return await connect(attempt.signal);
  } finally {
    timer.cancel();
    signal.removeEventListener('abort', onAbort);
  }
}

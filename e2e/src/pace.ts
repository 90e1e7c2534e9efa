import { sleep } from '../../test-kit/src/waiting.ts';

/** Full speed continues this long, so that a fault that follows meets requests in flight. */
const AFTER_MS = 300;
const IDLE_PAUSE_MS = 150;

/**
 * Slows a background load while nothing depends on it, such as during a restart. At full speed it would take the CPU
 * time of the node that starts, and of all other tests.
 */
export class Pace {
  #waiters = 0;
  #fullSpeedUntilMs = 0;

  /** The load runs at full speed until shortly after `work` ends. */
  async during<T>(work: Promise<T>): Promise<T> {
    this.#waiters += 1;
    try {
      return await work;
    } finally {
      this.#waiters -= 1;
      this.#fullSpeedUntilMs = performance.now() + AFTER_MS;
    }
  }

  /** Awaited between two requests. */
  async pause(): Promise<void> {
    if (this.#waiters === 0 && performance.now() > this.#fullSpeedUntilMs) await sleep(IDLE_PAUSE_MS);
  }
}

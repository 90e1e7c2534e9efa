import type { Clock } from '@holdfast/replica';

/** Unused allowance accumulates for at most this long, which bounds the burst after a pause. */
const BURST_MS = 250;

/** Limits the combined bytes per second of all its callers. */
export class RateLimiter {
  readonly #clock: Clock;
  readonly #bytesPerMs: number;
  /** When all bytes counted so far would have been sent at exactly the allowed rate. */
  #paidUntilMs: number;

  /** @param bytesPerSecond 0 for no limit */
  constructor(clock: Clock, bytesPerSecond: number) {
    this.#clock = clock;
    this.#bytesPerMs = bytesPerSecond / 1_000;
    this.#paidUntilMs = clock.monotonicMs();
  }

  /** Resolves when another `sizeBytes` may be sent. */
  async spend(sizeBytes: number): Promise<void> {
    if (this.#bytesPerMs === 0) return;
    const nowMs = this.#clock.monotonicMs();
    this.#paidUntilMs = Math.max(this.#paidUntilMs, nowMs - BURST_MS) + sizeBytes / this.#bytesPerMs;
    const waitMs = this.#paidUntilMs - nowMs;
    if (waitMs > 1) await new Promise<void>((resolve) => void this.#clock.after(waitMs, resolve));
  }
}

import { RequestError } from '@holdfast/protocol';

export interface MonotonicClock {
  monotonicMs(): number;
}

/** Exceeds the floating-point error of a difference of clock readings, which must not be rounded up to a millisecond. */
const ERROR_MS = 0.001;

/** One timeout that several consecutive requests share. */
export class Deadline {
  /** When the time is up, by the monotonic clock. */
  readonly untilMs: number;
  readonly #clock: MonotonicClock;
  readonly #timeoutMs: number;

  constructor(clock: MonotonicClock, timeoutMs: number) {
    this.untilMs = clock.monotonicMs() + timeoutMs;
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
  }

  /**
   * Returns the remaining time as the options of the next request.
   * @throws {RequestError} TIMEOUT if no time remains
   */
  remaining(): { readonly timeoutMs: number } {
    const timeoutMs = Math.ceil(this.untilMs - this.#clock.monotonicMs() - ERROR_MS);
    if (timeoutMs <= 0) throw new RequestError({ code: 'TIMEOUT', timeoutMs: this.#timeoutMs });
    return { timeoutMs };
  }
}

import type { Clock } from './clock.ts';

/** Wall clock jumps below this size are ignored as rounding, because the wall clock counts whole milliseconds. */
const STEP_MS_MIN = 2;

/**
 * The clock for read leases. The monotonic clock may count a short host suspension late or never, and the wall clock
 * can be set. Where the two disagree about an interval, the holder of a lease counts the longer one (`leaderNowMs`), and
 * the node that granted it the shorter one (`followerNowMs`). A clock error is therefore safe: it can only end a lease
 * early for its holder, or bind the other node for longer.
 */
export class LeaseClock {
  readonly #clock: Omit<Clock, 'after'>;
  #monotonicMs: number;
  /** Wall time minus monotonic time, as of the last jump between the two. */
  #offsetMs: number;
  #leaderMs = 0;
  #followerMs = 0;

  constructor(clock: Omit<Clock, 'after'>) {
    this.#clock = clock;
    this.#monotonicMs = this.#readMonotonicMs();
    this.#offsetMs = clock.wallMs() - this.#monotonicMs;
  }

  leaderNowMs(): number {
    this.#advance();
    return this.#leaderMs;
  }

  followerNowMs(): number {
    this.#advance();
    return this.#followerMs;
  }

  /** Includes host suspensions that only the system uptime shows, so that any sign of one counts against a lease. */
  #readMonotonicMs(): number {
    return this.#clock.monotonicMs() + (this.#clock.unconfirmedSleepMs?.() ?? 0);
  }

  #advance(): void {
    const monotonicMs = this.#readMonotonicMs();
    const elapsedMs = monotonicMs - this.#monotonicMs;
    const changeMs = this.#clock.wallMs() - monotonicMs - this.#offsetMs;
    const stepMs = Math.abs(changeMs) < STEP_MS_MIN ? 0 : changeMs;
    this.#monotonicMs = monotonicMs;
    this.#offsetMs += stepMs;
    this.#leaderMs += elapsedMs + Math.max(0, stepMs);
    this.#followerMs += Math.max(0, elapsedMs + Math.min(0, stepMs));
  }
}

/** The clock estimate comes from the least delayed frame in the current and the previous window of this length. */
const WINDOW_MS = 5_000;

/**
 * Estimates the offset of a peer's wall clock from local monotonic time, using the timestamps in its frames. Network
 * delays and process pauses make that clock seem slow, so the highest offset of the last few seconds counts (the
 * minimum filter of NTP, RFC 5905 §10).
 */
export class PeerWallClock {
  #windowStartMs: number;
  #heardAtMs: number;
  #offsetMs: number;
  #offsetBeforeMs = Number.NEGATIVE_INFINITY;

  constructor(wallMs: number, nowMs: number) {
    this.#windowStartMs = nowMs;
    this.#heardAtMs = nowMs;
    this.#offsetMs = wallMs - nowMs;
  }

  get heardAtMs(): number {
    return this.#heardAtMs;
  }

  /** The peer's wall clock minus local monotonic time. */
  get offsetMs(): number {
    return Math.max(this.#offsetMs, this.#offsetBeforeMs);
  }

  /** Marks the estimate as outdated, because the peer has disconnected and may return with another clock. */
  expire(): void {
    this.#heardAtMs = Number.NEGATIVE_INFINITY;
    this.#windowStartMs = Number.NEGATIVE_INFINITY;
  }

  /** Records the wall clock reading in a frame. @param nowMs local monotonic time */
  observe(wallMs: number, nowMs: number): void {
    const offsetMs = wallMs - nowMs;
    this.#heardAtMs = nowMs;
    const sinceMs = nowMs - this.#windowStartMs;
    if (sinceMs < WINDOW_MS) {
      this.#offsetMs = Math.max(this.#offsetMs, offsetMs);
      return;
    }
    this.#offsetBeforeMs = sinceMs < 2 * WINDOW_MS ? this.#offsetMs : Number.NEGATIVE_INFINITY;
    this.#offsetMs = offsetMs;
    this.#windowStartMs = nowMs;
  }
}

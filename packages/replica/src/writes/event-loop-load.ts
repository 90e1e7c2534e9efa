import { Threshold } from '@holdfast/base';
import type { Clock } from '../time/clock.ts';

/** The event loop counts as busy at or above this utilization. A threshold of 0 makes it always busy. */
const busyPercent = new Threshold('replica.busyPercent', 40, [0, 1]);
/**
 * Below this write rate the node never counts as busy. Writes then arrive milliseconds apart, so holding a batch back
 * would add latency and hardly enlarge the batch.
 */
const WRITES_PER_SECOND_MIN = 500;
/** The window of the moving averages: a sample's weight is its duration divided by this, up to 1. */
const WINDOW_MS = 150;

/**
 * Tells whether the node is busy enough to delay writes so that they form larger batches, which save CPU time. Uses
 * moving averages of event loop utilization and of the write rate.
 */
export class EventLoopLoad {
  readonly #clock: Clock;
  #sampledAtMs: number;
  #idleMs: number;
  #writes = 0;
  #percent = 0;
  #writesPerSecond = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#sampledAtMs = clock.monotonicMs();
    this.#idleMs = clock.idleMs?.() ?? 0;
  }

  get isBusy(): boolean {
    return busyPercent.isReachedBy(this.#writesPerSecond < WRITES_PER_SECOND_MIN ? 0 : this.#percent);
  }

  /**
   * Call on every Raft tick.
   * @param writes submitted since the node started
   */
  sample(writes: number): void {
    const idleMs = this.#clock.idleMs?.();
    if (idleMs === undefined) return;
    const nowMs = this.#clock.monotonicMs();
    const elapsedMs = nowMs - this.#sampledAtMs;
    if (elapsedMs <= 0) return;
    // Ignore samples without writes. They would lower the averages, so the next burst would start with small batches.
    const weight = writes === this.#writes ? 0 : Math.min(1, elapsedMs / WINDOW_MS);
    this.#percent += weight * (100 * Math.max(0, 1 - (idleMs - this.#idleMs) / elapsedMs) - this.#percent);
    this.#writesPerSecond += weight * ((1_000 * (writes - this.#writes)) / elapsedMs - this.#writesPerSecond);
    this.#sampledAtMs = nowMs;
    this.#idleMs = idleMs;
    this.#writes = writes;
  }
}

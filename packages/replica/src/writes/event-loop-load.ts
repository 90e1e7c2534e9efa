import { Threshold } from '@holdfast/base';
import type { Clock } from '../time/clock.ts';

/** The event loop counts as busy from this utilization. At 0 it always does. */
const busyPercent = new Threshold('replica.busyPercent', 40, [0, 1]);
/** A sample of this length replaces the average entirely. */
const WINDOW_MS = 150;

/** Tells whether CPU time is scarce, from a moving average of the event loop's utilization. */
export class EventLoopLoad {
  readonly #clock: Clock;
  #sampledAtMs: number;
  #idleMs: number;
  #percent = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#sampledAtMs = clock.monotonicMs();
    this.#idleMs = clock.idleMs?.() ?? 0;
  }

  get isBusy(): boolean {
    return busyPercent.isReachedBy(this.#percent);
  }

  /** Call with every tick. */
  sample(): void {
    const idleMs = this.#clock.idleMs?.();
    if (idleMs === undefined) return;
    const nowMs = this.#clock.monotonicMs();
    const elapsedMs = nowMs - this.#sampledAtMs;
    if (elapsedMs <= 0) return;
    const percent = 100 * Math.max(0, 1 - (idleMs - this.#idleMs) / elapsedMs);
    this.#percent += (percent - this.#percent) * Math.min(1, elapsedMs / WINDOW_MS);
    this.#sampledAtMs = nowMs;
    this.#idleMs = idleMs;
  }
}

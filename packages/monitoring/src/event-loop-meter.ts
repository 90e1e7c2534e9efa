import { Durations } from './durations.ts';

/** How busy the node's thread is. A timer that is due at regular intervals reveals stalls. */
export class EventLoopMeter {
  readonly probeEveryMs = 100;
  /** How much later than asked for the timer ran. */
  readonly delays = new Durations();
  /** How long the event loop has waited for events in total. */
  readonly idleMs: () => number;
  #dueAtMs = Number.POSITIVE_INFINITY;
  #probedAtMs = 0;
  #lastDelayMs = 0;

  constructor(idleMs: () => number) {
    this.idleMs = idleMs;
  }

  /** The timer has been set. */
  expectProbe(nowMs: number): void {
    this.#dueAtMs = nowMs + this.probeEveryMs;
  }

  /** The timer has run. */
  probed(nowMs: number): void {
    this.#lastDelayMs = Math.max(0, nowMs - this.#dueAtMs);
    this.#probedAtMs = nowMs;
    this.delays.add(this.#lastDelayMs);
    this.cancelProbe();
  }

  cancelProbe(): void {
    this.#dueAtMs = Number.POSITIVE_INFINITY;
  }

  /**
   * How long the completion of an I/O operation may have waited for the thread: one stall, which may have begun a whole
   * interval before the timer was due. A process that is not scheduled at all is late without being busy.
   * @param busyMs how long the thread was busy since the operation started
   */
  stallMs(startedAtMs: number, nowMs: number, busyMs: number): number {
    const lateMs = Math.max(0, nowMs - this.#dueAtMs, this.#probedAtMs > startedAtMs ? this.#lastDelayMs : 0);
    return Math.min(nowMs - startedAtMs, Math.max(lateMs, Math.min(busyMs, lateMs + this.probeEveryMs)));
  }
}

import { Durations } from './durations.ts';

/** Measures how busy the node's thread is. A periodic probe timer reveals stalls by firing late. */
export class EventLoopMeter {
  readonly probeEveryMs = 100;
  /** How late the probe timer fired. */
  readonly delays = new Durations();
  /** How long the event loop has waited for events in total. */
  readonly idleMs: () => number;
  #dueAtMs = Number.POSITIVE_INFINITY;
  #probedAtMs = 0;
  #lastDelayMs = 0;

  constructor(idleMs: () => number) {
    this.idleMs = idleMs;
  }

  /** Call it when the probe timer is set. */
  expectProbe(nowMs: number): void {
    this.#dueAtMs = nowMs + this.probeEveryMs;
  }

  /** Call it when the probe timer fires. */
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
   * Estimates how long a finished I/O operation waited for the thread: `busyMs`, clamped to the range from `lateMs` to
   * `lateMs + probeEveryMs`. `lateMs` is how late the probe timer is.
   * - The lower bound covers a process that the OS descheduled, which stalls without being busy.
   * - The upper bound holds because a stall can begin at most `probeEveryMs` before the timer is due.
   * @param busyMs how long the thread was busy since the operation started
   */
  stallMs(startedAtMs: number, nowMs: number, busyMs: number): number {
    const lateMs = Math.max(0, nowMs - this.#dueAtMs, this.#probedAtMs > startedAtMs ? this.#lastDelayMs : 0);
    return Math.min(nowMs - startedAtMs, Math.max(lateMs, Math.min(busyMs, lateMs + this.probeEveryMs)));
  }
}

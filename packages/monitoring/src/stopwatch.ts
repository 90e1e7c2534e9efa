import { Durations } from './durations.ts';
import type { EventLoopMeter } from './event-loop-meter.ts';

/**
 * Times I/O operations that happen one after the other, such as the syncs of a file. The time for which a result waits
 * for a busy thread is left out: it says nothing about the disk.
 */
export class Stopwatch {
  readonly durations = new Durations();
  onStop: (tookMs: number) => void = () => {};
  readonly #nowMs: () => number;
  readonly #eventLoop: EventLoopMeter;
  #startedAtMs: number | undefined;
  #startIdleMs = 0;
  #waitedMs = 0;

  constructor(nowMs: () => number, eventLoop: EventLoopMeter) {
    this.#nowMs = nowMs;
    this.#eventLoop = eventLoop;
  }

  start(): void {
    this.#startedAtMs = this.#nowMs();
    this.#startIdleMs = this.#eventLoop.idleMs();
  }

  stop(): void {
    if (this.#startedAtMs === undefined) return;
    const tookMs = this.runningMs;
    this.durations.add(tookMs);
    this.onStop(tookMs);
    this.#waitedMs = this.waitedMs(this.#eventLoop.idleMs());
    this.#startedAtMs = undefined;
  }

  /** The elapsed time of the current operation, or 0. It reveals a hung operation, which never reaches `durations`. */
  get runningMs(): number {
    if (this.#startedAtMs === undefined) return 0;
    const nowMs = this.#nowMs();
    const tookMs = nowMs - this.#startedAtMs;
    const busyMs = tookMs - (this.#eventLoop.idleMs() - this.#startIdleMs);
    return tookMs - this.#eventLoop.stallMs(this.#startedAtMs, nowMs, busyMs);
  }

  /** The total time for which the event loop was idle while an operation was in progress. */
  waitedMs(idleMs: number): number {
    return this.#waitedMs + (this.#startedAtMs === undefined ? 0 : idleMs - this.#startIdleMs);
  }
}

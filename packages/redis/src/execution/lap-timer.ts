import type { Clock } from '@holdfast/base';

export type TimeSource = Pick<Clock, 'monotonicMs' | 'cpuMs'>;

export class LapTimer {
  elapsedMs = 0;
  /** The longest time between two `lap` calls. It may have been a process pause. */
  longestLapMs = 0;
  readonly #clock: TimeSource;
  readonly #startMs: number;
  readonly #startCpuMs: number;

  constructor(clock: TimeSource) {
    this.#clock = clock;
    this.#startCpuMs = clock.cpuMs?.() ?? 0;
    this.#startMs = clock.monotonicMs();
  }

  lap(): number {
    const elapsedMs = this.#clock.monotonicMs() - this.#startMs;
    this.longestLapMs = Math.max(this.longestLapMs, elapsedMs - this.elapsedMs);
    this.elapsedMs = elapsedMs;
    return elapsedMs;
  }

  /** The CPU time used, at the cost of a system call. It may include other threads, so it is capped at the elapsed time. */
  cpuMs(): number {
    return Math.min(this.elapsedMs, (this.#clock.cpuMs?.() ?? Number.POSITIVE_INFINITY) - this.#startCpuMs);
  }
}

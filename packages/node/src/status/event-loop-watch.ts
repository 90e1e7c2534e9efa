import type { Durations } from '@holdfast/monitoring';
import type { Clock, Timer } from '@holdfast/replica';

const LOOK_EVERY_MS = 100;

/** Measures how much later than asked for a timer runs: so long whoever wants something of this node waits in any case. */
export class EventLoopWatch {
  readonly #clock: Clock;
  readonly #delays: Durations;
  #timer: Timer | undefined;

  constructor(clock: Clock, delays: Durations) {
    this.#clock = clock;
    this.#delays = delays;
  }

  start(): void {
    const dueAtMs = this.#clock.monotonicMs() + LOOK_EVERY_MS;
    this.#timer = this.#clock.after(LOOK_EVERY_MS, () => {
      this.#delays.add(Math.max(0, this.#clock.monotonicMs() - dueAtMs));
      this.start();
    });
  }

  close(): void {
    this.#timer?.cancel();
  }
}

import type { EventLoopMeter } from '@holdfast/monitoring';
import type { Clock, Timer } from '@holdfast/replica';

/** Measures how much later than asked for a timer runs: so long whoever wants something of this node waits in any case. */
export class EventLoopWatch {
  readonly #clock: Clock;
  readonly #meter: EventLoopMeter;
  #timer: Timer | undefined;

  constructor(clock: Clock, meter: EventLoopMeter) {
    this.#clock = clock;
    this.#meter = meter;
  }

  start(): void {
    this.#meter.expectProbe(this.#clock.monotonicMs());
    this.#timer = this.#clock.after(this.#meter.probeEveryMs, () => {
      this.#meter.probed(this.#clock.monotonicMs());
      this.start();
    });
  }

  close(): void {
    this.#timer?.cancel();
    this.#meter.cancelProbe();
  }
}

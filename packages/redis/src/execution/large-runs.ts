import { Threshold } from '@holdfast/base';
import { Unavailable } from './problems.ts';
import type { OnOutcomes, Outcome, Unit } from './unit.ts';

const inFlightBytesMax = new Threshold('redis.largeRunBytesInFlight', 8 * 1_048_576, [64, 4_096]);
/** A run is large from this share of the limit on: 4 KiB. Smaller ones, such as logouts, never wait here. */
const LARGE_SHARE = 1 / 2_048;

/**
 * Limits the bytes that all connections have in flight together, because each may start one write of any size. The others
 * wait here, where no timeout runs. One that timed out in flight would have an unknown outcome, and libraries repeat those.
 */
export class LargeRuns<Run extends { units: readonly Unit[]; sizeBytes: number; done: OnOutcomes }> {
  readonly #soon: (run: () => void) => void;
  readonly #write: (run: Run) => void;
  readonly #waiting: Run[] = [];
  #inFlightBytes = 0;

  constructor(soon: (run: () => void) => void, write: (run: Run) => void) {
    this.#soon = soon;
    this.#write = write;
  }

  add(run: Run): void {
    if (run.sizeBytes < LARGE_SHARE * inFlightBytesMax.value) this.#write(run);
    else {
      this.#waiting.push(run);
      this.#advance();
    }
  }

  readonly #advance = (): void => {
    while (this.#waiting.length > 0 && !inFlightBytesMax.isReachedBy(this.#inFlightBytes)) {
      const run = this.#waiting.shift() as Run;
      this.#inFlightBytes += run.sizeBytes;
      this.#write({ ...run, done: (outcomes) => this.#end(run, outcomes) });
    }
  };

  /** In an outage, the waiting runs share the refusal. They would otherwise time out one group after another. */
  #end(run: Run, outcomes: readonly Outcome[]): void {
    this.#inFlightBytes -= run.sizeBytes;
    const reply = outcomes[0]?.reply ?? null;
    const refused = reply instanceof Unavailable ? this.#waiting.splice(0) : [];
    if (this.#waiting.length > 0) this.#soon(this.#advance);
    run.done(outcomes);
    for (const { units, done } of refused) done(units.map(() => ({ reply })));
  }
}

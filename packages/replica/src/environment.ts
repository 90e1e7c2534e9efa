import type { Logger, MemoryPressure } from '@holdfast/base';
import type { Meters } from '@holdfast/monitoring';
import type { Clock } from './time/clock.ts';

/** A replica's dependencies besides disks and peers. They are injected, so that a whole cluster replays from a seed. */
export interface Environment {
  readonly clock: Clock;
  /** Returns a number in [0, 1). */
  readonly random: () => number;
  readonly randomBytes: (count: number) => Uint8Array;
  /** Runs `run` at the end of this turn of the event loop: after I/O callbacks, and before network output is flushed. */
  readonly soon: (run: () => void) => void;
  readonly report: Logger;
  readonly meters: Meters;
  /** Absent: memory is not limited. */
  readonly memory?: MemoryPressure;
}

import type { Logger, MemoryPressure } from '@holdfast/base';
import type { Meters } from '@holdfast/monitoring';
import type { Clock } from './time/clock.ts';

/** What a replica has of the world beside disks and peers. It is passed in, so that a whole cluster replays from a seed. */
export interface Environment {
  readonly clock: Clock;
  /** 0 <= x < 1. */
  readonly random: () => number;
  readonly randomBytes: (count: number) => Uint8Array;
  /** Runs once the events that are ready now are handled: at the end of this turn of the event loop, before what was sent in it leaves. */
  readonly soon: (run: () => void) => void;
  readonly report: Logger;
  readonly meters: Meters;
  /** Absent: memory is not limited. */
  readonly memory?: MemoryPressure;
}

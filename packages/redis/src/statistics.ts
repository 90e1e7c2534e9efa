import type { Gauges, Meters, RedisMeter } from '@holdfast/monitoring';
import type { GroupTotals } from '@holdfast/protocol';

/** The sources of INFO. None needs a quorum. */
export interface Statistics {
  readonly meter: RedisMeter;
  readonly meters: Meters;
  readonly gauges: () => Gauges;
  /** Resolves when the local replica has counted its keys, or cannot. */
  readonly countKeys: () => Promise<unknown>;
  /** The replica's non-empty databases, by number. Until they are counted, starts the count and returns undefined. */
  readonly keyspace: () => ReadonlyMap<number, GroupTotals> | undefined;
}

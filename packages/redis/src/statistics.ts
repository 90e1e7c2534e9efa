import type { Gauges, Meters, RedisMeter } from '@holdfast/monitoring';

export interface DatabaseTotals {
  readonly count: number;
  /** Keys with an expiry. */
  readonly expiring: number;
  /** Mean of their expiry times; 0 if there are none. */
  readonly meanExpiresAt: number;
}

/** The sources of INFO. None needs a quorum. */
export interface Statistics {
  readonly meter: RedisMeter;
  readonly meters: Meters;
  readonly gauges: () => Gauges;
  /** Non-empty databases of the local replica, by number; undefined while its state is unavailable. */
  readonly keyspace: () => Promise<ReadonlyMap<number, DatabaseTotals> | undefined>;
}

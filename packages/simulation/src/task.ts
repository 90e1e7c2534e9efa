/** Messages between the process that hands out simulation seeds and its workers. */
import type { ProfileOptions } from './faults/profile.ts';
import type { ThresholdNumbers } from './faults/thresholds.ts';
import type { Counts } from './world/counts.ts';

export interface Task {
  readonly seed: number;
  readonly options: ProfileOptions;
}

export interface SeedReport {
  readonly seed: number;
  readonly counts: Counts;
  readonly thresholdHits: ThresholdNumbers;
  readonly recoveryMs: number | undefined;
  readonly cpuMs: number;
  readonly violation: { readonly invariant: string; readonly explanation: string } | undefined;
}

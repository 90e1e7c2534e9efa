/** What processes that run seeds are told, and tell. */
import type { ProfileOptions } from './faults/profile.ts';
import type { ThresholdNumbers } from './faults/thresholds.ts';
import type { Counts } from './world/counts.ts';

/** What a process is asked to do. */
export interface Task {
  readonly seed: number;
  readonly options: ProfileOptions;
}

/** What one seed came to. */
export interface SeedReport {
  readonly seed: number;
  readonly counts: Counts;
  readonly thresholdHits: ThresholdNumbers;
  readonly recoveryMs: number | undefined;
  /** Processor time that it took. */
  readonly cpuMs: number;
  /** Undefined: all invariants held. */
  readonly violation: { readonly invariant: string; readonly explanation: string } | undefined;
}

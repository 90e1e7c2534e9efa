import type { ProfileOptions } from '../faults/profile.ts';
import type { SourcePatch } from '../patching/source-patch.ts';

/** A bug that the simulator must find, planted by patching the source before it is compiled. */
export interface PlantedBug {
  /** Unique. */
  readonly name: string;
  /** Where the bug was seen, or the rule that it breaks. */
  readonly source: string;
  /** The bug's consequence. */
  readonly breaks: string;
  /** Several patches are needed if a second guard would mask the removal of the first. */
  readonly patches: readonly SourcePatch[];
  /** Harmless patches without which the faulty code would seldom be reached. */
  readonly setting?: readonly SourcePatch[];
  /**
   * The invariant for which the bug is kept, followed by those that may fail before it. Other violations normally do
   * not count, since they may have other causes.
   */
  readonly foundBy: readonly string[];
  /** Steers seeds toward a bug that default seeds seldom find. */
  readonly options?: ProfileOptions;
  /** Skips the seeds whose focus is not on leases, which seldom reach the bug. The others run unchanged. */
  readonly needsLeases?: boolean;
}

/** A part of the release check that passes or fails as a whole. */

export interface Step {
  /** Unique. `--only` selects steps by their first word, and `--only smoke` those with `--smoke`. */
  readonly name: string;
  /**
   * A line for Bash, which runs in a fresh clone and passes by exiting with 0. The paths of this machine are in
   * variables, so that they do not change the step's key. `$SEED` is a number that is derived from that key.
   */
  readonly command: string;
  /** The files and folders from which `inputs.ts` finds what the step reads beyond the product. `.` is every file. */
  readonly reads: readonly string[];
  /** Anything else that decides what the step tests, such as a default size. */
  readonly settings?: string;
  /** It asserts speed, times its faults, has fixed ports or loads every core, so nothing may run beside it. */
  readonly isAlone: boolean;
  /** A rough estimate for two cores. */
  readonly minutes: number;
}

export interface KeyedStep extends Step {
  /** The hash of everything that the step tests. Results are recorded under it. */
  readonly key: string;
  readonly inputs: ReadonlySet<string>;
}

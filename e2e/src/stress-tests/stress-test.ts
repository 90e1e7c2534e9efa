/** How a stress test is described and started. */

interface Description {
  readonly does: string;
  readonly passesIf: string;
  /** A rough estimate for two cores. */
  readonly minutes: number;
  /**
   * The arguments of a short run, which `--smoke` makes. They are empty if the test has only one size. The release check
   * makes that run unless the test is in `release-steps.ts`, so every other test needs them.
   */
  readonly smoke?: string;
  /** With `--proxy`, its Redis clients connect through `holdfast proxy`. See `redis-route.ts`. */
  readonly hasProxyRoute?: true;
}

/** Takes one number: kills, rounds, sessions, seconds or requests. */
export interface SizedStressTest extends Description {
  readonly size: number;
  /** The function throws if the test fails. */
  readonly load: () => Promise<(size: number) => Promise<void>>;
}

/** Parses its own arguments, and exits with 0 if it passes. */
interface ProgramStressTest extends Description {
  /** Relative to the repository. */
  readonly program: string;
  /** Arguments without a default. `--all` skips such a program. */
  readonly requires?: string;
  /** The earlier releases of which DIR is a built clone. The weekly workflow has a job for each. */
  readonly releaseCommits?: readonly string[];
}

export type StressTests = Readonly<Record<string, SizedStressTest | ProgramStressTest>>;

import type { Cost, TestName, TestProcess, TestRun } from './test-process.ts';

type Runner = Pick<TestProcess, 'list' | 'run' | 'stop'>;
type MeasuredTest = TestName & TestRun;

export type Verdict =
  | { readonly result: 'killed'; readonly test: TestName; readonly failure: string }
  | { readonly result: 'survived' | 'not covered' };

const firstLimit: Cost = { cpuMs: 120_000, idleMs: 60_000, steps: Number.POSITIVE_INFINITY };

/** Decides whether any test notices a mutant. */
export class TestSuite {
  readonly #runner: Runner;
  readonly #onUnusable: (test: TestName, failure: string) => void;
  /** Cheapest first. */
  #tests: MeasuredTest[] = [];

  /** @param onUnusable reports a test that fails without a mutant, and so cannot kill any */
  constructor(runner: Runner, onUnusable: (test: TestName, failure: string) => void) {
    this.#runner = runner;
    this.#onUnusable = onUnusable;
  }

  /** Runs each test of a file on its own, to learn what it costs and which mutants it reaches. */
  async add(file: string): Promise<void> {
    for (const test of await this.#runner.list(file)) {
      const run = await this.#runner.run(test, undefined, firstLimit);
      if (run.failure === undefined) this.#tests.push({ ...test, ...run });
      else this.#onUnusable(test, run.failure);
    }
    this.#tests.sort((left, right) => durationMs(left) - durationMs(right));
  }

  /** @param budgetMs skips the slowest tests, so that the others take about this long */
  async judge(mutant: string, budgetMs = Number.POSITIVE_INFINITY): Promise<Verdict> {
    const covering = this.#tests.filter(({ reached }) => reached.has(mutant));
    let spentMs = 0;
    for (const test of covering) {
      spentMs += durationMs(test);
      if (spentMs > budgetMs) break;
      const failure = await this.#confirmedFailure(test, mutant);
      if (failure !== undefined) return { result: 'killed', test, failure };
    }
    return { result: covering.length === 0 ? 'not covered' : 'survived' };
  }

  /** A test must fail with the mutant, pass without it, and fail with it again. One failure may be chance. */
  async #confirmedFailure(test: MeasuredTest, mutant: string): Promise<string | undefined> {
    const limit = limitOf(test.cost);
    const failureWith = async (id?: string) => (await this.#runner.run(test, id, limit)).failure;
    if ((await failureWith(mutant)) === undefined) return undefined;
    if ((await failureWith()) === undefined) return failureWith(mutant);
    // A failed run may have left state behind. The test must pass twice, or it would always fail when it is repeated.
    this.#runner.stop();
    const failure = (await failureWith()) ?? (await failureWith());
    if (failure !== undefined) {
      this.#tests = this.#tests.filter((other) => other !== test);
      this.#onUnusable(test, failure);
      return undefined;
    }
    return failureWith(mutant).finally(() => this.#runner.stop());
  }
}

function durationMs({ cost }: TestRun): number {
  return cost.cpuMs + cost.idleMs;
}

/** Beyond this, a test counts as hung. The idle time allows for a request that runs into the client's default timeout. */
function limitOf({ cpuMs, idleMs, steps }: Cost): Cost {
  return { cpuMs: 2_000 + 10 * cpuMs, idleMs: 6_000 + 3 * idleMs, steps: 1_000_000 + 100 * steps };
}

import assert from 'node:assert/strict';
import type { ProfileOptions, RunResult } from '../src/index.ts';
import { loadSimulator } from '../src/patching/load-simulator.ts';
import { addCounts, type Counts, newCounts } from '../src/world/counts.ts';

const SEEDS_MAX = 100;

/** Fails on a violation. */
export async function checkSeed(seed: number, options: ProfileOptions = {}): Promise<RunResult> {
  const { runSeed, explain } = await loadSimulator();
  const result = await runSeed(seed, options);
  if (result.violation !== undefined) assert.fail(await explain(result, options));
  return result;
}

/** Checks seeds until the counters reach the given values. */
export async function checkUntil(options: ProfileOptions, wanted: Partial<Counts>): Promise<void> {
  const total = newCounts();
  for (let seed = 1; seed <= SEEDS_MAX; seed += 1) {
    if (Object.entries(wanted).every(([name, count]) => total[name as keyof Counts] >= count)) return;
    addCounts(total, (await checkSeed(seed, options)).counts);
  }
  assert.fail(`${SEEDS_MAX} seeds reached only ${JSON.stringify(total)}`);
}

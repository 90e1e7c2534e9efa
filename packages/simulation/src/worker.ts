/** One of several processes that run seeds: see `parallel.ts`. */
import { explain, runSeed } from './replay.ts';
import type { SeedReport, Task } from './task.ts';

async function report({ seed, options }: Task): Promise<SeedReport> {
  const before = process.cpuUsage();
  const result = await runSeed(seed, options);
  const { user, system } = process.cpuUsage(before);
  const { counts, thresholdHits, recoveryMs, violation } = result;
  return {
    seed,
    counts,
    thresholdHits,
    recoveryMs,
    cpuMs: (user + system) / 1_000,
    violation: violation && { invariant: violation.invariant, explanation: await explain(result, options) },
  };
}

process.on('message', async (task: Task) => {
  process.send?.(await report(task));
});

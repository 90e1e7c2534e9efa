import { type ChildProcess, fork } from 'node:child_process';
import { extname } from 'node:path';
import type { Search } from './options.ts';
import { replayCommand } from './replay.ts';
import type { SeedReport, Task } from './task.ts';
import { newCounts } from './world/counts.ts';

/** GC gets one thread, as the other cores run seeds too, and a large young generation, as most objects die young. */
const workerFlags = ['--single-threaded-gc', '--min-semi-space-size=16', '--max-semi-space-size=32'];
/** A worker is replaced after this many seeds, because each seed leaks a few MiB in the promises of crashed nodes. */
const SEEDS_PER_PROCESS = 200;

/** Runs seeds in several processes, until none is left or the time is up. Calls `onReport` as each seed finishes. */
export async function runSeeds(search: Search, onReport: (report: SeedReport) => void): Promise<void> {
  const { seeds, profile, processes, durationMs, seedTimeoutMs } = search;
  const endMs = performance.now() + durationMs;
  let next = seeds.from;
  const work = async (): Promise<void> => {
    let child: ChildProcess | undefined;
    for (let count = 1; next <= seeds.to && performance.now() < endMs; count += 1) {
      const task = { seed: next, options: profile };
      next += 1;
      child ??= fork(new URL(`./worker${extname(import.meta.url)}`, import.meta.url), {
        execArgv: [...process.execArgv, ...workerFlags],
      });
      onReport(await runTask(child, task, seedTimeoutMs));
      if (count % SEEDS_PER_PROCESS === 0) child.kill();
      if (child.killed || child.exitCode !== null || child.signalCode !== null) child = undefined;
    }
    child?.disconnect();
  };
  await Promise.all(Array.from({ length: processes }, work));
}

/** Runs one seed in `child`, and kills it on timeout, because a seed in an endless loop cannot stop itself. */
function runTask(child: ChildProcess, task: Task, timeoutMs: number): Promise<SeedReport> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => child.kill('SIGKILL'), timeoutMs);
    const onReport = (report: SeedReport): void => {
      clearTimeout(timer);
      child.off('message', onReport).off('exit', onExit).off('error', reject);
      resolve(report);
    };
    const onExit = (code: number | null, signal: string | null): void => {
      const problem = child.killed
        ? `stopped after ${timeoutMs / 1_000} s; if the seed is only slow, raise --seed-timeout`
        : `its process ended with ${signal ?? `code ${code}`}`;
      onReport(unfinished(task, problem));
    };
    child.on('message', onReport).on('exit', onExit).on('error', reject);
    child.send(task);
  });
}

function unfinished({ seed, options }: Task, problem: string): SeedReport {
  const invariant = 'a run ends';
  const explanation = `seed ${seed}: VIOLATION of "${invariant}"\n  ${problem}\nreplay: ${replayCommand(seed, options)}`;
  const violation = { invariant, explanation };
  return { seed, counts: newCounts(), thresholdHits: {}, recoveryMs: undefined, cpuMs: 0, violation };
}

/** A process that a bug was planted in. It runs seeds until one breaks a promise: see `find-bug.ts`. */
import type { ProfileOptions } from '../faults/profile.ts';
import { runSeed } from '../replay.ts';

/** Seeds `from` to `to`, both included. */
export interface HuntTask {
  readonly from: number;
  readonly to: number;
  readonly options: ProfileOptions;
  /** No seed begins after this much CPU time. */
  readonly cpuSecondsMax: number;
}

/** What one seed came to. */
export interface HuntReport {
  readonly seed: number;
  /** Undefined: every invariant held. */
  readonly violation: { readonly invariant: string; readonly problem: string } | undefined;
  /** Since the process began, in all its threads. */
  readonly cpuSeconds: number;
}

process.on('message', async ({ from, to, options, cpuSecondsMax }: HuntTask) => {
  for (let seed = from; seed <= to; seed += 1) {
    const { violation } = await runSeed(seed, options);
    const { user, system } = process.cpuUsage();
    const cpuSeconds = (user + system) / 1e6;
    await report({ seed, violation, cpuSeconds });
    if (violation !== undefined || cpuSeconds >= cpuSecondsMax) break;
  }
  process.disconnect();
});

/** Resolves when it has left: a process that disconnects before that may fail. */
function report(what: HuntReport): Promise<void> {
  return new Promise((resolve, reject) => {
    process.send?.(what, (error: Error | null) => (error === null ? resolve() : reject(error)));
  });
}

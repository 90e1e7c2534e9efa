/** A child process with patched sources. It runs seeds until one violates an invariant: see `find-bug.ts`. */
import { focusOf } from '../faults/focuses.ts';
import type { ProfileOptions } from '../faults/profile.ts';
import { runSeed } from '../replay.ts';

/** Seeds `from` to `to`, both included. */
export interface HuntTask {
  readonly from: number;
  readonly to: number;
  readonly options: ProfileOptions;
  readonly needsLeases?: boolean;
  /** No seed but the first begins after this much CPU time. */
  readonly cpuSecondsMax: number;
}

export interface HuntReport {
  readonly seed: number;
  readonly violation: { readonly invariant: string; readonly problem: string } | undefined;
  /** Total CPU time of the process, in all threads. */
  readonly cpuSeconds: number;
}

process.on('message', async ({ from, to, options, needsLeases, cpuSecondsMax }: HuntTask) => {
  for (let seed = from; seed <= to; seed += 1) {
    if (needsLeases === true && focusOf(seed).fixed?.leaseReads !== true) continue;
    const { violation } = await runSeed(seed, options);
    const { user, system } = process.cpuUsage();
    const cpuSeconds = (user + system) / 1e6;
    await report({ seed, violation, cpuSeconds });
    if (violation !== undefined || cpuSeconds >= cpuSecondsMax) break;
  }
  process.disconnect();
});

/** Resolves once the report is sent. Disconnecting earlier may fail. */
function report(what: HuntReport): Promise<void> {
  return new Promise((resolve, reject) => {
    process.send?.(what, (error: Error | null) => (error === null ? resolve() : reject(error)));
  });
}

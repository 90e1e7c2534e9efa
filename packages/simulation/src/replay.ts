import { type ProfileOptions, profileOf } from './faults/profile.ts';
import { type RunResult, Simulation } from './simulation.ts';
import { formatLine, type TraceLine } from './world/trace.ts';

/** Lines of the trace before a violation that are shown with it. */
const LINES_SHOWN = 60;

export function runSeed(seed: number, options: ProfileOptions, sink?: (line: TraceLine) => void): Promise<RunResult> {
  return new Simulation(seed, profileOf(seed, options), sink).run();
}

/** Formats a violation report. Runs the seed again to get the last lines of its trace. */
export async function explain(result: RunResult, options: ProfileOptions): Promise<string> {
  const { seed, violation, profile } = result;
  if (violation === undefined) return `seed ${seed}: no violation`;
  const lines: TraceLine[] = [];
  const again = await runSeed(seed, options, (line) => {
    lines.push(line);
    if (lines.length > LINES_SHOWN) lines.shift();
  });
  const isSame = again.traceHash === result.traceHash;
  const { problem } = (isSame && again.violation) || violation;
  return [
    `seed ${seed}: VIOLATION of "${violation.invariant}" at ${(violation.atMs / 1_000).toFixed(4)} s`,
    `  ${problem.replaceAll('\n', '\n  ')}`,
    'machines:',
    ...violation.machines.map((line) => `  ${line}`),
    `workload: ${[profile.workload, ...profile.companions].join(' + ')}`,
    `faults: ${[...profile.faults].join(' ') || 'none'}`,
    `thresholds: ${JSON.stringify(profile.thresholds)}`,
    isSame ? `the last ${lines.length} lines:` : 'THE SAME SEED RAN OTHERWISE: the last lines are of another run:',
    ...lines.map((line) => `  ${formatLine(line)}`),
    `replay: ${replayCommand(seed, options)}`,
  ].join('\n');
}

export function replayCommand(seed: number, options: ProfileOptions): string {
  const { nodes, proxies, seconds, faults, faultEveryMs, workload, thresholds, inputBytes } = options;
  const parts: string[] = [];
  if (nodes !== undefined) parts.push(`--nodes ${nodes}`);
  if (proxies !== undefined) parts.push(`--proxies ${proxies}`);
  if (options.leaseReads === true) parts.push('--lease-reads');
  if (workload !== undefined) parts.push(`--workload ${workload}`);
  if (seconds !== undefined) parts.push(`--seconds ${seconds}`);
  if (faults !== undefined) parts.push(`--faults ${faults.join(',') || 'none'}`);
  if (faultEveryMs !== undefined) parts.push(`--fault-every ${faultEveryMs}`);
  if (thresholds !== undefined) parts.push(`--thresholds ${thresholds.join(',') || 'none'}`);
  if (inputBytes !== undefined) parts.push(`--input-bytes ${inputBytes}`);
  return [`npm run simulate -- --seed ${seed}`, ...parts, '--trace'].join(' ');
}

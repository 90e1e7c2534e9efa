import { ClusterProcess } from '../cluster-process.ts';
import { faults, runWorkload } from '../kills/runner.ts';
import { sessions } from '../kills/workloads.ts';
import { print } from './telling.ts';

export async function proveFailover(kills: number): Promise<boolean> {
  await using cluster = await ClusterProcess.start(3);
  const { gapsMs, summary } = await runWorkload(cluster, sessions(1), Array(kills).fill(faults['kill-leader']));
  const sorted = gapsMs.toSorted((a, b) => a - b);
  const medianMs = sorted[sorted.length >> 1] ?? Number.NaN;
  const worstMs = sorted.at(-1) ?? Number.NaN;
  print(`gaps in ms: ${gapsMs.map((gapMs) => gapMs.toFixed(0)).join(' ')}`);
  print(`${kills} kills of the leader: median ${medianMs.toFixed(0)} ms, worst ${worstMs.toFixed(0)} ms; ${summary}`);
  return medianMs <= 500 && worstMs <= 2_000;
}

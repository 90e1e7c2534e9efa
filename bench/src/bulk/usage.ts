/** The time, memory and disk space that the running programs use. */

import { lstat, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { descendantsCpuUs } from '../../../e2e/src/cpu.ts';
import { memoryOf } from '../../../e2e/src/memory-of.ts';
import { Program } from '../../../e2e/src/program.ts';

export interface Usage {
  readonly seconds: number;
  /** Of all servers and commands. */
  readonly cpuSeconds: number;
  /** Peak resident memory of the largest process, without mapped files. */
  readonly memoryBytes: number;
}

export async function usageDuring(work: () => Promise<unknown>): Promise<Usage> {
  const processIds = () => Program.running.flatMap(({ pid }) => pid ?? []);
  let memoryBytes = 0;
  const sample = () => {
    memoryBytes = Math.max(memoryBytes, ...processIds().map((id) => memoryOf(id, 'RssAnon')));
  };
  sample();
  const timer = setInterval(sample, 100);
  const cpuBeforeUs = descendantsCpuUs(processIds());
  const startedMs = performance.now();
  await work().finally(() => clearInterval(timer));
  sample();
  return {
    seconds: (performance.now() - startedMs) / 1_000,
    cpuSeconds: (descendantsCpuUs(processIds()) - cpuBeforeUs) / 1e6,
    memoryBytes,
  };
}

/** Allocated bytes under a path. Files may disappear meanwhile. */
export async function diskBytesOf(path: string): Promise<number> {
  const stats = await lstat(path).catch(() => undefined);
  if (stats?.isDirectory() !== true) return 512 * (stats?.blocks ?? 0);
  const names = await readdir(path).catch(() => []);
  const sizes = await Promise.all(names.map((name) => diskBytesOf(join(path, name))));
  return sizes.reduce((sum, size) => sum + size, 0);
}

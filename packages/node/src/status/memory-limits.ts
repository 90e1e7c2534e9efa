/** The limits at which the kernel or V8 ends this process. */
import { totalmem } from 'node:os';
import { getHeapStatistics } from 'node:v8';
import { resourceLimits } from 'node:worker_threads';

const MEBIBYTE = 1_048_576;
/** The old generation's share of the heap limit. By default, V8 gives the young generation less than a tenth. */
const OLD_GENERATION_SHARE = 0.9;

let machineBytes: number | undefined;

/** The memory of the machine, or the limit of this process's container. */
export function machineMemoryBytes(): number {
  // Cached, because finding the limit reads files.
  machineBytes ??= Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY);
  return machineBytes;
}

/** Estimates the size limit of V8's old generation. V8 reports only one limit for the old and young generations. */
export function oldGenerationLimitBytes(): number {
  const flags = [process.env.NODE_OPTIONS, ...process.execArgv].join(' ').replaceAll('_', '-');
  const flag = (name: string): number | undefined =>
    Number([...flags.matchAll(new RegExp(`--${name}[= ]([\\d.]+)`, 'g'))].at(-1)?.[1]) || undefined;
  const heapBytes = getHeapStatistics().heap_size_limit;
  return Math.min(
    OLD_GENERATION_SHARE * heapBytes,
    heapBytes - 3 * (flag('max-semi-space-size') ?? 0) * MEBIBYTE,
    (flag('max-old-space-size') ?? resourceLimits.maxOldGenerationSizeMb ?? Number.POSITIVE_INFINITY) * MEBIBYTE,
    ((flag('max-old-space-size-percentage') ?? Number.POSITIVE_INFINITY) / 100) * machineMemoryBytes(),
  );
}

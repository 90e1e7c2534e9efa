/** The limits at which the kernel or V8 ends this process. */
import { readFileSync } from 'node:fs';
import { totalmem } from 'node:os';
import { join } from 'node:path';
import { getHeapStatistics } from 'node:v8';
import { resourceLimits } from 'node:worker_threads';

const MEBIBYTE = 1_048_576;
/** The old generation's share of the heap limit. By default, V8 gives the young generation less than a tenth. */
const OLD_GENERATION_SHARE = 0.9;

let machineBytes: number | undefined;

/** The memory of the machine, or the limit of this process's container. */
export function machineMemoryBytes(): number {
  // Cached, because finding the limit reads files.
  machineBytes ??= Math.min(totalmem(), cgroupLimitBytes('/'));
  return machineBytes;
}

/**
 * The smallest hard memory limit of this process's cgroup and its ancestors, or infinity. `process.constrainedMemory()`
 * is unsuitable: it ignores the ancestors, and treats soft limits as hard ones.
 * @param root the root directory of the file system
 */
export function cgroupLimitBytes(root: string): number {
  const read = (...path: string[]): string => {
    try {
      return readFileSync(join(root, ...path), 'utf8');
    } catch {
      return '';
    }
  };
  const cgroups = read('proc/self/cgroup');
  const limits: (string | undefined)[] = [];
  for (const mount of read('proc/self/mountinfo').split('\n')) {
    const isVersion2 = mount.includes(' - cgroup2 ');
    if (!isVersion2 && !/ - cgroup \S+ \S*\bmemory\b/.test(mount)) continue;
    const cgroup = (isVersion2 ? /^0::(.*)$/m : /^\d+:[^:]*\bmemory\b[^:]*:(.*)$/m).exec(cgroups)?.[1] ?? '';
    const [, , , mounted = '', mountPoint = ''] = mount.split(' ').map(unescaped);
    // A container often has only its own part of the hierarchy mounted.
    const names = cgroup.startsWith(mounted) ? cgroup.slice(mounted.length).split('/') : [];
    for (let depth = 0; depth <= names.length; depth += 1) {
      const directory = join(mountPoint, ...names.slice(0, depth));
      limits.push(read(directory, isVersion2 ? 'memory.max' : 'memory.limit_in_bytes'));
      // With cgroup v1, `memory.stat` also has the limits of ancestors that are not mounted.
      limits.push(/^hierarchical_memory_limit (\d+)/m.exec(read(directory, 'memory.stat'))?.[1]);
    }
  }
  return Math.min(...limits.map(Number).filter((limit) => limit > 0 && Number.isSafeInteger(limit)));
}

function unescaped(field: string): string {
  return field.replace(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8)));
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

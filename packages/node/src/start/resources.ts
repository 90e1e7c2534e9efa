/** How a node divides its memory and its file descriptors. */
import { formatBytes } from '@holdfast/base';
import { Resources } from '@holdfast/frontend';
import type { Meters } from '@holdfast/monitoring';
import type { HistoryLimits } from '@holdfast/sessions';
import { defaults, type NodeConfig } from '../config.ts';
import type { Platform } from '../platform.ts';

type MemoryConfig = Pick<NodeConfig, 'memoryBytesMax' | 'sessionMemoryBytes'>;

export function createResources({ clock, process }: Platform, config: NodeConfig, meters: Meters): Resources {
  const sizeBytes = limitOf(process, config);
  if (sizeBytes !== undefined && sizeBytes > process.machineMemoryBytes()) {
    const limit = `the ${formatBytes(process.machineMemoryBytes())} of this container or machine`;
    config.log('warn', `--max-memory exceeds ${limit}, so the kernel may kill the node; lower it, or omit it`);
  }
  return new Resources({
    clock,
    log: config.log,
    meters,
    memoryLimit:
      sizeBytes === undefined ? undefined : process.memoryGauge && { sizeBytes, gauge: process.memoryGauge(sizeBytes) },
    descriptorsMax: process.descriptorsMax?.(),
  });
}

/** The maximum size of the cache of sessions (stored values). Under memory pressure, the node shrinks the cache. */
export function sessionCacheBytes({ process }: Platform, config: MemoryConfig): number {
  const limitBytes = limitOf(process, config);
  if (config.sessionMemoryBytes !== undefined) {
    return Math.min(config.sessionMemoryBytes, (2 / 3) * (limitBytes ?? Number.POSITIVE_INFINITY));
  }
  const totalBytes = limitBytes ?? process.machineMemoryBytes();
  // Use a smaller share below 1 GiB, where Node.js itself takes much of the memory.
  return Math.floor(Math.min(defaults.sessionMemoryBytes, totalBytes / (totalBytes < 1_024 * 1_048_576 ? 6 : 3)));
}

export function historyLimits({ process }: Platform, config: NodeConfig): HistoryLimits {
  const limitBytes = limitOf(process, config);
  const defaultBytes = Math.min(defaults.historyBytesMax, (limitBytes ?? process.machineMemoryBytes()) / 32);
  const sizeBytes = Math.min(config.historyBytesMax ?? defaultBytes, (limitBytes ?? Number.POSITIVE_INFINITY) / 8);
  return { retentionMs: config.historyRetentionMs ?? defaults.historyRetentionMs, sizeBytesMax: Math.floor(sizeBytes) };
}

/** A thread for compression takes about 15 MiB, which a small node cannot spare. */
export function compressesOffThread({ process }: Platform, config: MemoryConfig): boolean {
  return (limitOf(process, config) ?? process.machineMemoryBytes()) >= 512 * 1_048_576;
}

function limitOf(process: Platform['process'], { memoryBytesMax }: MemoryConfig): number | undefined {
  if (memoryBytesMax === undefined || memoryBytesMax === 0) return undefined;
  return memoryBytesMax === 'auto' ? process.machineMemoryBytes() : memoryBytesMax;
}

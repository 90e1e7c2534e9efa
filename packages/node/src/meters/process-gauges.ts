import { totalmem } from 'node:os';
import type { ProcessGauges } from '@holdfast/monitoring';
import { version } from '../version.ts';

const startedAtMs = Date.now() - process.uptime() * 1_000;

export function processGauges(): ProcessGauges {
  const { rss, heapUsed } = process.memoryUsage();
  const { user, system } = process.cpuUsage();
  return {
    wallMs: Date.now(),
    version,
    startedAtMs,
    memoryBytes: rss,
    memoryBytesMax: machineMemoryBytes(),
    heapBytes: heapUsed,
    processorMs: (user + system) / 1_000,
  };
}

/** What the machine has, or the container that limits this process. */
export function machineMemoryBytes(): number {
  return Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY);
}

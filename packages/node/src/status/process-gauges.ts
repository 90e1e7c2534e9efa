import { readFileSync } from 'node:fs';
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
    anonymousMemoryBytes: anonymousMemoryBytes(),
    memoryBytesMax: machineMemoryBytes(),
    heapBytes: heapUsed,
    processorMs: (user + system) / 1_000,
  };
}

/** Resident memory without mapped files, which the kernel reclaims under pressure. Only Linux reports it. */
export function anonymousMemoryBytes(): number | undefined {
  try {
    const [, kibibytes] = /^RssAnon:\s+(\d+) kB$/m.exec(readFileSync('/proc/self/status', 'latin1')) ?? [];
    return kibibytes === undefined ? undefined : Number(kibibytes) * 1_024;
  } catch {
    return undefined;
  }
}

/** What the machine has, or the container that limits this process. */
export function machineMemoryBytes(): number {
  return Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY);
}

import { openSync, readFileSync, readSync } from 'node:fs';
import type { ProcessGauges } from '@holdfast/monitoring';
import { VERSION } from '../version.ts';
import { machineMemoryBytes } from './memory-limits.ts';

const STARTED_AT_MS = Date.now() - process.uptime() * 1_000;

export function processGauges(): ProcessGauges {
  const { user, system } = process.cpuUsage();
  return {
    wallMs: Date.now(),
    version: VERSION,
    startedAtMs: STARTED_AT_MS,
    memoryBytes: residentMemoryBytes(),
    anonymousMemoryBytes: anonymousMemoryBytes(),
    memoryBytesMax: machineMemoryBytes(),
    processorMs: (user + system) / 1_000,
    systemProcessorMs: system / 1_000,
    peakMemoryBytes: process.resourceUsage().maxRSS * 1_024,
  };
}

/** `/proc/self/status`, kept open so that memory can be measured when file descriptors run out. Null outside Linux. */
let statusFile: number | null | undefined;
const statusBytes = Buffer.alloc(4_096);

function statusField(name: string): number | undefined {
  try {
    statusFile ??= process.platform === 'linux' ? openSync('/proc/self/status', 'r') : null;
    if (statusFile === null) return undefined;
    const status = statusBytes.toString('latin1', 0, readSync(statusFile, statusBytes, 0, statusBytes.length, 0));
    const at = status.indexOf(`\n${name}:`);
    return at < 0 ? undefined : 1_024 * Number.parseInt(status.slice(at + name.length + 2), 10);
  } catch {
    return undefined;
  }
}

export function residentMemoryBytes(): number {
  try {
    return statusField('VmRSS') ?? process.memoryUsage.rss();
  } catch {
    return 0;
  }
}

/** Resident memory without mapped files, which the kernel reclaims under pressure. Only Linux reports it. */
export function anonymousMemoryBytes(): number | undefined {
  return statusField('RssAnon');
}

/** The open file limit; undefined if unlimited or unknown. Node.js raises the soft limit to the hard one at startup. */
export function descriptorsMax(): number | undefined {
  try {
    const limit =
      process.platform === 'linux'
        ? /^Max open files +(\d+)/m.exec(readFileSync('/proc/self/limits', 'latin1'))?.[1]
        : (process.report.getReport() as { userLimits?: Record<string, { soft: unknown }> }).userLimits?.open_files
            ?.soft;
    return Number.isFinite(Number(limit)) ? Number(limit) : undefined;
  } catch {
    return undefined;
  }
}

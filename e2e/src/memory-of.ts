import { readFileSync } from 'node:fs';

/** A memory metric of a process in bytes, from Linux's /proc. The default is its resident memory. */
export function memoryOf(pid: number, field: 'VmRSS' | 'VmHWM' | 'RssFile' | 'RssAnon' = 'VmRSS'): number {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8');
  // A process that has just exited lists no memory.
  return 1_024 * Number(new RegExp(`^${field}:\\s+(\\d+)`, 'm').exec(status)?.[1] ?? 0);
}

/** CPU time of other processes, from Linux's /proc. */
import { readFileSync } from 'node:fs';

/** The kernel reports in ticks of 10 ms on every Linux that Node runs on (USER_HZ). */
const tickUs = 10_000;

/** User and system time of these processes in microseconds, all threads; undefined where there is no /proc. */
export function cpuUsOf(processIds: readonly number[]): number | undefined {
  try {
    return processIds.reduce((sum, id) => sum + ticksOf(readFileSync(`/proc/${id}/stat`, 'utf8')) * tickUs, 0);
  } catch {
    return undefined;
  }
}

/** CPU time in microseconds of all descendants of this process so far, given the children that still run. */
export function descendantsCpuUs(runningIds: readonly number[]): number {
  let ticks = 0;
  for (const id of [process.pid, ...runningIds]) {
    const fields = fieldsOf(readFileSync(`/proc/${id}/stat`, 'utf8'));
    // cutime and cstime: children that have exited.
    ticks += Number(fields[13]) + Number(fields[14]);
  }
  return ticks * tickUs + (cpuUsOf(runningIds) ?? Number.NaN);
}

/** utime + stime of one /proc/PID/stat line. */
export function ticksOf(stat: string): number {
  const fields = fieldsOf(stat);
  return Number(fields[11]) + Number(fields[12]);
}

/** The fields after the program's name, which may contain spaces and parentheses. */
function fieldsOf(stat: string): string[] {
  return stat.slice(stat.lastIndexOf(')') + 2).split(' ');
}

import { readdirSync, readFileSync } from 'node:fs';
import { getPriority, setPriority } from 'node:os';

/** Multiplies the CPU weight by nine. */
const NICE_STEPS = 10;

/**
 * On its own machine, a node's event loop has a core. On a shared one it competes with the compiler and garbage collector
 * threads of all nodes, and with the clients. Does nothing without the permission.
 */
export function favorEventLoop(pid: number): void {
  const cpuNs = (thread: string): number =>
    Number.parseInt(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'latin1'), 10);
  try {
    const threads = readdirSync(`/proc/${pid}/task`).filter((thread) => Number(thread) !== pid);
    const busiest = Number(threads.sort((a, b) => cpuNs(b) - cpuNs(a))[0]);
    setPriority(busiest, getPriority(busiest) - NICE_STEPS);
  } catch {}
}

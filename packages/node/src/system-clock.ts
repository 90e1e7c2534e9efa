import { uptime } from 'node:os';
import { afterAccepts, ElapsedTime } from '@holdfast/base';
import type { Clock, Timer } from '@holdfast/replica';

const elapsed = new ElapsedTime({
  awakeMs: () => performance.now(),
  uptimeMs: () => uptime() * 1_000,
  wallMs: () => Date.now(),
});

/** Before Node.js 22.19, only the usage of all threads is available. */
const cpuUsage = (process as { threadCpuUsage?: () => NodeJS.CpuUsage }).threadCpuUsage ?? process.cpuUsage;

/** The machine's own clocks and timers. */
export const systemClock: Clock = {
  monotonicMs: () => elapsed.nowMs(),
  sleptMs: () => elapsed.sleptMs,
  unconfirmedSleepMs: () => elapsed.unconfirmedSleepMs,
  wallMs: () => Date.now(),
  cpuMs() {
    const { user, system } = cpuUsage();
    return (user + system) / 1_000;
  },
  idleMs: () => performance.nodeTiming.idleTime,
  after(delayMs, run) {
    if (delayMs === 0) return nextSlice(run);
    const handle = setTimeout(run, Math.max(0, delayMs));
    return { cancel: () => clearTimeout(handle) };
  },
};

/** Runs a timer with a delay of 0, which long jobs use to yield. Pending network connections are accepted first. */
function nextSlice(run: () => void): Timer {
  let isCancelled = false;
  const handle = setTimeout(afterAccepts, 0, () => {
    if (!isCancelled) run();
  });
  return {
    cancel() {
      isCancelled = true;
      clearTimeout(handle);
    },
  };
}

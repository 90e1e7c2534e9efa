import { uptime } from 'node:os';
import { ElapsedTime } from '@holdfast/base';
import type { Clock } from '@holdfast/replica';

const elapsed = new ElapsedTime({
  awakeMs: () => performance.now(),
  uptimeMs: () => uptime() * 1_000,
  wallMs: () => Date.now(),
});

/** The machine's own clocks and timers. */
export const systemClock: Clock = {
  monotonicMs: () => elapsed.nowMs(),
  wallMs: () => Date.now(),
  after(delayMs, run) {
    const handle = setTimeout(run, delayMs);
    return { cancel: () => clearTimeout(handle) };
  },
};

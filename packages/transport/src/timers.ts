/**
 * The timers of the client and transport. They are captured at load time, so that network code keeps working when an
 * application's tests install fake timers. They are imported from `node:timers`, because jsdom replaces the globals.
 */
import timers from 'node:timers';

export const { setInterval, clearInterval, setImmediate } = timers;
export const { queueMicrotask } = globalThis;

interface Clock {
  readonly monotonicMs: () => number;
  readonly setTimeout: (callback: () => void, delayMs: number) => NodeJS.Timeout;
  readonly clearTimeout: (timer: NodeJS.Timeout | undefined) => void;
}

const systemClock: Clock = {
  monotonicMs: performance.now.bind(performance),
  setTimeout: timers.setTimeout,
  clearTimeout: timers.clearTimeout,
};

export let { monotonicMs, setTimeout, clearTimeout } = systemClock;

/** Lets tests of deadlines control time. @returns a function that restores the system clock */
export function injectClock(clock: Clock): () => void {
  ({ monotonicMs, setTimeout, clearTimeout } = clock);
  return () => injectClock(systemClock);
}

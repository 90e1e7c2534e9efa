/**
 * The clock of clients and transport. Node's timers are captured at load time: application tests install fake global
 * timers, and network code must keep working under them. They come from their module, because jsdom replaces the globals.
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

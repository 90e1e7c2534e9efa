/**
 * The clock of clients and transport. Node's timers are captured at load time: application tests install fake global
 * timers, and network code must keep working under them.
 */
export const { setInterval, clearInterval, setImmediate, queueMicrotask } = globalThis;

interface Clock {
  readonly monotonicMs: () => number;
  readonly setTimeout: (callback: () => void, delayMs: number) => NodeJS.Timeout;
  readonly clearTimeout: (timer: NodeJS.Timeout | undefined) => void;
}

const systemClock: Clock = {
  monotonicMs: performance.now.bind(performance),
  setTimeout: globalThis.setTimeout,
  clearTimeout: globalThis.clearTimeout,
};

export let { monotonicMs, setTimeout, clearTimeout } = systemClock;

/** Lets tests of deadlines control time. @returns a function that restores the system clock */
export function injectClock(clock: Clock): () => void {
  ({ monotonicMs, setTimeout, clearTimeout } = clock);
  return () => injectClock(systemClock);
}

/**
 * Comes with `signal`, and after `timeoutMs` at the latest. `AbortSignal.any` would not do: a timeout in it may never come,
 * because Node.js drops it when it frees memory (nodejs/node#57736).
 */
export function withTimeout(signal: AbortSignal | undefined, timeoutMs: number): AbortSignal {
  const first = new AbortController();
  const onAbort = (): void => first.abort(signal?.reason);
  const onTimeout = (): void => {
    signal?.removeEventListener('abort', onAbort);
    first.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError'));
  };
  setTimeout(onTimeout, timeoutMs).unref();
  signal?.addEventListener('abort', onAbort, { once: true });
  if (signal?.aborted === true) onAbort();
  return first.signal;
}

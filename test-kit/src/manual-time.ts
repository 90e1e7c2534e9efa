import { setTimeout as sleep } from 'node:timers/promises';
import { injectClock, setTimeout as setClockTimeout } from '../../packages/transport/src/timers.ts';

/** Stops the clock of clients and transport until disposed. Sockets keep working; timeouts fire only in `advance`. */
export class ManualTime implements Disposable {
  #nowMs = Math.ceil(performance.now());
  /** The handles are real timers that never fire, so that `ref` and `unref` work. */
  readonly #pending = new Map<NodeJS.Timeout, { readonly atMs: number; readonly callback: () => void }>();
  readonly #restore = injectClock({
    monotonicMs: () => this.#nowMs,
    setTimeout: (callback, delayMs) => {
      const timer = setTimeout(() => {}, 0);
      clearTimeout(timer);
      this.#pending.set(timer, { atMs: this.#nowMs + delayMs, callback });
      return timer;
    },
    clearTimeout: (timer) => {
      if (timer !== undefined && !this.#pending.delete(timer)) clearTimeout(timer);
    },
  });

  get nextTimerInMs(): number {
    return Math.min(...[...this.#pending.values()].map(({ atMs }) => atMs - this.#nowMs));
  }

  /** Lets time pass without running timers, as a busy event loop does. */
  block(durationMs: number): void {
    this.#nowMs += durationMs;
  }

  async advance(durationMs: number): Promise<void> {
    for (const endMs = this.#nowMs + durationMs; this.#nowMs < endMs;) {
      this.#nowMs += 1;
      for (const [timer, { atMs, callback }] of this.#pending) {
        if (atMs > this.#nowMs) continue;
        this.#pending.delete(timer);
        callback();
        await new Promise(setImmediate);
      }
    }
  }

  [Symbol.dispose](): void {
    this.#restore();
  }
}

/**
 * Advances by itself, but by at most a millisecond in each turn of the event loop. A busy host therefore cannot make a
 * deadline pass before a server in this process has had its turns to reply.
 */
export class SteppedTime implements Disposable {
  readonly #time = new ManualTime();
  #isRunning = true;

  constructor() {
    void this.#run();
  }

  async #run(): Promise<void> {
    for (await sleep(1); this.#isRunning; await sleep(1)) await this.#time.advance(1);
  }

  pass(durationMs: number): Promise<void> {
    return new Promise((resolve) => setClockTimeout(resolve, durationMs));
  }

  /** From now on, only the caller advances the time. Pending timers are kept. */
  stop(): ManualTime {
    this.#isRunning = false;
    return this.#time;
  }

  [Symbol.dispose](): void {
    this.stop()[Symbol.dispose]();
  }
}

/** Runs each test of a suite in `SteppedTime`. */
export function useSteppedTime(): Pick<SteppedTime, 'pass' | 'stop'> {
  let time: SteppedTime;
  beforeEach(() => {
    time = new SteppedTime();
  });
  afterEach(() => time[Symbol.dispose]());
  return { pass: (durationMs) => time.pass(durationMs), stop: () => time.stop() };
}

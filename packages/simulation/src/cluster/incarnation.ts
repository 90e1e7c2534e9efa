import type { Timer } from '@holdfast/replica';
import type { Scheduler } from '../world/scheduler.ts';

/**
 * One run of a process, from start to exit. Every input reaches the product through `enter`, and every output is
 * announced with `effect`. A paused process therefore receives nothing, and a dead process affects nothing.
 */
export class Incarnation {
  /** The process's simulated CPU time. Only injected CPU load increases it. */
  cpuMs = 0;
  readonly #scheduler: Scheduler;
  readonly #onEntered: () => void;
  readonly #onCrashPoint: () => void;
  #isAlive = true;
  /** Pauses nest, because a process may be stopped on a machine that also sleeps. */
  #pauses = 0;
  #resumedAtMs = Number.NEGATIVE_INFINITY;
  #held: (() => void)[] = [];
  #effectsToCrash = Number.POSITIVE_INFINITY;

  /**
   * @param onEntered called before each input, to signal that the process's state may change
   * @param onCrashPoint called at the effect chosen with `crashAtEffect`; must end this incarnation
   */
  constructor(scheduler: Scheduler, onEntered = (): void => {}, onCrashPoint = (): void => {}) {
    this.#scheduler = scheduler;
    this.#onEntered = onEntered;
    this.#onCrashPoint = onCrashPoint;
  }

  get isAlive(): boolean {
    return this.#isAlive;
  }

  get isPaused(): boolean {
    return this.#pauses > 0;
  }

  get resumedAtMs(): number {
    return this.#resumedAtMs;
  }

  /** Runs an input now, or after the current pause. A dead process drops it. */
  enter(run: () => void): void {
    if (!this.#isAlive) return;
    if (this.isPaused) {
      this.#held.push(run);
      return;
    }
    this.#onEntered();
    run();
  }

  after(delayMs: number, run: () => void): Timer {
    let isCancelled = false;
    const timer = this.#scheduler.after(delayMs, () => this.enter(() => isCancelled || run()));
    return {
      cancel: () => {
        isCancelled = true;
        timer.cancel();
      },
    };
  }

  /** Never settles for a process that has died meanwhile. */
  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => void this.after(delayMs, resolve));
  }

  /** Call before each external effect, such as a write or a send. Returns false if the process is dead or crashes here. */
  effect(): boolean {
    if (!this.#isAlive) return false;
    this.#effectsToCrash -= 1;
    if (this.#effectsToCrash <= 0) this.#onCrashPoint();
    return this.#isAlive;
  }

  /** Makes the process crash at the `count`th call of `effect` from now. */
  crashAtEffect(count: number): void {
    this.#effectsToCrash = count;
  }

  /** Like SIGSTOP: the process runs nothing while its clocks advance. Each call needs its own `resume`. */
  pause(): void {
    this.#pauses += 1;
  }

  /** Like SIGCONT: delivers the held inputs at once, in order. */
  resume(): void {
    this.#pauses -= 1;
    this.#resumedAtMs = this.#scheduler.nowMs;
    if (this.isPaused) return;
    for (const run of this.#held.splice(0)) this.#scheduler.after(0, () => this.enter(run));
  }

  end(): void {
    this.#isAlive = false;
    this.#held = [];
  }
}

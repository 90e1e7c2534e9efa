import type { Timer } from '@holdfast/replica';
import { EventQueue, type QueuedEvent } from './event-queue.ts';

/** The number of immediates queued at once: see `run`. */
const TURNS_PER_BATCH = 256;

class Planned implements QueuedEvent, Timer {
  readonly atMs: number;
  readonly order: number;
  run: (() => void) | undefined;

  constructor(atMs: number, order: number, run: () => void) {
    this.atMs = atMs;
    this.order = order;
    this.run = run;
  }

  cancel(): void {
    this.run = undefined;
  }
}

/**
 * Runs all events in one deterministic order. Virtual time jumps from one event to the next. During an event, it
 * advances only if the event calls `spend`.
 */
export class Scheduler {
  #nowMs = 0;
  #order = 0;
  readonly #queue = new EventQueue<Planned>();
  readonly #onTurnEnd: (nowMs: number) => void;

  /** @param onTurnEnd called after each event and all of its microtasks */
  constructor(onTurnEnd: (nowMs: number) => void) {
    this.#onTurnEnd = onTurnEnd;
  }

  get nowMs(): number {
    return this.#nowMs;
  }

  after(delayMs: number, run: () => void): Timer {
    this.#order += 1;
    const event = new Planned(this.#nowMs + Math.max(0, delayMs), this.#order, run);
    this.#queue.push(event);
    return event;
  }

  /** The current event takes this much longer. Events that become due meanwhile run late. */
  spend(durationMs: number): void {
    this.#nowMs += durationMs;
  }

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => void this.after(delayMs, resolve));
  }

  /**
   * Runs events until `isOver` returns true. Each event runs in its own `setImmediate` callback, so that Node.js
   * finishes its microtasks before the next event. The callbacks are queued in batches, which costs a tenth as much as
   * one event loop turn per event.
   */
  run(isOver: () => boolean): Promise<void> {
    return new Promise((resolve, reject) => {
      let left = 0;
      let isDone = false;
      const turn = () => {
        left -= 1;
        if (isDone) return;
        try {
          this.#onTurnEnd(this.#nowMs);
          isDone = isOver();
          if (isDone) resolve();
          else this.#next();
        } catch (error) {
          isDone = true;
          reject(error);
        }
        if (left === 0 && !isDone) begin();
      };
      const begin = () => {
        left = TURNS_PER_BATCH;
        for (let i = 0; i < TURNS_PER_BATCH; i += 1) setImmediate(turn);
      };
      begin();
    });
  }

  #next(): void {
    for (;;) {
      const event = this.#queue.pop();
      if (event === undefined) throw new Error('nothing is left that could happen');
      const { run } = event;
      if (run === undefined) continue;
      this.#nowMs = Math.max(this.#nowMs, event.atMs);
      run();
      return;
    }
  }
}

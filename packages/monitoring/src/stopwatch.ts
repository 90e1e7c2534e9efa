import { Durations } from './durations.ts';

/** Times what happens one after the other, such as the syncs of a file. */
export class Stopwatch {
  readonly durations = new Durations();
  readonly #nowMs: () => number;
  #startedAtMs: number | undefined;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  start(): void {
    this.#startedAtMs = this.#nowMs();
  }

  /** Without a start before, nothing is timed. */
  stop(): void {
    if (this.#startedAtMs === undefined) return;
    this.durations.add(this.#nowMs() - this.#startedAtMs);
    this.#startedAtMs = undefined;
  }

  /** How long what goes on now has taken so far; 0: nothing does. What hangs never gets among the durations. */
  get runningMs(): number {
    return this.#startedAtMs === undefined ? 0 : this.#nowMs() - this.#startedAtMs;
  }
}

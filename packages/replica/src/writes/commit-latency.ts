import type { LogIndex } from '@holdfast/raft';
import type { Clock } from '../time/clock.ts';

const WINDOW_MS = 1_000;

/** Measures how long the leader takes from appending an entry to applying it. It times one entry at a time. */
export class CommitLatency {
  /** The lowest latency since the previous window began, which leaves out the delays that bulk work causes. */
  lowestMs = 0;
  readonly #clock: Clock;
  #window = { untilMs: 0, lowestMs: Number.POSITIVE_INFINITY };
  #timed: { readonly index: LogIndex; readonly sinceMs: number } | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  onAppended(index: LogIndex): void {
    this.#timed ??= { index, sinceMs: this.#clock.monotonicMs() };
  }

  onApplied(index: LogIndex): void {
    if (this.#timed === undefined || index < this.#timed.index) return;
    const nowMs = this.#clock.monotonicMs();
    const tookMs = nowMs - this.#timed.sinceMs;
    const lowestMs = Math.min(this.#window.lowestMs, tookMs);
    const isOver = nowMs >= this.#window.untilMs;
    this.#timed = undefined;
    if (isOver || lowestMs < this.lowestMs) this.lowestMs = lowestMs;
    if (isOver) this.#window = { untilMs: nowMs + WINDOW_MS, lowestMs: tookMs };
    else this.#window.lowestMs = lowestMs;
  }
}

/** The number of seconds to keep. With five, a stall must affect three of them to raise the median. */
const WINDOW_SECONDS = 5;

/**
 * Tracks recent latencies, such as those of fsyncs. Each second is summarized by the root mean square of its samples,
 * which gives the tail more weight than a mean does. Seconds without samples are skipped, so that a freeze counts once
 * however long it was, and a cluster with little traffic is still measured.
 */
export class RecentWaits {
  #secondsMs: readonly number[] = new Array(WINDOW_SECONDS).fill(0);
  #sumOfSquares = 0;
  #count = 0;
  /** Whether the last completed second had any samples. */
  isFresh = false;

  add(waitMs: number): void {
    this.#sumOfSquares += Math.max(0, waitMs) ** 2;
    this.#count += 1;
  }

  endSecond(): void {
    this.isFresh = this.#count > 0;
    if (this.isFresh) this.#secondsMs = [...this.#secondsMs.slice(1), Math.sqrt(this.#sumOfSquares / this.#count)];
    this.#sumOfSquares = 0;
    this.#count = 0;
  }

  get latestMs(): number {
    return this.#secondsMs.at(-1) ?? 0;
  }

  get medianMs(): number {
    return this.#secondsMs.toSorted((a, b) => a - b)[WINDOW_SECONDS >> 1] ?? 0;
  }

  get meanMs(): number {
    return this.#secondsMs.reduce((sum, waitMs) => sum + waitMs) / WINDOW_SECONDS;
  }

  get highestMs(): number {
    return Math.max(...this.#secondsMs);
  }
}

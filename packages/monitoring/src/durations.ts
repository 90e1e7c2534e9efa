/** Upper bounds of the buckets. All histograms share them, so that their values are comparable. */
export const boundsMs: readonly number[] = [
  0.1, 0.2, 0.5, 1, 2, 5, 10, 20, 50, 100, 200, 500, 1_000, 2_000, 5_000, 10_000, 20_000, 50_000,
];
/** How many copies of the counts to keep. `turn` takes one every ten seconds, so quantiles cover the last minute. */
const TURNS_KEPT = 6;

/** A latency histogram. Adding a sample costs a few comparisons. */
export class Durations {
  /** Samples per bucket. The last bucket counts the samples above all bounds. */
  readonly #counts = new Float64Array(boundsMs.length + 1);
  #sumMs = 0;
  /** Copies of the counts from the latest calls of `turn`, oldest first. */
  #earlier: Float64Array[] = [new Float64Array(boundsMs.length + 1)];

  add(tookMs: number, count = 1): void {
    let bucket = 0;
    while (tookMs > (boundsMs[bucket] ?? Number.POSITIVE_INFINITY)) bucket += 1;
    this.#counts[bucket] = (this.#counts[bucket] ?? 0) + count;
    this.#sumMs += count * tookMs;
  }

  get count(): number {
    return this.#counts.reduce((sum, count) => sum + count, 0);
  }

  get sumMs(): number {
    return this.#sumMs;
  }

  /** Samples per bucket since the start, followed by the number above all bounds. */
  get counts(): readonly number[] {
    return [...this.#counts];
  }

  /**
   * A quantile of the last minute, interpolated within its bucket as in Prometheus. Null without samples.
   * @param share such as 0.99
   */
  quantile(share: number): number | null {
    const [before] = this.#earlier;
    const counts = this.#counts.map((count, bucket) => count - (before?.[bucket] ?? 0));
    const rank = share * counts.reduce((sum, count) => sum + count, 0);
    let below = 0;
    for (const [bucket, count] of counts.entries()) {
      if (count > 0 && below + count >= rank) {
        const fromMs = boundsMs[bucket - 1] ?? 0;
        const toMs = boundsMs[bucket] ?? fromMs;
        return fromMs + ((toMs - fromMs) * (rank - below)) / count;
      }
      below += count;
    }
    return null;
  }

  /** Advances the window of `quantile`. Call it every ten seconds. */
  turn(): void {
    this.#earlier.push(this.#counts.slice());
    if (this.#earlier.length > TURNS_KEPT) this.#earlier.shift();
  }
}

/** Upper bounds of the buckets. Everything is timed in the same: figures compare, wherever they are shown. */
export const boundsMs: readonly number[] = [
  0.1, 0.2, 0.5, 1, 2, 5, 10, 20, 50, 100, 200, 500, 1_000, 2_000, 5_000, 10_000, 20_000, 50_000,
];
/** With a turn every ten seconds, quantiles are those of the last minute. */
const TURNS_KEPT = 6;

/** How long something took, each time. Adding costs a few comparisons. */
export class Durations {
  /** By bucket; the last one has what took longer than all bounds. */
  readonly #counts = new Float64Array(boundsMs.length + 1);
  #sumMs = 0;
  /** The counts as they were at the last turns, oldest first. */
  #earlier: Float64Array[] = [new Float64Array(boundsMs.length + 1)];

  add(tookMs: number, count = 1): void {
    let bucket = 0;
    while (tookMs > (boundsMs[bucket] ?? Number.POSITIVE_INFINITY)) bucket += 1;
    this.#counts[bucket] = (this.#counts[bucket] ?? 0) + count;
    this.#sumMs += count * tookMs;
  }

  /** How often it was timed since the start. */
  get count(): number {
    return this.#counts.reduce((sum, count) => sum + count, 0);
  }

  /** All times together since the start. */
  get sumMs(): number {
    return this.#sumMs;
  }

  /** Since the start: by bucket, then what took longer than all bounds. */
  get counts(): readonly number[] {
    return [...this.#counts];
  }

  /**
   * Of the last minute: this share took no longer. Within a bucket it is estimated, as Prometheus does. Null: nothing was
   * timed.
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

  /** To be called every ten seconds. */
  turn(): void {
    this.#earlier.push(this.#counts.slice());
    if (this.#earlier.length > TURNS_KEPT) this.#earlier.shift();
  }
}

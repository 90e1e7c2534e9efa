export const SAMPLE_EVERY_MS = 5_000;
const SAMPLES = 120;

/** One value for each five-second interval of the last ten minutes. A pause of the process leaves a gap. */
export class SampleRing<Sample> {
  /** By interval number since the origin of the monotonic clock. */
  readonly #samples = new Map<number, Sample>();
  #newest = 0;

  get(atMs: number): Sample | undefined {
    return this.#samples.get(Math.floor(atMs / SAMPLE_EVERY_MS));
  }

  set(nowMs: number, sample: Sample): void {
    this.#newest = Math.floor(nowMs / SAMPLE_EVERY_MS);
    this.#samples.set(this.#newest, sample);
    for (const number of this.#samples.keys()) {
      if (number > this.#newest - SAMPLES) break;
      this.#samples.delete(number);
    }
  }

  /** Oldest first, with null for gaps. */
  series(read: (sample: Sample) => number | null): (number | null)[] {
    return Array.from({ length: SAMPLES }, (_, at) => {
      const sample = this.#samples.get(this.#newest - SAMPLES + 1 + at);
      return sample === undefined ? null : read(sample);
    });
  }
}

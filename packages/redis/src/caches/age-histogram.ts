/** Steps by which ages grow: the end of a cache is found to some percent. */
const growth = 1.1;
const stepMs = 100;

/** How many bytes were used how long ago, in little memory whatever there is. */
export class AgeHistogram {
  readonly #bytes: number[] = [];
  totalBytes = 0;

  add(ageMs: number, sizeBytes: number): void {
    const step = Math.floor(Math.log(1 + Math.max(0, ageMs) / stepMs) / Math.log(growth));
    this.#bytes[step] = (this.#bytes[step] ?? 0) + sizeBytes;
    this.totalBytes += sizeBytes;
  }

  /** The greatest age up to which there are at most so many bytes. */
  ageWithin(bytesMax: number): number {
    let bytes = 0;
    for (let step = 0; step < this.#bytes.length; step += 1) {
      bytes += this.#bytes[step] ?? 0;
      if (bytes > bytesMax) return stepMs * (growth ** step - 1);
    }
    return Number.POSITIVE_INFINITY;
  }
}

/** Each bucket is this much wider than the previous one. */
const growth = 1.1;
const stepMs = 100;

/** Everything from `oldestMs` on must be evicted, and `excessBytes` of what is between the two ages. */
interface Cutoff {
  readonly youngestMs: number;
  readonly oldestMs: number;
  readonly excessBytes: number;
}

/** Bytes by the time since their last use, in logarithmic buckets. */
export class AgeHistogram {
  readonly #bytes: number[] = [];
  totalBytes = 0;

  add(ageMs: number, sizeBytes: number): void {
    const step = Math.floor(Math.log(1 + Math.max(0, ageMs) / stepMs) / Math.log(growth));
    this.#bytes[step] = (this.#bytes[step] ?? 0) + sizeBytes;
    this.totalBytes += sizeBytes;
  }

  /** The bucket in which the most recently used `keptBytes` end. */
  cutoff(keptBytes: number): Cutoff {
    let bytes = 0;
    let step = 0;
    for (; step < this.#bytes.length; step += 1) {
      bytes += this.#bytes[step] ?? 0;
      if (bytes > keptBytes) break;
    }
    return { youngestMs: startOf(step), oldestMs: startOf(step + 1), excessBytes: Math.max(0, bytes - keptBytes) };
  }
}

function startOf(step: number): number {
  return stepMs * (growth ** step - 1);
}

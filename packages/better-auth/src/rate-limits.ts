import { idOf } from '@holdfast/key-store';

/** Windows are short, so that few are open; a flood of addresses or paths must not fill the memory. */
const countsMax = 10_000;

/**
 * Attempts that this process counts alone, while the cluster does not answer. Better Auth counts attempts before anything
 * else it does with a request, where nobody catches an error: one that failed would end the process.
 */
export class RateLimits {
  readonly #counts = new Map<string, { count: number; readonly endsAt: number }>();
  #isAlone = false;

  /** Whether a key is one of Better Auth's limiter, `ADDRESS|PATH`. Errors of all others reach who asked. */
  static counts(key: string): boolean {
    return /^([\da-f.:]+|no-trusted-ip)\|/.test(key);
  }

  /** Adds one in the cluster, or here when that fails. */
  async count<T>(key: string, ttlMs: number | undefined, inCluster: () => Promise<T>): Promise<T | number> {
    try {
      const sum = await inCluster();
      this.#isAlone = false;
      return sum;
    } catch (error) {
      if (!this.#isAlone) {
        const problem = error instanceof Error ? error.message : String(error);
        process.emitWarning(`temporarily falling back to per-process rate limits: ${problem}`, 'HoldfastWarning');
      }
      this.#isAlone = true;
      return this.#countHere(idOf(key), ttlMs ?? Number.POSITIVE_INFINITY);
    }
  }

  #countHere(key: string, ttlMs: number): number {
    const now = performance.now();
    const known = this.#counts.get(key);
    if (known !== undefined && now < known.endsAt) {
      known.count += 1;
      return known.count;
    }
    this.#makeRoom(now);
    // At the end, where the youngest are.
    this.#counts.delete(key);
    this.#counts.set(key, { count: 1, endsAt: now + ttlMs });
    return 1;
  }

  /** From the oldest on: those that are over, and one more if there is no room. */
  #makeRoom(now: number): void {
    for (const [key, { endsAt }] of this.#counts) {
      if (now < endsAt && this.#counts.size < countsMax) return;
      this.#counts.delete(key);
    }
  }
}

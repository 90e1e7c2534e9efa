import type { Cache } from '@holdfast/base';

const SHARE_MIN = 1 / 16;

/** Scales the registered caches together, by halving and doubling. */
export class CacheSizes {
  /** The fraction of its full size that each cache may use. */
  share = 1;
  readonly #fullBytes = new Map<Cache, number>();

  get canShrink(): boolean {
    return this.share > SHARE_MIN;
  }

  /** How many more bytes the caches would hold if they were doubled and full. */
  get growthBytes(): number {
    let growthBytes = 0;
    for (const [cache, fullBytes] of this.#fullBytes) growthBytes += 2 * this.share * fullBytes - cache.sizeBytes;
    return growthBytes;
  }

  add(cache: Cache, fullBytes: number): () => void {
    this.#fullBytes.set(cache, fullBytes);
    cache.resize(this.share * fullBytes);
    return () => void this.#fullBytes.delete(cache);
  }

  /** Halves the caches. At the minimum size, the call still makes them release unused memory. */
  shrink(): void {
    this.#resize(Math.max(SHARE_MIN, this.share / 2));
  }

  grow(): void {
    this.#resize(Math.min(1, 2 * this.share));
  }

  #resize(share: number): void {
    this.share = share;
    for (const [cache, fullBytes] of this.#fullBytes) cache.resize(share * fullBytes);
  }
}

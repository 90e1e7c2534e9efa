import { BoundedCache } from '../bounded-cache.ts';
import { cachedText, shaOf } from '../lua/script-text.ts';
import type { Peers } from './peers.ts';

const CACHE_BYTES_MAX = 16 * 1_048_576;
const OVERHEAD_BYTES = 256;
const SHAS_PER_REQUEST = 10_000;

function isSha(text: string): boolean {
  return /^[\da-f]{40}$/.test(text);
}

function newCache(): BoundedCache<string, Buffer> {
  return new BoundedCache(CACHE_BYTES_MAX, ({ length }) => length + OVERHEAD_BYTES);
}

/** Script texts by SHA-1, in memory. A node that lacks one fetches it from its peers. */
export class ScriptCache {
  readonly #texts = newCache();
  /** Scripts from SCRIPT LOAD. They are cached separately, so that generated EVAL scripts cannot evict them. */
  readonly #loaded = newCache();
  readonly caches = [this.#texts, this.#loaded];
  readonly #peers: Peers;
  #flushes = 0;

  constructor(peers: Peers) {
    this.#peers = peers;
  }

  get(sha: string): Buffer | undefined {
    return this.#loaded.get(sha) ?? this.#texts.get(sha);
  }

  add(source: Uint8Array, isLoaded = false): void {
    const text = cachedText(source);
    (isLoaded ? this.#loaded : this.#texts).set(shaOf(text), text);
  }

  clear(): void {
    this.#flushes += 1;
    this.#texts.clear();
    this.#loaded.clear();
  }

  async fetch(sha: string): Promise<Buffer | undefined> {
    const flushes = this.#flushes;
    const response = isSha(sha) ? await this.#peers.find(['get-script', sha]) : undefined;
    if (response !== undefined && flushes === this.#flushes) this.add(response.bytes('script'));
    return this.get(sha);
  }

  async existAnywhere(shas: readonly string[]): Promise<boolean[]> {
    const found = new Set(shas.filter((sha) => this.get(sha)));
    const missing = shas.filter((sha) => !found.has(sha) && isSha(sha));
    while (missing.length > 0) {
      const wanted = missing.splice(-SHAS_PER_REQUEST);
      await this.#peers.find(['has-scripts', wanted], (response) => {
        for (const sha of response.texts('shas')) found.add(sha);
        return wanted.every((sha) => found.has(sha));
      });
    }
    return shas.map((sha) => found.has(sha));
  }

  /** Loads the script on the peers too, so that it outlives this node. */
  async addEverywhere(source: Buffer): Promise<void> {
    this.add(source, true);
    await this.#peers.broadcast(['load-script', source]);
  }

  async clearEverywhere(): Promise<void> {
    this.clear();
    await this.#peers.broadcast(['flush-scripts']);
  }
}

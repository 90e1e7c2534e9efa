/** Runs eviction on the leader. Evictions are ordinary deletions in the log, so all replicas stay equal. */
import type { Timer } from '@holdfast/base';
import { problemOf } from '@holdfast/protocol';
import type { CacheSettings } from '../settings.ts';
import { type CacheNode, Evictor } from './evictor.ts';

const INTERVAL_MS = 1_000;

export class CacheKeeper {
  readonly #evictors: readonly Evictor[];
  readonly #node: CacheNode;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(caches: readonly CacheSettings[], node: CacheNode) {
    this.#node = { ...node, isLeader: () => !this.#isStopped && node.isLeader() };
    this.#evictors = caches.map((cache) => new Evictor(cache, this.#node));
    if (caches.length > 0) this.#schedule();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #schedule(): void {
    if (!this.#isStopped) this.#timer = this.#node.requester.service.clock.after(INTERVAL_MS, () => void this.#run());
  }

  async #run(): Promise<void> {
    for (const evictor of this.#evictors) {
      try {
        if (this.#node.isLeader()) await evictor.run();
      } catch (error) {
        // Eviction is retried at the next interval. If the cause is a lost quorum, the cache cannot grow meanwhile.
        if (!this.#isStopped) this.#node.report('warn', `cache eviction scan failed: ${problemOf(error)}`);
      }
    }
    this.#schedule();
  }
}

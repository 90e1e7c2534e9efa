/**
 * Gives caches an end: keys that nobody has used for long go, and beyond a size those that were used longest ago. One node
 * does it, the leader, by ordinary deletions through the log, so that all nodes stay alike.
 */
import type { Requester } from '@holdfast/frontend';
import { type ListFilter, limits, problemOf } from '@holdfast/protocol';
import type { RedisBackend } from '../backend.ts';
import type { CacheSettings } from '../settings.ts';
import { prefixOf } from '../values/ids.ts';
import { AgeHistogram } from './age-histogram.ts';

const periodMsMin = 1_000;
/** Looking through a large cache takes a while: it may take one part of so many of the time. */
const restFactor = 20;
/** Room is made in one go, and then not again for a while. */
const keptPart = 0.9;

export interface CacheNode {
  readonly requester: Requester;
  /** The cluster's time. */
  readonly nowMs: () => number;
  readonly isLeader: () => boolean;
  readonly report: RedisBackend['report'];
}

export class CacheKeeper {
  readonly #caches: readonly CacheSettings[];
  readonly #node: CacheNode;
  #timer: NodeJS.Timeout | undefined;
  #isStopped = false;

  constructor(caches: readonly CacheSettings[], node: CacheNode) {
    this.#caches = caches;
    this.#node = node;
    if (caches.length > 0) this.#plan(periodMsMin);
  }

  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timer);
  }

  #plan(afterMs: number): void {
    if (this.#isStopped) return;
    this.#timer = setTimeout(async () => {
      const beganMs = performance.now();
      try {
        if (this.#node.isLeader()) for (const cache of this.#caches) await this.#keep(cache);
      } catch (error) {
        // The next time will do. Without a majority nothing new comes into the cache either.
        if (!this.#isStopped) this.#node.report('warn', `cache eviction scan failed: ${problemOf(error)}`);
      }
      this.#plan(Math.max(periodMsMin, restFactor * (performance.now() - beganMs)));
    }, afterMs);
    this.#timer.unref();
  }

  async #keep({ database, sizeBytesMax, unusedMsMax }: CacheSettings): Promise<void> {
    const prefix = prefixOf(database);
    const ages = new AgeHistogram();
    const { nowMs } = this.#node;
    let unused = 0;
    await this.#eachPage({ prefix }, async (items) => {
      const isUnused = ({ metadata }: (typeof items)[number]) =>
        unusedMsMax !== undefined && metadata.expiresAt === null && metadata.lastAccessedAt < nowMs() - unusedMsMax;
      for (const item of items) {
        if (!isUnused(item)) ages.add(nowMs() - item.metadata.lastAccessedAt, weightOf(item));
      }
      unused += await this.#delete(items.filter(isUnused));
    });
    if (unused > 0) this.#node.report('debug', 'evicted idle cache keys', { database, keys: unused });
    if (ages.totalBytes <= sizeBytesMax) return;
    const accessedBefore = Math.floor(nowMs() - ages.ageWithin(sizeBytesMax * keptPart));
    let evicted = 0;
    let leftBytes = ages.totalBytes - sizeBytesMax * keptPart;
    await this.#eachPage({ prefix, accessedBefore }, async (items) => {
      // Many may be of the same age: no more go than must.
      const going = items.filter((item) => {
        const isToGo = leftBytes > 0;
        if (isToGo) leftBytes -= weightOf(item);
        return isToGo;
      });
      evicted += await this.#delete(going);
    });
    this.#node.report('info', 'cache size limit exceeded; evicted least recently used keys', {
      database,
      keys: evicted,
    });
  }

  async #eachPage(
    filter: ListFilter,
    onPage: (items: Awaited<ReturnType<Requester['list']>>['items']) => Promise<void>,
  ): Promise<void> {
    let cursor: string | null = null;
    do {
      const page: Awaited<ReturnType<Requester['list']>> = await this.#node.requester.list(filter, {
        limit: limits.idsPerCommandMax,
        cursor,
      });
      await onPage(page.items);
      cursor = page.cursor;
    } while (cursor !== null && !this.#isStopped);
  }

  /** One that was written again meanwhile stays. */
  async #delete(items: Awaited<ReturnType<Requester['list']>>['items']): Promise<number> {
    let sessions = items.map(({ id, metadata }) => ({ id, revision: metadata.revision }));
    let count = 0;
    while (sessions.length > 0) {
      const command = { type: 'delete-unchanged', sessions } as const;
      const { deleted, left } = await this.#node.requester.execute<'delete-unchanged'>(command);
      count += deleted;
      sessions = left > 0 ? sessions.slice(-left) : [];
    }
    return count;
  }
}

/** Of data and id, about as Redis counts. */
function weightOf({
  id,
  metadata,
}: {
  readonly id: string;
  readonly metadata: { readonly sizeBytes: number };
}): number {
  return id.length + metadata.sizeBytes;
}

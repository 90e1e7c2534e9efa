/**
 * Evicts keys from a database that is configured as a cache. Running totals give its size without a scan. Shrinking a
 * full cache takes two scans and aims to free at least a tenth, so the work per evicted byte is constant.
 */
import { evictOldest } from '@holdfast/base';
import type { Requester } from '@holdfast/frontend';
import { type Answers, housekeepingDeletion, type ListItem, limits } from '@holdfast/protocol';
import type { RedisBackend } from '../backend.ts';
import type { CacheSettings } from '../settings.ts';
import { databaseOf, prefixOf } from '../values/ids.ts';

/** Eviction shrinks a cache to this share of its limit. */
const TARGET_SHARE = 0.9;
/** The pause between scans for idle keys is the longer of 1% of the idle timeout and 20 times the last scan's duration. */
const IDLE_INTERVAL_SHARE = 0.01;
const IDLE_PAUSE_FACTOR = 20;
/** Keys are deleted in small batches, because other requests wait while a batch is applied. */
const KEYS_PER_COMMAND = 250;
const eviction = { reason: 'the cache is full' };

export interface CacheNode {
  readonly requester: Requester;
  /** The cluster's time. */
  readonly nowMs: () => number;
  readonly onEvicted?: (keys: number) => void;
  readonly isLeader: () => boolean;
  readonly report: RedisBackend['report'];
}

export class Evictor {
  readonly #settings: CacheSettings;
  readonly #node: CacheNode;
  #nextIdleScanMs = 0;

  constructor(settings: CacheSettings, node: CacheNode) {
    this.#settings = settings;
    this.#node = node;
  }

  async run(): Promise<void> {
    const { database, sizeBytesMax, unusedMsMax } = this.#settings;
    const { requester, nowMs } = this.#node;
    const { state } = requester.service;
    const totals = (await state.totals(databaseOf)).get(database);
    if (totals === undefined) return;
    if (unusedMsMax !== undefined && totals.count > totals.expiring && nowMs() >= this.#nextIdleScanMs) {
      await this.#evictIdle(unusedMsMax);
    }
    if (totals.sizeBytes <= sizeBytesMax) return;
    // Measure again without the expired keys, which may bring the cache under its limit.
    const sizeBytes = (await state.totals(databaseOf, nowMs())).get(database)?.sizeBytes ?? 0;
    if (sizeBytes > sizeBytesMax) await this.#evictLeastRecentlyUsed();
  }

  async #evictIdle(unusedMsMax: number): Promise<void> {
    const { nowMs, report } = this.#node;
    const startedMs = nowMs();
    let keys = 0;
    for await (const items of this.#unusedSince(startedMs - unusedMsMax)) {
      keys += await this.#delete(items.filter(({ metadata }) => metadata.expiresAt === null));
    }
    this.#nextIdleScanMs =
      nowMs() + Math.max(IDLE_INTERVAL_SHARE * unusedMsMax, IDLE_PAUSE_FACTOR * (nowMs() - startedMs));
    this.#node.onEvicted?.(keys);
    if (keys > 0) report('debug', 'evicted idle cache keys', { database: this.#settings.database, keys });
  }

  async #evictLeastRecentlyUsed(): Promise<void> {
    const { database, sizeBytesMax } = this.#settings;
    const { requester, nowMs, report } = this.#node;
    const startedMs = nowMs();
    const keys = await evictOldest<ListItem>(
      {
        visit: (add) =>
          requester.service.state.visitIds(prefixOf(database), startedMs, (id, sizeBytes, lastAccessedAt) =>
            add(startedMs - lastAccessedAt, id.length + sizeBytes),
          ),
        olderThan: (ageMs) => this.#unusedSince(startedMs - ageMs),
        ageOf: ({ metadata }) => startedMs - metadata.lastAccessedAt,
        weightOf: ({ id, metadata }) => id.length + metadata.sizeBytes,
        remove: (items) => this.#delete(items),
      },
      (totalBytes) => (totalBytes > sizeBytesMax ? totalBytes - sizeBytesMax * TARGET_SHARE : 0),
    );
    this.#node.onEvicted?.(keys);
    if (keys > 0) report('info', 'cache size limit exceeded; evicted least recently used keys', { database, keys });
  }

  /** Pages of the keys that were last used at or before `timeMs`. Ends early if this node loses leadership. */
  async *#unusedSince(timeMs: number): AsyncGenerator<readonly ListItem[], undefined> {
    const filter = { prefix: prefixOf(this.#settings.database), accessedBefore: Math.max(0, Math.floor(timeMs) + 1) };
    let cursor: string | null = null;
    do {
      // The timeout is long because, if few keys match, one page scans the whole cache.
      const page: Answers['list'] = await this.#node.requester.list(filter, {
        limit: limits.idsPerCommandMax,
        cursor,
        timeoutMs: limits.timeoutMsMax,
      });
      yield page.items;
      cursor = page.cursor;
    } while (cursor !== null && this.#node.isLeader());
  }

  /** Skips keys that were written since they were listed. */
  async #delete(listed: readonly ListItem[]): Promise<number> {
    const { state } = this.#node.requester.service;
    const items: ListItem[] = [];
    const covered: ListItem[] = [];
    for (const item of listed) (state.policyOf(item.id) === undefined ? items : covered).push(item);
    let count = 0;
    for (let at = 0; at < covered.length; at += KEYS_PER_COMMAND) {
      const deletions = covered.slice(at, at + KEYS_PER_COMMAND).map((item) => this.#deleteUnderPolicy(item));
      count += (await Promise.all(deletions)).filter(Boolean).length;
    }
    for (let at = 0; at < items.length;) {
      const sessions = items
        .slice(at, at + KEYS_PER_COMMAND)
        .map(({ id, metadata }) => ({ id, revision: metadata.revision }));
      const { deleted, left } = await this.#node.requester.execute<'delete-unchanged'>(
        { type: 'delete-unchanged', sessions },
        eviction,
      );
      count += deleted;
      at += sessions.length - left;
    }
    return count;
  }

  /** A database that became a cache may still have a policy, which must not take an eviction for a logout. */
  async #deleteUnderPolicy({ id, metadata: { revision, ttlMs } }: ListItem): Promise<boolean> {
    const guards = [{ type: 'revision', id, revision }] as const;
    const txn = { type: 'txn', guards, thenDo: housekeepingDeletion(id, ttlMs), elseDo: [] } as const;
    return (await this.#node.requester.execute<'txn'>(txn, eviction)).succeeded;
  }
}

/**
 * Keeps three kinds of write in separate LevelDB table files: data blocks, deletions of blocks, and metadata (all other
 * keys). It does so by flushing the memtable between them.
 *
 * Blocks are immutable values under ascending keys, so a file that holds only blocks overlaps no older file of blocks.
 * LevelDB can then move it between levels without rewriting it. The flushes also make blocks durable before the
 * metadata that refers to them.
 */
import type { ClassicLevel } from 'classic-level';
import { blockNumberOf, isBlockKey } from '../block-keys.ts';
import type { LevelBatch } from '../level-port.ts';
import { flushMemtable } from './flush-memtable.ts';
import { saveMetadataCopy } from './metadata-copy.ts';

/**
 * Limits the deleted blocks per compaction, because LevelDB removes the obsolete table files while holding a mutex that
 * reads need.
 */
const RANGE_BLOCKS_MAX = 1_024;
/**
 * Deleted blocks this far apart are compacted separately, to avoid rewriting the live blocks between them. The distance
 * is measured in bytes too, because a block with a large value has megabytes.
 */
const RANGE_GAP_MAX = 128;
const RANGE_GAP_BYTES_MAX = 4 * 1_048_576;
const RECLAIM_PAUSE_MS = 50;

/** classic-level's internal methods, which let a batch be reused. Each new batch would hold native memory until a GC. */
interface NativeBatch {
  _put(key: Uint8Array, value: Uint8Array): void;
  _del(key: Uint8Array): void;
  _clear(): void;
  _write(options: { readonly sync: boolean }): Promise<void>;
}

/** Both bounds are inclusive. */
interface KeyRange {
  readonly first: Uint8Array;
  readonly last: Uint8Array;
}

type Contents = 'blocks' | 'deletions' | 'metadata';

export class TableWriter {
  readonly #leveldb: ClassicLevel<Uint8Array, Uint8Array>;
  /** Shared by all calls of `batch`, so only one batch that puts data blocks may be open at a time. */
  readonly #blocks: NativeBatch;
  readonly #others: NativeBatch;
  readonly #deletedRanges: KeyRange[] = [];
  #memtable: Contents | undefined;
  /** The tail of the work queue. Serial work occupies only one pool thread, leaving the others for the Raft log's fsync. */
  #last: Promise<void> = Promise.resolve();
  #reclaimTimer: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(leveldb: ClassicLevel<Uint8Array, Uint8Array>) {
    this.#leveldb = leveldb;
    this.#blocks = leveldb.batch() as unknown as NativeBatch;
    this.#others = leveldb.batch() as unknown as NativeBatch;
  }

  batch(): LevelBatch {
    const metadata: (readonly [key: Uint8Array, value?: Uint8Array])[] = [];
    const deletions: Uint8Array[] = [];
    let hasBlocks = false;
    return {
      put: (key, value) => {
        if (isBlockKey(key)) {
          hasBlocks = true;
          this.#blocks._put(key, value);
        } else metadata.push([key, value.slice()]);
      },
      del: (key) => (isBlockKey(key) ? deletions.push(key) : metadata.push([key])),
      write: () =>
        this.#enqueue(async () => {
          if (hasBlocks) await this.#write(this.#blocks, 'blocks');
          for (const [key, value] of metadata) {
            if (value === undefined) this.#others._del(key);
            else this.#others._put(key, value);
          }
          if (metadata.length > 0) await this.#write(this.#others, 'metadata');
          // Refresh the backup copy of the metadata first, because it may refer to the blocks that are about to be
          // deleted.
          if (deletions.length > 0) await saveMetadataCopy(this.#leveldb);
          await this.#deleteBlocks(deletions.sort(Buffer.compare));
        }),
    };
  }

  /** Makes all earlier writes durable. A failure is reported by this call or by the next write. */
  flush(): Promise<void> {
    return this.#enqueue(() => this.#flush().then(() => saveMetadataCopy(this.#leveldb)));
  }

  compact({ first, last }: KeyRange): Promise<void> {
    return this.#enqueue(() => this.#leveldb.compactRange(first, last));
  }

  /** Compacts a range of deleted blocks in the background. Deletions are too small to trigger LevelDB's own compaction. */
  reclaim(range: KeyRange): void {
    this.#deletedRanges.push(range);
    if (this.#reclaimTimer === undefined) this.#reclaimNext();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    clearTimeout(this.#reclaimTimer);
    await this.#last;
  }

  #reclaimNext(): void {
    this.#reclaimTimer = undefined;
    const range = this.#deletedRanges.shift();
    if (range === undefined || this.#isClosed) return;
    // A failed compaction can be ignored here, because LevelDB reports it at the next write.
    const next = () => this.#reclaimNext();
    this.#reclaimTimer = setTimeout(() => this.compact(range).then(next, next), RECLAIM_PAUSE_MS).unref();
  }

  async #deleteBlocks(keys: readonly Uint8Array[]): Promise<void> {
    let first: Uint8Array | undefined;
    for (const [i, key] of keys.entries()) {
      first ??= key;
      this.#others._del(key);
      const next = keys[i + 1];
      const hasSpace = next !== undefined && blockNumberOf(next) < blockNumberOf(first) + RANGE_BLOCKS_MAX;
      if (hasSpace && (await this.#areClose(key, next))) continue;
      await this.#write(this.#others, 'deletions');
      await this.#flush();
      this.reclaim({ first, last: key });
      first = undefined;
    }
  }

  async #areClose(key: Uint8Array, next: Uint8Array): Promise<boolean> {
    const gap = blockNumberOf(next) - blockNumberOf(key);
    if (gap <= 1) return true;
    if (gap >= RANGE_GAP_MAX) return false;
    const afterKey = Uint8Array.of(...key, 0);
    return (await this.#leveldb.approximateSize(afterKey, next)) < RANGE_GAP_BYTES_MAX;
  }

  async #write(batch: NativeBatch, contents: Contents): Promise<void> {
    try {
      if (this.#memtable !== contents) await this.#flush();
      this.#memtable = contents;
      // Without the sync, a power cut could keep a later batch and lose an earlier one.
      await batch._write({ sync: contents === 'metadata' });
    } finally {
      batch._clear();
    }
  }

  async #flush(): Promise<void> {
    if (this.#memtable !== undefined) await flushMemtable(this.#leveldb);
    this.#memtable = undefined;
  }

  #enqueue(work: () => Promise<void>): Promise<void> {
    // Native batches do not check whether the database is closed.
    if (this.#isClosed) return Promise.reject(new Error('the database is closed'));
    const done = this.#last.then(work);
    this.#last = done.catch(() => {});
    return done;
  }
}

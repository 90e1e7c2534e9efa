/**
 * Writes batches of any size with little memory. LevelDB holds a batch twice, and the allocator keeps what that took. So
 * a large one goes to a file first, and from there in parts. While it does, a note in the database says so: whoever finds
 * that note after a crash writes all parts again.
 */
import { BEYOND_ALL_KEYS, markerKey } from '../engine-markers.ts';
import { unwrapValue, wrapValue } from '../engine-values.ts';
import { damaged } from '../level-failures.ts';
import type { LevelBatch } from '../level-port.ts';
import { BatchFileWriter, readBatchFile, removeBatchFile } from './batch-file.ts';
import { PartWriter, readPart } from './batch-part.ts';
import type { FrozenViews, Leveldb } from './frozen-views.ts';

/** Batches up to here are written as one. */
const WHOLE_BYTES_MAX = 4 * 1_048_576;
/** A marker behind a gap: releases that know no such note take the engine for damaged, and build it again. */
const NOTE_KEY = markerKey(Number.MAX_SAFE_INTEGER);

/**
 * A batch of classic-level as abstract-level drives it. So it can be used again, which its public side forbids: the memory
 * of each is given back only when the collector comes by, who does not know how much that is.
 */
interface NativeBatch {
  _put(key: Uint8Array, value: Uint8Array): void;
  _del(key: Uint8Array): void;
  _clear(): void;
  _write(options: { readonly sync: boolean }): Promise<void>;
}

export class BatchWriter {
  readonly #leveldb: Leveldb;
  readonly #views: FrozenViews;
  readonly #yieldTurn: () => Promise<void>;
  readonly #native: NativeBatch;
  /** Of the batch that is being put together, once it is large. There is one such at a time. */
  #file: BatchFileWriter | undefined;
  #last: Promise<void> = Promise.resolve();

  constructor(leveldb: Leveldb, views: FrozenViews, yieldTurn: () => Promise<void>) {
    this.#leveldb = leveldb;
    this.#views = views;
    this.#yieldTurn = yieldTurn;
    this.#native = leveldb.batch() as unknown as NativeBatch;
  }

  /** Finishes the batch that was under way when the process ended, or forgets it if nothing of it was written. */
  async recover(): Promise<void> {
    const directory = this.#leveldb.location;
    const note = this.#leveldb.getSync(NOTE_KEY);
    if (note === undefined) return removeBatchFile(directory);
    const summary = unwrapValue(NOTE_KEY, note);
    if (summary === undefined) throw damaged({ directory }, 'the note of a batch has a wrong checksum');
    await this.#writeFromFile(summary);
  }

  batch(): LevelBatch {
    const writer = new PartWriter();
    const parts: Uint8Array[] = [];
    let sizeBytes = 0;
    const endPart = async () => {
      const part = writer.take();
      sizeBytes += part.length;
      if (sizeBytes <= WHOLE_BYTES_MAX) parts.push(part.slice());
      else await this.#putAside([...parts.splice(0), part]);
    };
    return {
      put: (key, value) => writer.add(key, value),
      del: (key) => writer.add(key, undefined),
      endPart,
      write: async ({ sync = false } = {}) => {
        await endPart();
        await this.#inTurn(() => (sizeBytes <= WHOLE_BYTES_MAX ? this.#write(parts, sync) : this.#writeLarge()));
      },
    };
  }

  /** Resolves when all that was written before would survive a power cut; if not, the next write fails. */
  flush(): Promise<void> {
    return this.#inTurn(() => this.#flush());
  }

  /** Gives back the room of a batch that will not be written any more. */
  async close(): Promise<void> {
    await this.#last;
    await this.#file?.abandon();
    this.#file = undefined;
  }

  async #putAside(parts: readonly Uint8Array[]): Promise<void> {
    this.#file ??= await BatchFileWriter.create(this.#leveldb.location);
    for (const part of parts) await this.#file.append(part);
  }

  async #writeLarge(): Promise<void> {
    const summary = await this.#file?.finish();
    if (summary === undefined) throw new Error('the batch was given up');
    this.#file = undefined;
    await this.#leveldb.put(NOTE_KEY, wrapValue(NOTE_KEY, summary));
    await this.#writeFromFile(summary);
  }

  async #writeFromFile(summary: Uint8Array): Promise<void> {
    const directory = this.#leveldb.location;
    // No part may outlive the note, or the batches before it; and the note goes only when no part can be lost.
    await this.#flush();
    for await (const part of readBatchFile(directory, summary)) await this.#write([part], false);
    await this.#flush();
    await this.#leveldb.del(NOTE_KEY, { sync: true });
    await removeBatchFile(directory);
  }

  async #write(parts: readonly Uint8Array[], sync: boolean): Promise<void> {
    const native = this.#native;
    native._clear();
    for (const [i, part] of parts.entries()) {
      if (i > 0) await this.#yieldTurn();
      readPart(part, (key, value) => (value === undefined ? native._del(key) : native._put(key, value)));
    }
    // Nothing below checks this.
    if (this.#leveldb.status !== 'open') throw new Error('the database is closed');
    await native._write({ sync });
  }

  #flush(): Promise<void> {
    return this.#leveldb.compactRange(BEYOND_ALL_KEYS, BEYOND_ALL_KEYS);
  }

  #inTurn(write: () => Promise<void>): Promise<void> {
    const written = this.#last.then(() => this.#views.during(write));
    this.#last = written.catch(() => {});
    return written;
  }
}

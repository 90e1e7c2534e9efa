/**
 * Writes batches of any size with little memory. LevelDB holds a batch twice, and the allocator keeps what that took. So
 * a large one goes to a file first, and from there in parts. While it does, a note in the database says so: whoever finds
 * that note after a crash goes on with the parts.
 */
import { viewOf } from '../../bytes/bytes.ts';
import { BEYOND_ALL_KEYS, markerKey } from '../engine-markers.ts';
import { unwrapValue, wrapValue } from '../engine-values.ts';
import { damaged } from '../level-failures.ts';
import type { LevelBatch } from '../level-port.ts';
import { BatchFileWriter, readBatchFile, removeBatchFile } from './batch-file.ts';
import { PartWriter, readPart } from './batch-part.ts';
import type { FrozenViews, Leveldb } from './frozen-views.ts';

/** Batches up to here are written as one. */
const WHOLE_BYTES_MAX = 4 * 1_048_576;
/** As much is written twice after a crash, and needs room twice. */
const BYTES_PER_NOTE = 48 * 1_048_576;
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
    const noted = unwrapValue(NOTE_KEY, note);
    if (noted === undefined) throw damaged({ directory }, 'checksum mismatch in the pending batch record');
    await this.#writeFromFile(noted.subarray(4), viewOf(noted).getUint32(0, true));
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
      endPart: async () => {
        await endPart();
        // No turn more than needed: all that changes while a batch is put together is in memory twice.
        if (sizeBytes <= WHOLE_BYTES_MAX) await this.#yieldTurn();
      },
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
    if (summary === undefined) throw new Error('the batch was aborted');
    this.#file = undefined;
    await this.#writeFromFile(summary, 0);
  }

  async #writeFromFile(summary: Uint8Array, partsDone: number): Promise<void> {
    const directory = this.#leveldb.location;
    let parts = 0;
    let unnotedBytes = BYTES_PER_NOTE;
    for await (const part of readBatchFile(directory, summary)) {
      parts += 1;
      if (parts <= partsDone) continue;
      if (unnotedBytes >= BYTES_PER_NOTE) {
        const done = new Uint8Array(4);
        viewOf(done).setUint32(0, parts - 1, true);
        await this.#note(wrapValue(NOTE_KEY, done, summary));
        // In a file of its own: among parts it would make theirs reach over all keys.
        await this.#flush();
        unnotedBytes = 0;
      }
      await this.#write([part], false);
      unnotedBytes += part.length;
    }
    await this.#note(undefined);
    await removeBatchFile(directory);
  }

  /** Changes or removes the note: durably, and only once nothing before it can be lost. */
  async #note(note: Uint8Array | undefined): Promise<void> {
    await this.#flush();
    const writer = new PartWriter();
    writer.add(NOTE_KEY, note);
    await this.#write([writer.take()], true);
  }

  async #write(parts: readonly Uint8Array[], sync: boolean): Promise<void> {
    const native = this.#native;
    native._clear();
    for (const [i, part] of parts.entries()) {
      if (i > 0) await this.#yieldTurn();
      readPart(part, (key, value) => (value === undefined ? native._del(key) : native._put(key, value)));
    }
    await this.#views.leaveSnapshots();
    // Nothing below checks this.
    if (this.#leveldb.status !== 'open') throw new Error('the database is closed');
    await native._write({ sync });
  }

  async #flush(): Promise<void> {
    await this.#views.leaveSnapshots();
    await this.#leveldb.compactRange(BEYOND_ALL_KEYS, BEYOND_ALL_KEYS);
  }

  #inTurn(write: () => Promise<void>): Promise<void> {
    const written = this.#last.then(write);
    this.#last = written.catch(() => {});
    return written;
  }
}

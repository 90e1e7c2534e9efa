import { ByteBuffer, copyOf, firstWhere, viewOf } from '@holdfast/base';
import { RequestError } from '@holdfast/protocol';
import type { Engine, EngineWrite } from '@holdfast/storage';
import { Directory } from './directory.ts';
import { blockKey } from './keys.ts';

/** Tuning options. They may differ between nodes, and stored blocks stay readable when they change. */
export interface BlockOptions {
  /** The target size of a block, which is always read whole. A larger row gets a block of its own. */
  readonly blockBytes: number;
  /** The target size of a segment: a group of consecutive blocks that are deleted together. */
  readonly segmentBytes: number;
  /**
   * The target size of one engine write. Long operations, such as table scans and compaction, also yield to the event
   * loop after about this many bytes, or sooner if throttled or rows are small.
   */
  readonly batchBytes: number;
  /** How many runs (sorted sequences of rows) of similar size compaction merges. At least 2. Some tables cap it at 4. */
  readonly mergeWidth: number;
}

const defaultOptions: BlockOptions = {
  blockBytes: 8_192,
  segmentBytes: 8 * 1_048_576,
  batchBytes: 1_048_576,
  mergeWidth: 16,
};
/** Large enough that blocks read to find expired rows can still be cached when those rows are deleted. */
const CACHED_BLOCKS_MAX = 1_024;
/** Each operation adds this to a batch's size, so that a batch of deletions, which have no value, also fills up. */
const OPERATION_BYTES = 256;
/**
 * `send` normally returns while its batch is still being written, but it waits for a batch this large. A background job
 * may pause after `send` to let client requests run, and a long write still in progress would compete with them.
 */
const LARGE_BATCH_BYTES = 3 * 1_048_576;

export interface Block {
  readonly number: number;
  readonly bytes: Uint8Array;
  readonly view: DataView;
}

class Batch {
  writes: EngineWrite[] = [];
  sizeBytes = 0;
  readonly blocks = new Map<number, Uint8Array>();
  readonly buffer = new ByteBuffer();
}

/**
 * Stores immutable blocks of table rows in the key-value storage engine, under consecutive numbers. One batch of writes
 * is filled while the previous one is written. A block is readable as soon as it is appended.
 */
export class BlockIo {
  readonly engine: Engine;
  readonly options: BlockOptions;
  nextNumber = 0;
  /** The total size of all reads. Callers use its growth to decide when to yield to the event loop. */
  readBytes = 0;
  #filling = new Batch();
  #sent = new Batch();
  #written: Promise<void> = Promise.resolve();
  readonly #cache = new Map<number, Block>();
  #isClosed = false;

  constructor(engine: Engine, options: Partial<BlockOptions> = {}) {
    this.engine = engine;
    this.options = { ...defaultOptions, ...options };
  }

  /** Whether the current batch is full. If so, the caller should `send` it before adding more. */
  get isFull(): boolean {
    return this.#filling.sizeBytes >= this.options.batchBytes;
  }

  /** @throws {StorageError} `ENGINE_DAMAGED` if the block is missing or corrupt; {RequestError} NOT_READY once closed */
  read(number: number): Block {
    // After `close`, installing a snapshot may have cleared the engine and reused this block number.
    if (this.#isClosed) throw closed();
    const unwritten = this.#filling.blocks.get(number) ?? this.#sent.blocks.get(number);
    const value = unwritten?.slice() ?? this.engine.get(blockKey(number));
    if (value === undefined) throw this.engine.reportDamage(`block ${number} is missing`);
    this.readBytes += value.length;
    const view = viewOf(value);
    return { number, bytes: new Uint8Array(view.buffer, view.byteOffset, view.byteLength), view };
  }

  /** @throws {StorageError} `ENGINE_DAMAGED` */
  readDirectory(number: number): Directory {
    const { bytes } = this.read(number);
    try {
      return new Directory(copyOf(bytes));
    } catch (error) {
      throw this.engine.reportDamage(`block ${number} is not a directory`, error);
    }
  }

  readCached(number: number): Block {
    const slot = number % CACHED_BLOCKS_MAX;
    const cached = this.#cache.get(slot);
    if (cached?.number === number) return cached;
    const block = this.read(number);
    if (block.bytes.length <= this.options.blockBytes) this.#cache.set(slot, block);
    return block;
  }

  /** Stores a copy as block `nextNumber`. @param recordBytes the mean row size; blocks of small rows are not compressed */
  append(block: Uint8Array, recordBytes: number): void {
    const { buffer, blocks } = this.#filling;
    const isLarge = block.length > this.options.batchBytes / 4;
    if (!isLarge) buffer.append(block);
    const value = isLarge ? block.slice() : buffer.bytes.subarray(buffer.length - block.length, buffer.length);
    blocks.set(this.nextNumber, value);
    this.add({ type: 'put', key: blockKey(this.nextNumber), value, recordBytes });
    this.nextNumber += 1;
  }

  /** Adds a write to the current batch, which `send` writes atomically. */
  add(write: EngineWrite): void {
    this.#filling.writes.push(write);
    this.#filling.sizeBytes += OPERATION_BYTES + (write.type === 'put' ? write.value.length : 0);
  }

  /** Waits for the previous batch and starts to write the current one. After a failure every call fails. */
  async send(): Promise<void> {
    await this.#written;
    const batch = this.#filling;
    if (batch.writes.length === 0) return;
    this.#filling = this.#sent;
    this.#sent = batch;
    this.#written = this.engine.write(batch.writes).then(() => {
      batch.writes = [];
      batch.sizeBytes = 0;
      batch.blocks.clear();
      batch.buffer.length = 0;
    });
    // The next `send` or `drain` reports the failure.
    this.#written.catch(() => {});
    if (batch.sizeBytes >= LARGE_BATCH_BYTES) await this.#written;
  }

  async drain(): Promise<void> {
    await this.send();
    await this.#written;
  }

  has(number: number): boolean {
    return this.engine.get(blockKey(number)) !== undefined;
  }

  /**
   * Counts the stored blocks from `nextNumber` on, which were written before a crash but never committed to a table.
   * Their numbers have no gaps, because a crash loses only the latest batches.
   */
  countOrphans(): number {
    let bound = 0;
    while (this.has(this.nextNumber + bound)) bound = 2 * bound + 1;
    return firstWhere(0, bound, (offset) => !this.has(this.nextNumber + offset));
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#written.catch(() => {});
  }
}

/** The error for accessing state that was closed, for example so that a snapshot can replace it. */
export function closed(): RequestError {
  return new RequestError({ code: 'NOT_READY', problem: 'this node is installing a snapshot' });
}

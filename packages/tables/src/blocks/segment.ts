import { firstWhere, invariant } from '@holdfast/base';
import { ExpiryBounds, NEVER } from '../memory/expiry-bounds.ts';
import { hashIdAt } from '../murmur3.ts';
import type { Block, BlockIo } from './block-io.ts';
import { type Directory, ORDINAL_MASK } from './directory.ts';
import { Row } from './row.ts';

/** A row in a block is a u16 key length, the key and the value. */
export const KEY_LENGTH_BYTES = 2;

/** A segment and its bitmap of live rows, frozen if from `pin`. */
export interface SegmentView {
  readonly segment: Segment;
  readonly live: Uint8Array;
}

export function isSet(bitmap: Uint8Array, ordinal: number): boolean {
  return ((bitmap[ordinal >>> 3] as number) & (1 << (ordinal & 7))) !== 0;
}

/**
 * Consecutive blocks of sorted rows, followed by their index (the directory). On disk, only the bitmap of live rows
 * changes.
 */
export class Segment {
  readonly firstBlock: number;
  /** The block of the directory. */
  readonly lastBlock: number;
  readonly rows: number;
  readonly sizeBytes: number;
  /** The segment's number within its run set. It forms the high bits of a row's location. */
  readonly slot: number;
  bounds = new ExpiryBounds();
  live: Uint8Array;
  liveRows = 0;
  liveBytes = 0;
  /** `liveRows` as last committed to disk. It starts at `rows`, because the bitmap is stored only once a row is dead. */
  committedRows: number;
  /** The number of open views. The blocks are not deleted while there are any. */
  pins = 0;
  readonly #io: BlockIo;
  readonly #partitions: number;
  #directory: Directory | undefined;
  #isBitmapShared = false;

  /** No row is live at first. */
  constructor(io: BlockIo, partitions: number, slot: number, firstBlock: number, directory: Directory) {
    this.#io = io;
    this.#partitions = partitions;
    this.slot = slot;
    this.firstBlock = firstBlock;
    this.lastBlock = firstBlock + directory.blocks;
    this.rows = directory.rows;
    this.sizeBytes = directory.offsetOf(directory.rows);
    this.#directory = directory;
    this.live = new Uint8Array(Math.ceil(directory.rows / 8));
    this.committedRows = directory.rows;
  }

  /** After `unloadDirectory`, each access reads the disk, so loops should keep the result and pass it to methods. */
  get directory(): Directory {
    return this.#directory ?? this.#io.readDirectory(this.lastBlock);
  }

  /** Frees the directory and the index of expiry times (`bounds`), after which `due` finds nothing. */
  unloadDirectory(): void {
    this.#directory = undefined;
    this.bounds = new ExpiryBounds();
  }

  locationOf(ordinal: number): number {
    return this.slot * (ORDINAL_MASK + 1) + ordinal;
  }

  partitionOf(ordinal: number): number {
    return this.#partitions === 1 ? 0 : this.directory.hashOf(ordinal) % this.#partitions;
  }

  setLive(ordinal: number, isLive: boolean, sizeBytes = this.directory.sizeOf(ordinal)): void {
    invariant(ordinal < this.rows && isSet(this.live, ordinal) !== isLive, 'a row is added and removed once');
    if (this.#isBitmapShared && this.pins > 0) this.live = this.live.slice();
    this.#isBitmapShared = false;
    this.live[ordinal >>> 3] = (this.live[ordinal >>> 3] as number) ^ (1 << (ordinal & 7));
    const sign = isLive ? 1 : -1;
    this.liveRows += sign;
    this.liveBytes += sign * sizeBytes;
    if (isLive) this.bounds.note(ordinal, this.directory.expiryOf(ordinal));
  }

  pin(): SegmentView {
    this.pins += 1;
    this.#isBitmapShared = true;
    return { segment: this, live: this.live };
  }

  /** Yields the ordinals of the live rows that have expired, and `END_OF_GROUP` (-1) wherever the caller can pause. */
  due(nowMs: () => number): Generator<number> {
    const { directory } = this;
    return this.bounds.scan(nowMs, (ordinal) =>
      ordinal < directory.rows && isSet(this.live, ordinal) ? directory.expiryOf(ordinal) : NEVER,
    );
  }

  /** Whether the first row of a block sorts after (`partition`, `key`). */
  beginsAfter(block: number, partition: number, key: Uint8Array, directory = this.directory): boolean {
    const ordinal = directory.firstOrdinalOf(block);
    const order = this.partitionOf(ordinal) - partition || directory.compareFence(block, key);
    return (order ?? this.rowAt(ordinal, directory).compareKey(key)) > 0;
  }

  /** The only block of this segment that can contain (`partition`, `key`). */
  blockFor(partition: number, key: Uint8Array, directory = this.directory): number {
    return firstWhere(1, directory.blocks, (block) => this.beginsAfter(block, partition, key, directory)) - 1;
  }

  readBlock(block: number, isCached: boolean, directory = this.directory): Block {
    const number = this.firstBlock + block;
    const read = isCached ? this.#io.readCached(number) : this.#io.read(number);
    const end = directory.offsetOf(directory.firstOrdinalOf(block + 1));
    if (read.bytes.length !== end - directory.offsetOf(directory.firstOrdinalOf(block))) throw this.#mismatch(number);
    return read;
  }

  /**
   * Reads the stored directory. The copy in memory may lack the expiry times of rows that were since overwritten or
   * deleted.
   */
  readDirectory(): Uint8Array {
    return this.#io.read(this.lastBlock).bytes;
  }

  rowAt(ordinal: number, directory = this.directory): Row {
    return this.point(new Row(), this.readBlock(directory.blockOf(ordinal), true, directory), ordinal, directory);
  }

  /** Points `row` to a row of the block, and checks its key against the directory. */
  point(row: Row, { number, bytes, view }: Block, ordinal: number, directory = this.directory): Row {
    const base = directory.offsetOf(directory.firstOrdinalOf(number - this.firstBlock));
    const start = directory.offsetOf(ordinal) - base;
    row.bytes = bytes;
    row.view = view;
    row.keyAt = start + KEY_LENGTH_BYTES;
    row.valueAt = row.keyAt + view.getUint16(start);
    row.end = directory.offsetOf(ordinal + 1) - base;
    row.hash = directory.hashOf(ordinal);
    row.partition = row.hash % this.#partitions;
    row.location = this.locationOf(ordinal);
    if (row.valueAt > row.end || hashIdAt(view, row.keyAt, row.valueAt) !== row.hash) throw this.#mismatch(number);
    return row;
  }

  #mismatch(number: number): Error {
    return this.#io.engine.reportDamage(`block ${number} does not match its directory`);
  }
}

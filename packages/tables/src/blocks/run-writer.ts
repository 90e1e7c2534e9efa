import { ByteBuffer, invariant } from '@holdfast/base';
import type { Pacer } from '../pacer.ts';
import { Directory, DirectoryBuilder } from './directory.ts';
import { Row } from './row.ts';
import { Run, type RunSet } from './run-set.ts';
import { KEY_LENGTH_BYTES } from './segment.ts';

/**
 * Writes sorted rows as segments of one run. Only one writer may be active, because writers share a block counter and a
 * segment's blocks must be consecutive.
 */
export class RunWriter {
  writtenBytes = 0;
  readonly #set: RunSet;
  readonly #pacer: Pacer;
  readonly #block = new ByteBuffer();
  readonly #previous = new Row();
  #run: Run | undefined;
  #directory: DirectoryBuilder;
  #blockRows = 0;
  /** The location from which each row of the open segment was copied, or 0 for a new row. */
  #sources: number[] = [];

  constructor(set: RunSet, pacer: Pacer, run?: Run) {
    this.#set = set;
    this.#pacer = pacer;
    this.#run = run;
    this.#directory = new DirectoryBuilder(set.format);
  }

  /**
   * Writes a row with the key of `row`, and the range `from` to `to` of `row.bytes` as its value.
   * @returns whether the caller must await `catchUp` before it adds more
   */
  add(row: Row, from = row.valueAt, to = row.end): boolean {
    const { io } = this.#set;
    const block = this.#block;
    const { bytes, keyAt, valueAt } = row;
    this.#checkOrder(row);
    this.#run ??= this.#runEndingBefore(row) ?? new Run();
    const sizeBytes = KEY_LENGTH_BYTES + valueAt - keyAt + to - from;
    if (block.length + sizeBytes > io.options.blockBytes) this.#endBlock();
    if (block.length === 0) this.#directory.beginBlock(row);
    invariant(valueAt - keyAt <= 0xffff, 'the length of a key fits into 16 bits');
    block.uint16(valueAt - keyAt);
    if (from !== valueAt) block.append(bytes, keyAt, valueAt);
    block.append(bytes, from === valueAt ? keyAt : from, to);
    this.#blockRows += 1;
    this.#directory.add(row, sizeBytes);
    this.#sources.push(row.location);
    this.writtenBytes += sizeBytes;
    return this.#pacer.spend(1, sizeBytes) || io.isFull || this.#isSegmentFull();
  }

  async catchUp(): Promise<void> {
    if (this.#isSegmentFull()) await this.endSegment();
    if (this.#set.io.isFull) await this.#set.io.send();
    if (this.#pacer.spend(0)) await this.#pacer.pause();
  }

  /** Finishes the open segment and makes its rows visible to lookups. Must be called after the last row. */
  async endSegment(): Promise<void> {
    if (this.#run === undefined || this.#directory.rows === 0) return;
    const set = this.#set;
    this.#endBlock();
    const bytes = this.#directory.finish();
    const directory = new Directory(bytes);
    const segment = set.addSegment(this.#run, set.io.nextNumber - directory.blocks, directory);
    set.io.append(bytes, 0);
    for (let ordinal = 0; ordinal < directory.rows; ordinal += 1) {
      set.activate(segment, ordinal, this.#sources[ordinal] as number);
      if (this.#pacer.spend(0.5)) await this.#pacer.pause();
    }
    set.finishSegment(segment);
    this.#directory = new DirectoryBuilder(set.format);
    this.#sources = [];
  }

  #checkOrder(row: Row): void {
    const previous = this.#previous;
    invariant(this.writtenBytes === 0 || previous.compare(row) < 0, 'the keys of a run ascend');
    previous.bytes = row.bytes;
    previous.keyAt = row.keyAt;
    previous.valueAt = row.valueAt;
    previous.partition = row.partition;
  }

  #isSegmentFull(): boolean {
    return this.#directory.isFull || this.#directory.sizeBytes >= this.#set.io.options.segmentBytes;
  }

  #endBlock(): void {
    if (this.#blockRows === 0) return;
    this.#set.io.append(this.#block.contents, this.#block.length / this.#blockRows);
    this.#block.length = 0;
    this.#blockRows = 0;
  }

  /**
   * The last run, if `row` may be appended to it. Sorted input, such as a snapshot, thus extends one run across
   * checkpoints and needs no compaction.
   */
  #runEndingBefore(row: Row): Run | undefined {
    const run = this.#set.runs.at(-1);
    const last = run?.segments.at(-1);
    if (run === undefined || last === undefined || run.isCompacting) return undefined;
    // Small segments stay in separate runs, so that compaction combines them.
    if (run.sizeBytes / run.segments.length < this.#set.io.options.segmentBytes / 32) return undefined;
    return last.rowAt(last.rows - 1).compare(row) < 0 ? run : undefined;
  }
}

import { firstWhere } from '@holdfast/base';
import type { Pacer } from '../pacer.ts';
import type { Block } from './block-io.ts';
import type { Directory } from './directory.ts';
import { type Cursor, noKey, Row } from './row.ts';
import { isSet, type SegmentView } from './segment.ts';

export type RunView = readonly SegmentView[];

/** Iterates over a sorted run on disk, skipping deleted rows. A block is not read if all its rows are skipped. */
export class RunCursor implements Cursor {
  readonly #run: RunView;
  readonly #pacer: Pacer;
  readonly #labelHash: number | undefined;
  readonly #row = new Row();
  #segment = 0;
  /** The current segment's directory of rows, cached because the segment may not keep it in memory. */
  #directory: Directory | undefined;
  #ordinal = 0;
  #partition: number | undefined;
  #from = noKey;
  #skipped: ReadonlySet<number> | undefined;
  #block: Block | undefined;
  /** The ordinal of the first row after `#block`, or 0 if the next row's block must be looked up. */
  #blockEnd = 0;

  /** @param labelHash the hash of a session's user or tag. Rows that certainly lack it are skipped. */
  constructor(run: RunView, pacer: Pacer, labelHash?: number) {
    this.#pacer = pacer;
    this.#run = run;
    this.#labelHash = labelHash;
  }

  /** Restricts the cursor to one partition, starting at a key. @param skipped the locations of rows to leave out */
  seek(partition: number, from: Uint8Array, skipped?: ReadonlySet<number>): this {
    this.#skipped = skipped?.size ? skipped : undefined;
    this.#segment = segmentFor(this.#run, partition, from);
    const segment = this.#run[this.#segment]?.segment;
    this.#directory = segment?.directory;
    this.#ordinal = this.#directory?.firstOrdinalOf(segment?.blockFor(partition, from, this.#directory) ?? 0) ?? 0;
    this.#partition = partition;
    this.#from = from;
    this.#blockEnd = 0;
    return this;
  }

  next(): Row | undefined {
    for (; this.#segment < this.#run.length; this.#segment += 1) {
      const { segment, live } = this.#run[this.#segment] as SegmentView;
      this.#directory ??= segment.directory;
      const directory = this.#directory;
      if (this.#partition !== undefined && segment.partitionOf(0) > this.#partition) return undefined;
      for (let ordinal = this.#ordinal; ; ordinal += 1) {
        if (this.#labelHash !== undefined) ordinal = directory.nextWith(this.#labelHash, ordinal);
        if (ordinal >= directory.rows) break;
        if (!isSet(live, ordinal)) continue;
        const order = this.#partition === undefined ? 0 : segment.partitionOf(ordinal) - this.#partition;
        if (order > 0) return undefined;
        if (order < 0 || this.#skipped?.has(segment.locationOf(ordinal))) continue;
        if (this.#block === undefined || ordinal >= this.#blockEnd) {
          const block = directory.blockOf(ordinal);
          if (this.#block?.number !== segment.firstBlock + block) {
            // Seeking a key is a lookup, and uses the cache. The blocks after it would only displace others.
            this.#block = segment.readBlock(block, this.#from.length > 0, directory);
            this.#pacer.spend(0, this.#block.bytes.length);
          }
          this.#blockEnd = directory.firstOrdinalOf(block + 1);
        }
        const row = segment.point(this.#row, this.#block, ordinal, directory);
        if (row.compareKey(this.#from) < 0) continue;
        this.#from = noKey;
        this.#ordinal = ordinal + 1;
        return row;
      }
      this.#directory = undefined;
      this.#ordinal = 0;
      this.#blockEnd = 0;
    }
    return undefined;
  }
}

/**
 * Looks up a key by binary search in each run. Unlike the table's hash index, this also works on snapshots of an
 * earlier state.
 */
export function findInRuns(
  runs: readonly RunView[],
  partition: number,
  hash: number,
  key: Uint8Array,
): Row | undefined {
  for (const run of runs) {
    const view = run[segmentFor(run, partition, key)];
    if (view === undefined) continue;
    const { segment, live } = view;
    const { directory } = segment;
    const block = segment.blockFor(partition, key, directory);
    const end = directory.firstOrdinalOf(block + 1);
    for (let ordinal = directory.firstOrdinalOf(block); ordinal < end; ordinal += 1) {
      if (directory.hashOf(ordinal) !== hash || !isSet(live, ordinal)) continue;
      const row = segment.rowAt(ordinal, directory);
      if (row.compareKey(key) === 0) return row;
    }
  }
  return undefined;
}

function segmentFor(run: RunView, partition: number, key: Uint8Array): number {
  if (partition === 0 && key.length === 0) return 0;
  return firstWhere(1, run.length, (i) => (run[i] as SegmentView).segment.beginsAfter(0, partition, key)) - 1;
}

/** Loads the segments of a checkpoint with only those rows that can be read and are known to be live. */

import { copyOf } from '@holdfast/base';
import type { Fields } from '@holdfast/protocol';
import type { Engine } from '@holdfast/storage';
import { bitmapKey, Directory, isSet, Row, Run, type RunSet, type Segment } from '@holdfast/tables';
import { HIDDEN_ID_BYTE, textOf } from '../bytes.ts';
import { rebuildDirectory, type ValueEnd } from './directory-rebuild.ts';
import { unlessDamaged } from './unless-damaged.ts';

/** Records are stored in the order of their shard, then of their ID. */
interface RowPosition {
  readonly shard: number;
  readonly id: string;
}

/** Consecutive records of one segment that are lost. Other segments may hold intact records in the same key range. */
export interface UnreadableRange {
  readonly records: number;
  /** The nearest readable IDs on both sides, or null at the end of a segment. */
  readonly after: RowPosition | null;
  readonly before: RowPosition | null;
}

/** The damage found in one table's stored rows. */
export class SetDamage {
  rows = 0;
  /** Whether any damage was found. The table is then unusable without repair, even if no row is lost. */
  isFound = false;
  /** The key hashes of the lost rows, where known. */
  readonly hashes = new Set<number>();
  hasUnknownHashes = false;
  /** The sizes of the live rows in unreadable blocks, by key hash. Null if several of them share the hash. */
  readonly rowBytes = new Map<number, number | null>();
  readonly ranges: UnreadableRange[] = [];
  /** The IDs of readable rows whose bitmap of live rows is lost or outdated. They may have been deleted, so are dropped. */
  readonly doubtfulIds: string[] = [];
}

interface SegmentSource {
  readonly set: RunSet;
  readonly damage: SetDamage;
  /** Whether the table's rows are sessions. If so, their keys are text. */
  readonly holdsSessions: boolean;
  /** Undefined if a lost directory cannot be rebuilt. */
  readonly valueEnd: ValueEnd | undefined;
}

/** @param fields the segment's entry in the checkpoint's manifest: its directory's block and its live row count */
export function loadReadableSegment(source: SegmentSource, fields: Fields): void {
  const { set, damage, valueEnd } = source;
  const { io } = set;
  const [lastBlock, liveRows] = [fields.integer('directory'), fields.integer('live rows')];
  const stored = unlessDamaged(() => directoryIn(io.read(lastBlock).bytes));
  const rebuilt = stored === undefined && valueEnd ? rebuildDirectory(set, lastBlock, valueEnd) : undefined;
  const directory = stored ?? rebuilt?.directory;
  damage.isFound ||= stored === undefined;
  damage.hasUnknownHashes ||= directory === undefined || rebuilt?.isTruncated === true;
  if (directory === undefined) {
    lose(damage, { records: liveRows, after: null, before: null });
    return;
  }
  const segment = set.addSegment(new Run(), rebuilt?.firstBlock ?? lastBlock - directory.blocks, directory);
  const live = liveBitmapOf(io.engine, segment, liveRows, rebuilt?.isTruncated === true);
  // Without a matching bitmap of live rows, nothing confirms that a rebuilt directory is complete. It may lack the
  // segment's first blocks, whose keys would then be lost and unknown.
  damage.hasUnknownHashes ||= rebuilt !== undefined && live === undefined;
  const scan = new SegmentScan(source, segment, live);
  for (let block = 0; block < directory.blocks; block += 1) scan.add(block);
  scan.end(liveRows);
  set.finishSegment(segment);
}

function directoryIn(bytes: Uint8Array): Directory | undefined {
  try {
    return new Directory(copyOf(bytes));
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}

/** Undefined if the bitmap is lost or outdated. @param isTruncated the directory lacks the last rows */
function liveBitmapOf(
  engine: Engine,
  segment: Segment,
  liveRows: number,
  isTruncated: boolean,
): Uint8Array | undefined {
  const { rows } = segment.directory;
  const bitmap = unlessDamaged(() => engine.get(bitmapKey(segment.firstBlock)));
  // The number of live rows in a segment only decreases, so an outdated bitmap would have too many bits set.
  if (bitmap !== undefined && bitCount(bitmap) === liveRows) return bitmap;
  const isAllLive = isTruncated ? bitmap === undefined && rows <= liveRows : rows === liveRows;
  return isAllLive ? new Uint8Array(Math.ceil(rows / 8)).fill(0xff) : undefined;
}

class SegmentScan {
  readonly #source: SegmentSource;
  readonly #segment: Segment;
  readonly #live: Uint8Array | undefined;
  #after: RowPosition | null = null;
  /** The number of rows lost since the last readable position, `#after`. */
  #lostRows = 0;
  #seenRows = 0;

  constructor(source: SegmentSource, segment: Segment, live: Uint8Array | undefined) {
    this.#source = source;
    this.#segment = segment;
    this.#live = live;
  }

  add(block: number): void {
    const { set, damage, holdsSessions } = this.#source;
    const segment = this.#segment;
    const { directory } = segment;
    const first = directory.firstOrdinalOf(block);
    const ordinals = Array.from({ length: directory.firstOrdinalOf(block + 1) - first }, (_, i) => first + i);
    const rows = unlessDamaged(() => {
      const read = segment.readBlock(block, false);
      return ordinals.map((ordinal) => segment.point(new Row(), read, ordinal));
    });
    const named = holdsSessions ? rows?.filter((row) => row.bytes[row.keyAt] !== HIDDEN_ID_BYTE) : undefined;
    damage.isFound ||= rows === undefined;
    const live = this.#live;
    if (live === undefined) {
      for (const ordinal of ordinals) damage.hashes.add(directory.hashOf(ordinal));
      for (const { key } of named ?? []) damage.doubtfulIds.push(textOf(key));
      return;
    }
    const wanted = ordinals.filter((ordinal) => isSet(live, ordinal));
    this.#seenRows += wanted.length;
    if (rows === undefined) {
      for (const ordinal of wanted) {
        const hash = directory.hashOf(ordinal);
        damage.hashes.add(hash);
        damage.rowBytes.set(hash, damage.rowBytes.has(hash) ? null : directory.sizeOf(ordinal));
      }
      this.#lostRows += wanted.length;
      return;
    }
    for (const ordinal of wanted) set.activate(segment, ordinal, 0);
    const [firstRow, lastRow] = [named?.[0], named?.at(-1)];
    if (firstRow === undefined || lastRow === undefined) return;
    lose(damage, { records: this.#lostRows, after: this.#after, before: positionOf(firstRow) });
    this.#lostRows = 0;
    this.#after = positionOf(lastRow);
  }

  end(liveRows: number): void {
    const records = this.#lostRows + liveRows - this.#seenRows;
    lose(this.#source.damage, { records, after: this.#after, before: null });
  }
}

function lose(damage: SetDamage, range: UnreadableRange): void {
  if (range.records === 0) return;
  damage.isFound = true;
  damage.rows += range.records;
  damage.ranges.push(range);
}

function positionOf({ partition, key }: Row): RowPosition {
  return { shard: partition, id: textOf(key) };
}

function bitCount(bitmap: Uint8Array): number {
  let count = 0;
  for (let bit = 0; bit < 8 * bitmap.length; bit += 1) if (isSet(bitmap, bit)) count += 1;
  return count;
}

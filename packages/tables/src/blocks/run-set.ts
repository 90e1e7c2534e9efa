import { invariant } from '@holdfast/base';
import { AddressTable } from '../memory/address-table.ts';
import { END_OF_GROUP } from '../memory/expiry-bounds.ts';
import type { Pacer } from '../pacer.ts';
import type { Block, BlockIo } from './block-io.ts';
import { type Directory, ORDINAL_BITS, ORDINAL_MASK } from './directory.ts';
import { noKey, Row, type RowFormat } from './row.ts';
import { findInRuns, type RunView } from './run-cursor.ts';
import { Segment } from './segment.ts';

const SLOTS_MAX = 2 ** (32 - ORDINAL_BITS);
/** Each hash collision costs a read. After this many, a lookup searches the runs by key instead. */
const COLLISIONS_MAX = 2;

/** Segments with ascending, disjoint key ranges. */
export class Run {
  segments: Segment[] = [];
  /** Whether the run is an input or the output of a compaction. */
  isCompacting = false;

  /** A view that reflects later deletions. `RunSet.pin` returns frozen views. */
  get view(): RunView {
    return this.segments.map((segment) => ({ segment, live: segment.live }));
  }

  get liveBytes(): number {
    return this.segments.reduce((sum, segment) => sum + segment.liveBytes, 0);
  }

  get sizeBytes(): number {
    return this.segments.reduce((sum, segment) => sum + segment.sizeBytes, 0);
  }
}

/**
 * Sorted runs and a hash index of their live rows. Each key is live in at most one run. Runs therefore have no order of
 * precedence, deletions need no markers, and any runs can be merged.
 */
export class RunSet {
  readonly io: BlockIo;
  readonly format: RowFormat;
  runs: Run[] = [];
  /** Increases with every change to the hash index. */
  indexVersion = 0;
  /** Lookups keep the blocks that they read in memory, up to this total. `releaseBlocks` drops them and resets this to 0. */
  retainedBytesMax = 0;
  readonly #retained = new Map<number, Block>();
  #retainedBytes = 0;
  /** Indexed by slot, the high bits of a row's location. Slot 0 is unused, so that location 0 can mean "no row". */
  readonly #segments: (Segment | undefined)[] = [undefined];
  readonly #freeSlots: number[] = [];
  readonly #index = new AddressTable((location) => this.#endsSearch(location));
  #wantedKey = noKey;
  #wantedFrom = 0;
  #wantedTo = 0;
  #collisions = 0;
  #found: Row | undefined;

  constructor(io: BlockIo, format: RowFormat) {
    this.io = io;
    this.format = format;
  }

  get segments(): Segment[] {
    return this.#segments.filter((segment) => segment !== undefined);
  }

  /** The number of runs of similar size that starts a merge. */
  get mergeWidth(): number {
    return this.io.options.mergeWidth;
  }

  /** Returns the live row with this key. It reads from disk only if the index contains `hash`. */
  find(hash: number, key: Uint8Array, from: number, to: number): Row | undefined {
    if (this.#index.size === 0) return undefined;
    this.#wantedKey = key;
    this.#wantedFrom = from;
    this.#wantedTo = to;
    this.#collisions = 0;
    if (this.#index.find(hash) === 0) return undefined;
    if (this.#collisions < COLLISIONS_MAX) return this.#found;
    const runs = this.runs.map((run) => run.view);
    return findInRuns(runs, hash % this.format.partitions, hash, key.subarray(from, to));
  }

  releaseBlocks(): void {
    this.#retained.clear();
    this.#retainedBytes = 0;
    this.retainedBytesMax = 0;
  }

  /** Loads the index slots of these hashes into the CPU cache. */
  prefetch(hashes: Uint32Array): void {
    this.#index.prefetch(hashes);
  }

  /** False only if no live row has this hash. It reads no block. */
  has(hash: number): boolean {
    return this.#index.has(hash);
  }

  /** The location of the live row with this hash, or 0 unless there is exactly one. */
  onlyLocation(hash: number): number {
    return this.#index.only(hash);
  }

  /** Removes the row with the same key, if any. @param isPresent the row is known to exist, which usually saves a read */
  removeKey({ hash, bytes, keyAt, valueAt }: Row, isPresent: boolean, pacer: Pacer): void {
    let location = isPresent ? this.onlyLocation(hash) : 0;
    if (location === 0) {
      const row = this.find(hash, bytes, keyAt, valueAt);
      invariant(row !== undefined || !isPresent, 'a stored row is in the index');
      if (row === undefined) return;
      pacer.spend(0, row.bytes.length);
      location = row.location;
    }
    this.#remove(hash, location);
  }

  async removeExpired(timeMs: number, pacer: Pacer): Promise<void> {
    for (const segment of this.segments) {
      for (const ordinal of segment.due(() => timeMs)) {
        if (ordinal !== END_OF_GROUP) this.#remove(segment.directory.hashOf(ordinal), segment.locationOf(ordinal));
        if (pacer.spend(1)) await pacer.pause();
      }
    }
  }

  addSegment(run: Run, firstBlock: number, directory: Directory): Segment {
    const slot = this.#freeSlots.pop() ?? this.#segments.length;
    invariant(slot < SLOTS_MAX, 'a location fits into 32 bits');
    const segment = new Segment(this.io, this.format.partitions, slot, firstBlock, directory);
    this.#segments[slot] = segment;
    if (!this.runs.includes(run)) this.runs.push(run);
    run.segments.push(segment);
    return segment;
  }

  /**
   * Makes a row live.
   * @param source for a row copied by compaction, the location of the original, which is marked dead. Otherwise 0.
   */
  activate(segment: Segment, ordinal: number, source: number): void {
    const hash = segment.directory.hashOf(ordinal);
    segment.setLive(ordinal, true);
    this.indexVersion += 1;
    if (source === 0) {
      this.#index.add(hash, segment.locationOf(ordinal));
      return;
    }
    this.#index.replace(hash, source, segment.locationOf(ordinal));
    this.segmentOf(source).setLive(source & ORDINAL_MASK, false);
  }

  /** A hook for subclasses. Call it after a segment's last `activate`, once the segment's directory is stored. */
  finishSegment(_segment: Segment): void {}

  /** Removes and returns the segments that have no live rows. */
  prune(): Segment[] {
    const liveRows = this.segments.reduce((sum, segment) => sum + segment.liveRows, 0);
    invariant(liveRows === this.#index.size, 'the index has one entry for each live row');
    return this.removeEmptySegments();
  }

  protected removeEmptySegments(): Segment[] {
    const empty = this.segments.filter((segment) => segment.liveRows === 0);
    for (const { slot } of empty) {
      this.#segments[slot] = undefined;
      this.#freeSlots.push(slot);
    }
    for (const run of this.runs) run.segments = run.segments.filter((segment) => segment.liveRows > 0);
    this.runs = this.runs.filter((run) => run.segments.length > 0);
    return empty;
  }

  /** The rows that are live now stay readable until `unpin`. */
  pin(): RunView[] {
    return this.runs.map((run) => run.segments.map((segment) => segment.pin()));
  }

  #remove(hash: number, location: number): void {
    this.indexVersion += 1;
    this.#index.remove(hash, location);
    this.segmentOf(location).setLive(location & ORDINAL_MASK, false);
  }

  #endsSearch(location: number): boolean {
    const segment = this.segmentOf(location);
    const ordinal = location & ORDINAL_MASK;
    this.#found = segment.point(new Row(), this.#read(segment, segment.directory.blockOf(ordinal)), ordinal);
    if (this.#found.compareKey(this.#wantedKey, this.#wantedFrom, this.#wantedTo) === 0) return true;
    this.#collisions += 1;
    return this.#collisions === COLLISIONS_MAX;
  }

  #read(segment: Segment, offset: number): Block {
    const retained = this.#retained.get(segment.firstBlock + offset);
    if (retained !== undefined) return retained;
    const block = segment.readBlock(offset, true);
    if (this.#retainedBytes + block.bytes.length <= this.retainedBytesMax) {
      this.#retained.set(block.number, block);
      this.#retainedBytes += block.bytes.length;
    }
    return block;
  }

  protected segmentOf(location: number): Segment {
    const segment = this.#segments[location >>> ORDINAL_BITS];
    invariant(segment !== undefined, 'the index refers to existing segments');
    return segment;
  }
}

export function unpin(runs: readonly RunView[]): void {
  for (const run of runs) for (const { segment } of run) segment.pins -= 1;
}

/**
 * A checkpoint is committed by writing the root record: `[format, state machine version, state, layout]`. The layout is
 * `[next block, obsolete ranges, run sets]`, nested as a byte string so that older releases can still decode the root
 * and refuse its format number. A run set is a list of sorted runs, and a run is a list of segments (ranges of blocks),
 * each recorded as `[block number of its directory, count of live rows]`.
 */
import { decodeArray, encodeArray, Fields, RequestError } from '@holdfast/protocol';
import type { Engine } from '@holdfast/storage';
import type { Pacer } from '../pacer.ts';
import type { BlockIo } from './block-io.ts';
import { bitmapKey, blockKey, rootKey } from './keys.ts';
import { Run, type RunSet } from './run-set.ts';
import { isSet, type Segment } from './segment.ts';

/** Format 1 was the machine state alone, with one engine row for each session. */
const ROOT_FORMAT = 2;
const packLimits = { depthMax: 5, itemsMax: 10_000_000 };

export interface EncodedState {
  readonly version: number;
  readonly bytes: Uint8Array;
}

export interface Root {
  readonly state: EncodedState;
  readonly layout: Fields;
}

type BlockRange = Pick<Segment, 'firstBlock' | 'lastBlock' | 'pins'>;

/** @throws {RequestError} UPGRADE_REQUIRED, VALIDATION */
export function readRoot(engine: Engine): Root | undefined {
  const value = engine.get(rootKey);
  if (value === undefined) return undefined;
  const fields = new Fields(decodeArray(value, 'the root record', packLimits), 'the root record');
  const format = fields.integer('format');
  if (format !== ROOT_FORMAT) {
    throw new RequestError({ code: 'UPGRADE_REQUIRED', problem: `the state has unknown format ${format}` });
  }
  const state = { version: fields.integer('machine version'), bytes: fields.bytes('state') };
  return { state, layout: new Fields(decodeArray(fields.bytes('layout'), 'the layout', packLimits), 'the layout') };
}

/** Records which segments make up the state, and deletes the blocks of all others. */
export class Manifest {
  readonly #io: BlockIo;
  #sets: readonly RunSet[] = [];
  /** Blocks to be deleted. The root lists them until they are gone, so that a crash leaks nothing. */
  #obsolete: BlockRange[] = [];

  constructor(io: BlockIo) {
    this.#io = io;
  }

  /** Whether any obsolete blocks can be deleted now. */
  get hasGarbage(): boolean {
    return this.#obsolete.some(({ pins }) => pins === 0);
  }

  /** Whether obsolete blocks still take space, for example because a snapshot is reading them. */
  get hasObsolete(): boolean {
    return this.#obsolete.length > 0;
  }

  /**
   * Loads each segment's directory (its row index) and bitmap of live rows into `sets`, which must be empty. Deletes
   * any unused blocks that a crash left behind.
   */
  async load({ state, layout }: Root, sets: readonly RunSet[], pacer: Pacer): Promise<void> {
    const io = this.#io;
    this.#sets = sets;
    io.nextNumber = layout.integer('next block');
    for (const ranges = layout.list('obsolete ranges'); ranges.left > 0;) {
      const range = { firstBlock: ranges.integer('first block'), lastBlock: ranges.integer('last block'), pins: 0 };
      if (io.has(range.lastBlock)) this.#obsolete.push(range);
    }
    const stored = layout.list('run sets');
    for (const set of sets) {
      for (const runs = stored.list('runs'); runs.left > 0;) {
        const run = new Run();
        for (const segments = runs.list('run'); segments.left > 0;) {
          const { liveRows } = this.#loadSegment(set, run, segments.list('segment'));
          if (pacer.spend(liveRows)) await pacer.pause();
        }
      }
    }
    stored.end();
    const firstBlock = io.nextNumber;
    io.nextNumber += io.countOrphans();
    if (io.nextNumber > firstBlock) this.#obsolete.push({ firstBlock, lastBlock: io.nextNumber - 1, pins: 0 });
    if (this.hasGarbage) await this.commit(state, sets);
  }

  /** Writes the root and the changed bitmaps atomically, after all blocks that they refer to. */
  async commit(state: EncodedState, sets: readonly RunSet[]): Promise<void> {
    const io = this.#io;
    const dropped = this.#sets.filter((set) => !sets.includes(set)).flatMap((set) => set.segments);
    this.#obsolete = [...this.#obsolete, ...dropped, ...sets.flatMap((set) => set.prune())];
    this.#sets = sets;
    for (const segment of sets.flatMap((set) => set.segments)) {
      if (segment.liveRows === segment.committedRows) continue;
      io.add({ type: 'put', key: bitmapKey(segment.firstBlock), value: segment.live, recordBytes: 0 });
      segment.committedRows = segment.liveRows;
    }
    const obsolete = this.#obsolete.flatMap(({ firstBlock, lastBlock }) => [firstBlock, lastBlock]);
    const layout = sets.map(({ runs }) => runs.map((run) => run.segments.map((one) => [one.lastBlock, one.liveRows])));
    const value = encodeArray([
      ROOT_FORMAT,
      state.version,
      state.bytes,
      encodeArray([io.nextNumber, obsolete, layout]),
    ]);
    io.add({ type: 'put', key: rootKey, value });
    await this.#deleteObsolete();
  }

  async #deleteObsolete(): Promise<void> {
    const io = this.#io;
    const unused = this.#obsolete.filter(({ pins }) => pins === 0);
    this.#obsolete = this.#obsolete.filter(({ pins }) => pins > 0);
    for (const { firstBlock } of unused) io.add({ type: 'del', key: bitmapKey(firstBlock) });
    for (const { firstBlock, lastBlock } of unused.sort((left, right) => left.firstBlock - right.firstBlock)) {
      for (let number = firstBlock; number <= lastBlock; number += 1) {
        if (io.isFull) await io.send();
        io.add({ type: 'del', key: blockKey(number) });
      }
    }
    await io.drain();
  }

  #loadSegment(set: RunSet, run: Run, fields: Fields): Segment {
    const { engine } = this.#io;
    const lastBlock = fields.integer('directory');
    const liveRows = fields.integer('live rows');
    const directory = this.#io.readDirectory(lastBlock);
    const segment = set.addSegment(run, lastBlock - directory.blocks, directory);
    const bitmap = liveRows === directory.rows ? undefined : engine.get(bitmapKey(segment.firstBlock));
    for (let ordinal = 0; ordinal < directory.rows; ordinal += 1) {
      if (bitmap === undefined || isSet(bitmap, ordinal)) set.activate(segment, ordinal, 0);
    }
    // The root record holds the segment's count of live rows. Rows are only ever removed from a segment, so an outdated
    // bitmap would show more rows than that.
    if (segment.liveRows !== liveRows) {
      throw engine.reportDamage(`the bitmap of segment ${segment.firstBlock} is missing or outdated`);
    }
    segment.committedRows = liveRows;
    set.finishSegment(segment);
    return segment;
  }
}

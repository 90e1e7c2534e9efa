/**
 * Snapshot items that carry tables as raw blocks, so that the receiver need not decode or sort rows. A `run` item
 * begins a sorted run and names its table. Each of its segments follows as `block` items and one `segment` item.
 */
import { copyOf, viewOf } from '@holdfast/base';
import { type BlockIo, Directory, isSet, type Pacer, Row, Run, type RunSet, type SegmentView } from '@holdfast/tables';
import type { CheckpointView, TableStore } from '../engine/table-store.ts';
import type { SnapshotItemWriter } from './snapshot-item-writer.ts';
import { damagedSnapshot, itemKinds } from './snapshot-items.ts';

/**
 * A `run` item names its table by an index into this list. The system table is omitted, because it includes the node's
 * local event log.
 */
const blockTables = [
  'sessions',
  'userIndexes',
  'stagedSessions',
  'stagedUserIndexes',
  'tombstones',
  'spilledClients',
  'accesses',
  'misses',
] as const;
export type BlockTable = (typeof blockTables)[number];
const COUNT_BYTES = 4;

/** Writes the tables, and yields at intervals. @param auditOf returns the check for a table's live rows, if any */
export async function* writeBlockItems(
  { tables }: CheckpointView,
  writer: SnapshotItemWriter,
  pacer: Pacer,
  auditOf: (table: BlockTable) => ((row: Row) => void) | undefined,
): AsyncGenerator<void> {
  for (const [number, name] of blockTables.entries()) {
    const { stored, overflow } = tables[name].freeze();
    for (const run of [...stored, ...overflow]) {
      const isOverflow = overflow.includes(run);
      writer.add(itemKinds.run, Uint8Array.of(number, Number(isOverflow)));
      for (const view of run) yield* writeSegment(view, writer, pacer, isOverflow ? undefined : auditOf(name));
    }
  }
}

async function* writeSegment(
  { segment, live }: SegmentView,
  writer: SnapshotItemWriter,
  pacer: Pacer,
  audit: ((row: Row) => void) | undefined,
): AsyncGenerator<void> {
  const { directory } = segment;
  const row = new Row();
  const add = (kind: number, count: number, ...parts: Uint8Array[]): void => {
    const buffer = writer.begin(kind);
    buffer.uint32(count);
    for (const part of parts) buffer.append(part);
    writer.end();
  };
  for (let number = 0; number < directory.blocks; number += 1) {
    const block = segment.readBlock(number, false, directory);
    const [first, end] = [directory.firstOrdinalOf(number), directory.firstOrdinalOf(number + 1)];
    for (let ordinal = first; ordinal < end; ordinal += 1) {
      if (!isSet(live, ordinal)) continue;
      segment.point(row, block, ordinal, directory);
      audit?.(row);
    }
    add(itemKinds.block, end - first, block.bytes);
    if (!pacer.spend(end - first, block.bytes.length)) continue;
    yield;
    await pacer.pause();
  }
  add(itemKinds.segment, live.length, live, segment.readDirectory());
}

/** Stores received blocks under this engine's block numbers. Nothing else may write blocks until a segment is complete. */
export class BlockLoader {
  readonly #store: TableStore;
  readonly #io: BlockIo;
  #current: { readonly set: RunSet; readonly run: Run } | undefined;
  #firstBlock = 0;

  constructor(store: TableStore) {
    this.#store = store;
    this.#io = store.io;
  }

  get isUsed(): boolean {
    return this.#current !== undefined;
  }

  /** @throws {RequestError} CORRUPT */
  run([number = -1, isOverflow]: Uint8Array): void {
    const name = blockTables[number];
    if (name === undefined) throw damagedSnapshot(`it names the unknown table ${number}`);
    const { stored, overflow } = this.#store.tables[name];
    this.#current = { set: isOverflow ? overflow : stored, run: new Run() };
    this.#firstBlock = this.#io.nextNumber;
  }

  /** @throws {RequestError} CORRUPT */
  block(item: Uint8Array): void {
    const [rows, block] = split(item);
    this.#io.append(block, block.length / rows);
  }

  /** @throws {RequestError} CORRUPT */
  segment(item: Uint8Array): void {
    const [liveBytes, rest] = split(item);
    const bytes = copyOf(rest.subarray(liveBytes));
    const directory = directoryOf(bytes);
    if (this.#current === undefined || directory.blocks !== this.#io.nextNumber - this.#firstBlock)
      throw damagedSnapshot('a segment does not follow its blocks');
    const { set, run } = this.#current;
    const segment = set.addSegment(run, this.#firstBlock, directory);
    this.#io.append(bytes, 0);
    for (let ordinal = 0; ordinal < directory.rows; ordinal += 1) {
      if (isSet(rest, ordinal)) set.activate(segment, ordinal, 0);
    }
    set.finishSegment(segment);
    this.#firstBlock = this.#io.nextNumber;
  }
}

function split(item: Uint8Array): [count: number, rest: Uint8Array] {
  if (item.length <= COUNT_BYTES) throw damagedSnapshot('a block is too short');
  return [viewOf(item).getUint32(0), item.subarray(COUNT_BYTES)];
}

function directoryOf(bytes: Uint8Array): Directory {
  try {
    return new Directory(bytes);
  } catch {
    throw damagedSnapshot('the directory of a segment is malformed');
  }
}

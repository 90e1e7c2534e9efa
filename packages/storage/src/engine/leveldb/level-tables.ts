/**
 * Verifies the checksums in LevelDB's table files, which LevelDB ignores when it reads and compacts. Our own checksums
 * cover keys and values, but not a table's index, filter and restart points, where a flipped bit can hide a record.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { viewOf } from '../../bytes/bytes.ts';
import { errnoOf } from '../../errors.ts';
import type { EnginePair } from '../engine.ts';
import { damaged } from '../level-failures.ts';
import { FieldReader, maskedChecksum } from './level-fields.ts';

/** The footer holds the metaindex and index handles, padding, and a magic number that LevelDB checks itself. */
const FOOTER_BYTES = 48;
/** Each block is followed by its compression type (u8) and checksum (u32). */
const TRAILER_BYTES = 5;
/** Every 16th entry of a block is a restart point, which stores its key without prefix compression. */
const RESTART_INTERVAL = 16;
/** Verification pauses after this many bytes, which take less than a millisecond. */
const BYTES_PER_TURN = 524_288;

interface BlockHandle {
  readonly offset: number;
  readonly sizeBytes: number;
}

/**
 * Verifies one table file. A missing file is skipped: either a compaction removed it, or LevelDB reports the loss.
 * @throws {StorageError} `ENGINE_DAMAGED`
 */
export async function checkTable(directory: string, number: number, pause: () => Promise<void>): Promise<void> {
  const name = `${`${number}`.padStart(6, '0')}.ldb`;
  const table = await readFile(join(directory, name)).catch((error) => {
    if (errnoOf(error) === 'ENOENT') return undefined;
    throw error;
  });
  const problem = table && (await problemIn(table, pause));
  if (problem !== undefined) throw damaged({ directory }, `table file ${name}: ${problem}`);
}

async function problemIn(table: Uint8Array, pause: () => Promise<void>): Promise<string | undefined> {
  try {
    const footer = new FieldReader(table, table.length - FOOTER_BYTES);
    const top = [handleAt(footer), handleAt(footer)];
    for (const handle of top) checkBlock(table, handle);
    let checkedBytes = 0;
    for (const handle of top.flatMap((block) => handlesIn(table, block))) {
      checkBlock(table, handle);
      checkedBytes += handle.sizeBytes;
      if (checkedBytes < BYTES_PER_TURN) continue;
      checkedBytes = 0;
      await pause();
    }
    return undefined;
  } catch (error) {
    if (error instanceof RangeError) return error.message;
    throw error;
  }
}

function handleAt(reader: FieldReader): BlockHandle {
  return { offset: reader.number(), sizeBytes: reader.number() };
}

/** @throws {RangeError} if the block is truncated or fails its checksum */
function checkBlock(table: Uint8Array, block: BlockHandle): BlockHandle {
  const { offset, sizeBytes } = block;
  const end = offset + sizeBytes;
  if (end + TRAILER_BYTES > table.length) throw new RangeError(`invalid block at byte ${offset}`);
  // The checksum also covers the compression type.
  if (maskedChecksum(table.subarray(offset, end + 1)) !== viewOf(table).getUint32(end + 1, true)) {
    throw new RangeError(`checksum mismatch in the block at byte ${offset}`);
  }
  return block;
}

/** The block handles listed in an index or metaindex block. */
function handlesIn(table: Uint8Array, block: BlockHandle): BlockHandle[] {
  const reader = new FieldReader(table, block.offset);
  const handles: BlockHandle[] = [];
  for (const end = entriesEndOf(table, block); reader.at < end;) {
    handles.push(handleAt(new FieldReader(entryAt(reader, table).value)));
  }
  return handles;
}

/** Where a block's entries end. They are followed by one u32 offset per restart point, and a u32 count of the offsets. */
function entriesEndOf(table: Uint8Array, { offset, sizeBytes }: BlockHandle): number {
  const end = offset + sizeBytes;
  return end - 4 - 4 * viewOf(table).getUint32(end - 4, true);
}

/** Reads one entry. Its key is the first `shared` bytes of the previous key, followed by `suffix`. */
function entryAt(reader: FieldReader, table: Uint8Array): { shared: number; suffix: Uint8Array; value: Uint8Array } {
  const [shared, suffixBytes, valueBytes] = [reader.number(), reader.number(), reader.number()];
  const valueAt = reader.at + suffixBytes;
  reader.skip(suffixBytes + valueBytes);
  return { shared, suffix: table.subarray(valueAt - suffixBytes, valueAt), value: table.subarray(valueAt, reader.at) };
}

/** Yields the entries of the intact blocks it can locate. Keys still end with LevelDB's type and sequence number. */
export function* intactTableEntries(table: Uint8Array): Generator<EnginePair> {
  for (const block of unlessDamaged(() => indexedBlocks(table)) ?? leadingBlocks(table)) {
    if (unlessDamaged(() => checkBlock(table, block)) === undefined) continue;
    const reader = new FieldReader(table, block.offset);
    let key: Uint8Array = new Uint8Array(0);
    for (const end = entriesEndOf(table, block); reader.at < end;) {
      const { shared, suffix, value } = entryAt(reader, table);
      key = Buffer.concat([key.subarray(0, shared), suffix]);
      yield { key, value };
    }
  }
}

function indexedBlocks(table: Uint8Array): BlockHandle[] {
  const footer = new FieldReader(table, table.length - FOOTER_BYTES);
  const [_metaindex, index] = [handleAt(footer), handleAt(footer)];
  return handlesIn(table, checkBlock(table, index));
}

/**
 * Finds the data blocks without the index, by reading from the start of the table. It stops at the first damaged block.
 * Searching for the next block would be unsafe, because a stored value could look like one.
 */
function leadingBlocks(table: Uint8Array): BlockHandle[] {
  const blocks: BlockHandle[] = [];
  for (let offset = 0; ;) {
    const block = unlessDamaged(() => dataBlockAt(table, offset));
    if (block === undefined) return blocks;
    blocks.push(block);
    offset += block.sizeBytes + TRAILER_BYTES;
  }
}

function dataBlockAt(table: Uint8Array, offset: number): BlockHandle {
  const reader = new FieldReader(table, offset);
  let entries = 0;
  // The entries are followed by the restart offsets, the first of which is 0. No entry begins with four zero bytes, so
  // those bytes mark the end of the entries.
  for (; viewOf(table).getUint32(reader.at) !== 0; entries += 1) entryAt(reader, table);
  return checkBlock(table, { offset, sizeBytes: reader.at - offset + 4 * Math.ceil(entries / RESTART_INTERVAL) + 4 });
}

function unlessDamaged<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}

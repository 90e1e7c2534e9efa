/**
 * Verifies the checksums in LevelDB's table files, which LevelDB ignores when it reads and compacts. Our own checksums
 * cover keys and values, but not a table's index, filter and restart points, where a flipped bit can hide a record.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { viewOf } from '../../bytes/bytes.ts';
import { errnoOf } from '../../errors.ts';
import { damaged } from '../level-failures.ts';
import { FieldReader, maskedChecksum } from './level-fields.ts';

/** Where metaindex and index are, zeros, and a magic number, at which LevelDB does look. */
const FOOTER_BYTES = 48;
/** How a block is compressed (u8), and its checksum (u32): they follow it. */
const TRAILER_BYTES = 5;
/** Less than a millisecond. */
const BYTES_PER_TURN = 524_288;

interface BlockPlace {
  readonly offset: number;
  readonly sizeBytes: number;
}

/** Skips a missing table: either it was compacted, or LevelDB reports it. @throws {StorageError} `ENGINE_DAMAGED` */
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
    const top = [placeAt(footer), placeAt(footer)];
    for (const place of top) checkBlock(table, place);
    let checkedBytes = 0;
    for (const place of top.flatMap((block) => placesIn(table, block))) {
      checkBlock(table, place);
      checkedBytes += place.sizeBytes;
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

function placeAt(reader: FieldReader): BlockPlace {
  return { offset: reader.number(), sizeBytes: reader.number() };
}

/** @throws {RangeError} when it is not what was written */
function checkBlock(table: Uint8Array, { offset, sizeBytes }: BlockPlace): void {
  const end = offset + sizeBytes;
  if (end + TRAILER_BYTES > table.length) throw new RangeError(`invalid block at byte ${offset}`);
  // With how it is compressed.
  if (maskedChecksum(table.subarray(offset, end + 1)) !== viewOf(table).getUint32(end + 1, true)) {
    throw new RangeError(`checksum mismatch in the block at byte ${offset}`);
  }
}

/**
 * Where the blocks are that the values of this one tell of. Behind its entries come the restart points (u32), and how
 * many they are.
 */
function placesIn(table: Uint8Array, { offset, sizeBytes }: BlockPlace): BlockPlace[] {
  const end = offset + sizeBytes;
  const restarts = viewOf(table).getUint32(end - 4, true);
  const entriesEnd = end - 4 - 4 * restarts;
  const reader = new FieldReader(table, offset);
  const places: BlockPlace[] = [];
  while (reader.at < entriesEnd) {
    // How much the key has in common with the one before it; how much follows; the length of the value.
    reader.number();
    const keyBytes = reader.number();
    const valueBytes = reader.number();
    reader.skip(keyBytes);
    places.push(placeAt(new FieldReader(table, reader.at)));
    reader.skip(valueBytes);
  }
  return places;
}

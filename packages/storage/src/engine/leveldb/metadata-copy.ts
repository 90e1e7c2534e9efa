/**
 * A redundant copy of the records needed to read the stored blocks of rows: the root record that locates them, the
 * bitmaps that mark their live rows, and the encryption key table. LevelDB keeps these in a few small files, so damage
 * to one file could otherwise lose all data. Only `holdfast recover --salvage` reads the copy.
 */
import { readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ClassicLevel } from 'classic-level';
import { ByteReader, ByteWriter } from '../../bytes/bytes.ts';
import type { EnginePair } from '../engine.ts';
import { unwrapValue, wrapValue } from '../engine-values.ts';

const FILE = 'METADATA';
/** The first key after all blocks. */
const metadataFrom = Uint8Array.of(0xff, 0xff);
/**
 * Larger metadata is not copied. At one bit per row, about 250 million rows fit. Release 0.1.0 stored other records in
 * the metadata's key range, which can exceed the limit.
 */
const COPY_BYTES_MAX = 32 * 1_048_576;

/** Writes the copy without a sync, and ignores failures. A salvage checks whether the copy is complete and current. */
export async function saveMetadataCopy(leveldb: ClassicLevel<Uint8Array, Uint8Array>): Promise<void> {
  const path = join(leveldb.location, FILE);
  try {
    const pairs = await metadataOf(leveldb);
    if (pairs === undefined) return;
    const writer = new ByteWriter().uint32(pairs.length);
    for (const [key, value] of pairs) writer.block(key).block(value);
    await writeFile(`${path}.new`, wrapValue(metadataFrom, writer.finish()), { mode: 0o600 });
    await rename(`${path}.new`, path);
  } catch {
    // The copy is optional, so ignore errors such as a full disk.
  }
}

async function metadataOf(
  leveldb: ClassicLevel<Uint8Array, Uint8Array>,
): Promise<[Uint8Array, Uint8Array][] | undefined> {
  const pairs: [Uint8Array, Uint8Array][] = [];
  let sizeBytes = 0;
  for await (const [key, value] of leveldb.iterator({ gte: metadataFrom, fillCache: false })) {
    sizeBytes += key.length + value.length;
    if (sizeBytes > COPY_BYTES_MAX) return undefined;
    pairs.push([key, value]);
  }
  return pairs;
}

/** Returns the records saved by `saveMetadataCopy`, or none if the file is missing or damaged. */
export async function readMetadataCopy(directory: string): Promise<EnginePair[]> {
  const file = await readFile(join(directory, FILE)).catch(() => new Uint8Array(0));
  const bytes = unwrapValue(metadataFrom, file);
  if (bytes === undefined) return [];
  const reader = new ByteReader(bytes);
  return Array.from({ length: reader.uint32() }, () => ({ key: reader.block(), value: reader.block() }));
}

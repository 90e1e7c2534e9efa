/** Reads a node's storage engine from its files, for sizes that `stats` only estimates or does not report. */
import { cp, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { TableStore } from '../../../packages/sessions/src/engine/table-store.ts';
import { loadMachine } from '../../../packages/sessions/src/machine-loader.ts';
import { loadLevelDb } from '../../../packages/storage/src/engine/leveldb/load-leveldb.ts';
import { checksum, openEngine } from '../../../packages/storage/src/index.ts';
import { blockKey } from '../../../packages/tables/src/blocks/keys.ts';
import type { Segment } from '../../../packages/tables/src/blocks/segment.ts';
import { temporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import type { NodeProcess } from '../cluster-process.ts';
import { bytesBelow } from './samples.ts';

/** @param directory of an engine that no node uses */
export async function readTables<T>(directory: string, read: (store: TableStore) => T | Promise<T>): Promise<T> {
  const engine = await openEngine({ backend: 'disk', directory });
  return loadMachine(engine, { hashBytes: checksum })
    .then(({ store }) => read(store))
    .finally(() => engine.close());
}

/** The size of the segments' blocks after compression. @param shareOf the part of a segment that counts */
export async function blockBytesOf(
  directory: string,
  segments: readonly Segment[],
  shareOf: (segment: Segment) => number = () => 1,
): Promise<number> {
  const LevelDb = await loadLevelDb();
  const database = new LevelDb<Uint8Array, Uint8Array>(directory, { keyEncoding: 'view', valueEncoding: 'view' });
  let sizeBytes = 0;
  try {
    for (const segment of segments) {
      const blocks = database.values({ gte: blockKey(segment.firstBlock), lte: blockKey(segment.lastBlock) });
      for await (const block of blocks) sizeBytes += block.length * shareOf(segment);
    }
  } finally {
    await database.close();
  }
  return Math.round(sizeBytes);
}

/**
 * What to add to the size of an engine's files, so that its tables count with their live rows before compression, except
 * for tombstones. Dead rows count where they exceed half of a table, because compaction should then have removed them.
 * Whatever else the files hold still counts, such as blocks that were never deleted.
 */
async function liveCorrectionOf(directory: string): Promise<number> {
  const sets = await readTables(directory, ({ tables }) =>
    Object.values(tables).flatMap((table) =>
      [table.stored, table.overflow].map(({ segments }) => ({ segments, isExcused: table === tables.tombstones })),
    ),
  );
  let countedBytes = 0;
  for (const { segments, isExcused } of sets) {
    const liveBytes = segments.reduce((sum, segment) => sum + segment.liveBytes, 0);
    const deadBytes = segments.reduce((sum, segment) => sum + segment.sizeBytes, 0) - liveBytes;
    countedBytes += (isExcused ? 0 : liveBytes) + Math.max(0, deadBytes - liveBytes);
  }
  const all = sets.flatMap(({ segments }) => segments);
  return countedBytes - (await blockBytesOf(directory, all));
}

/**
 * The data directory without the log, tombstones and dead rows. Dead rows accumulate until they are half of their table,
 * which takes hours in the history's table, so they would look like a leak. The node is frozen while its engine is copied.
 */
export async function liveDiskBytesOf(node: NodeProcess): Promise<number> {
  await using copy = await temporaryDirectory();
  node.freeze();
  let sizeBytes: number;
  try {
    const isFrozen = async () => /^State:\tT/m.test(await readFile(`/proc/${node.pid}/status`, 'utf8'));
    await until(`${node.name} is frozen`, isFrozen);
    sizeBytes = await bytesBelow(node.dataDirectory, 'log');
    await cp(join(node.dataDirectory, 'engine'), copy.path, { recursive: true });
  } finally {
    node.thaw();
  }
  return sizeBytes + (await liveCorrectionOf(copy.path));
}

/** What a cluster keeps on purpose, and what the manual says of its size: tombstones, the log and backups. */
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { bytesOf, openBackup } from '../../../packages/backup/src/backup-files.ts';
import { loadMachine } from '../../../packages/sessions/src/machine-loader.ts';
import { loadLevelDb } from '../../../packages/storage/src/engine/leveldb/load-leveldb.ts';
import { checksum, openEngine } from '../../../packages/storage/src/index.ts';
import { blockKey } from '../../../packages/tables/src/blocks/keys.ts';
import { idBytes } from './traffic.ts';

const MEBIBYTE = 1_048_576;

/** From "Disk" in docs/operating/sizing.md and "Schedule" in docs/reference/backups.md, with the default options. */
export const manual = {
  /** "About 40" is taken as at most 48. */
  tombstoneBytes: idBytes + 48,
  /** From "Logouts". */
  tombstoneMemoryBytes: 3,
  logBytes: (5 * 64 + 20 * 16 + 1_024) * MEBIBYTE,
  incrementalBytesMin: 16 * MEBIBYTE,
} as const;

export interface Tombstones {
  readonly count: number;
  /** As stored, after compression. */
  readonly sizeBytes: number;
}

/** `stats` only estimates the tombstones, so this reads the engine of a node that has stopped. */
export async function tombstonesOf(dataDirectory: string): Promise<Tombstones> {
  const directory = join(dataDirectory, 'engine');
  const engine = await openEngine({ backend: 'disk', directory });
  const { store } = await loadMachine(engine, { hashBytes: checksum }).finally(() => engine.close());
  const LevelDb = await loadLevelDb();
  const database = new LevelDb<Uint8Array, Uint8Array>(directory, { keyEncoding: 'view', valueEncoding: 'view' });
  let [count, sizeBytes] = [0, 0];
  try {
    for (const { liveRows, firstBlock, lastBlock } of store.tables.tombstones.stored.segments) {
      count += liveRows;
      const blocks = database.values({ gte: blockKey(firstBlock), lte: blockKey(lastBlock) });
      for await (const block of blocks) sizeBytes += block.length;
    }
  } finally {
    await database.close();
  }
  return { count, sizeBytes };
}

export interface Chain {
  readonly path: string;
  readonly fullBytes: number;
  /** The incremental backups that the chain had when its last one was added. */
  readonly earlierIncrementalBytes: number;
}

/** The chains that have at least their full backup, oldest first. */
export async function chainsBelow(directory: string): Promise<Chain[]> {
  const chains: Chain[] = [];
  for (const name of (await readdir(directory)).sort()) {
    const path = join(directory, name);
    const [full, ...incrementals] = (await openBackup(path, {})).links;
    if (full === undefined) continue;
    chains.push({ path, fullBytes: full.bytes, earlierIncrementalBytes: bytesOf(incrementals.slice(0, -1)) });
  }
  return chains;
}

import { readdir } from 'node:fs/promises';
import type { ClassicLevel } from 'classic-level';
import { withDescriptor } from '../../disk/node-disk.ts';
import { beyondAllKeys } from '../engine-markers.ts';

/** How long a flush is retried while file descriptors are exhausted. The engine then fails as on a full disk. */
const DESCRIPTOR_WAIT_MS = 2_000;

/**
 * Writes LevelDB's memtable to a table file, using `compactRange`, which reports no errors. If the table cannot be
 * written, LevelDB fails the next write. But if LevelDB cannot create its next log file, it silently skips the flush,
 * so this function checks that a new log file has appeared.
 */
export function flushMemtable(leveldb: ClassicLevel<Uint8Array, Uint8Array>): Promise<void> {
  return withDescriptor(async () => {
    const before = await newestLog(leveldb.location);
    await leveldb.compactRange(beyondAllKeys, beyondAllKeys);
    if ((await newestLog(leveldb.location)) > before) return;
    // No new log file appeared, so the flush failed. This dummy write throws any error that LevelDB has recorded.
    await leveldb.del(beyondAllKeys);
    throw Object.assign(new Error('LevelDB cannot create a log file, probably because of too many open files'), {
      code: 'EMFILE',
    });
  }, DESCRIPTOR_WAIT_MS);
}

async function newestLog(directory: string): Promise<number> {
  const logs = (await readdir(directory)).filter((name) => /^\d+\.log$/.test(name));
  return Math.max(0, ...logs.map((name) => Number.parseInt(name, 10)));
}

/** What a cluster keeps on purpose, and what the manual says of its size: tombstones, the log and backups. */
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { bytesOf, openBackup } from '../../../packages/backup/src/backup-files.ts';
import type { TableStore } from '../../../packages/sessions/src/engine/table-store.ts';
import { blockBytesOf, readTables } from './engine-files.ts';
import { jobKey } from './job-queue.ts';
import { RECORD_PREFIX } from './login-records.ts';
import { LOGIN_PREFIX } from './traffic.ts';

const MEBIBYTE = 1_048_576;

/** From "Disk" in docs/reference/resources.md and "Schedule" in docs/reference/backups.md, with the default options. */
export const manual = {
  /** Besides the ID. "About 40" is taken as at most 48. */
  tombstoneBytes: 48,
  /** From "Logouts". */
  tombstoneMemoryBytes: 3,
  logBytes: (5 * 64 + 20 * 16 + 1_024) * MEBIBYTE,
  incrementalBytesMin: 16 * MEBIBYTE,
} as const;

export interface Tombstones {
  /** `others` belong to the locks of jobs, and to the queue's lists and sets, which are deleted whenever they empty. */
  readonly counts: Readonly<Record<'logouts' | 'records' | 'jobs' | 'others', number>>;
  /** As stored, after compression. Expired tombstones that await a compaction count as the rest of the disk does. */
  readonly sizeBytes: number;
  /** What the manual allows for tombstones with these IDs. */
  readonly allowedBytes: number;
}

/**
 * The tombstone of a job's lock expires with the lock, after 30 s. A checkpoint removes a segment's expired tombstones
 * only once they are an eighth of it.
 */
export function otherTombstonesMax({ counts }: Tombstones, jobsPerSecond: number): number {
  if (jobsPerSecond === 0) return 0;
  // Twice the lock's time, because the worker may have been catching up with a backlog.
  return Math.ceil((counts.logouts + counts.records + counts.jobs + counts.others) / 8) + 60 * jobsPerSecond;
}

async function idsIn({ tables, pacer }: TableStore): Promise<string[]> {
  const ids: string[] = [];
  const view = tables.tombstones.openView();
  for await (const batch of view.scan({}, pacer, ({ key }) => Buffer.from(key).toString()))
    for (const id of batch) ids.push(id);
  view.close();
  return ids;
}

/** `stats` only estimates the tombstones, so this reads the engine of a node that has stopped. */
export async function tombstonesOf(dataDirectory: string): Promise<Tombstones> {
  const directory = join(dataDirectory, 'engine');
  const { ids, segments } = await readTables(directory, async (store) => ({
    ids: await idsIn(store),
    segments: store.tables.tombstones.stored.segments,
  }));
  const logouts = ids.filter((id) => id.startsWith(LOGIN_PREFIX)).length;
  const records = ids.filter((id) => id.startsWith(RECORD_PREFIX)).length;
  const jobs = ids.filter((id) => jobKey.test(id)).length;
  const allowedBytes = ids.reduce((sum, id) => sum + id.length + manual.tombstoneBytes, 0);
  return {
    counts: { logouts, records, jobs, others: ids.length - logouts - records - jobs },
    sizeBytes: await blockBytesOf(directory, segments, ({ liveBytes, sizeBytes }) => liveBytes / sizeBytes),
    allowedBytes,
  };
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

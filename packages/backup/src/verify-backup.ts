import { formatBytes } from '@holdfast/base';
import { RequestError } from '@holdfast/protocol';
import { countSessions, readLogRange, sessionBatches } from '@holdfast/sessions';
import { type BackupDirectory, type BackupLink, checksum } from '@holdfast/storage';
import type { BackupLinks } from './backup-files.ts';
import type { ProgressSink } from './ports.ts';

/**
 * Reads the full backup and all incremental backups, and verifies their contents.
 * @throws {RequestError | StorageError} CORRUPT or `BACKUP_DAMAGED`
 */
export function verifyBackup(backup: BackupDirectory, links: BackupLinks, progress: ProgressSink): Promise<void> {
  return verifyLinks(backup, links, undefined, progress);
}

/** @param previous the link that precedes `links`, unless they begin with the full backup */
export async function verifyLinks(
  backup: BackupDirectory,
  links: readonly BackupLink[],
  previous: BackupLink | undefined,
  progress: ProgressSink,
): Promise<void> {
  let bytes = 0;
  let before = previous;
  try {
    for (const link of links) {
      const report = (done: number) => progress.at(done, `${formatBytes(done)}  link ${link.number}`);
      const expected = before === undefined ? link.sessions : link.index - before.index;
      let found = 0;
      for await (const count of countsOf(backup.read(link), before)) {
        found += count;
        report(bytes + Math.floor((link.bytes * found) / Math.max(1, expected)));
      }
      if (found !== expected) throw wrongCount(link, found, expected);
      bytes += link.bytes;
      report(bytes);
      before = link;
    }
  } finally {
    progress.end();
  }
}

/** Counts the sessions of a full backup, or the log entries of an incremental one. */
async function* countsOf(chunks: AsyncIterable<Uint8Array>, before: BackupLink | undefined): AsyncGenerator<number> {
  if (before === undefined) for await (const items of sessionBatches(chunks, checksum)) yield countSessions(items);
  else for await (const _entry of readLogRange(chunks, before.index, checksum)) yield 1;
}

export function wrongCount({ number, kind }: BackupLink, found: number, expected: number): RequestError {
  const what = kind === 'full' ? 'sessions' : 'log entries';
  return new RequestError({
    code: 'CORRUPT',
    problem: `link ${number} of the backup contains ${found} ${what}; expected ${expected}`,
    hint: 'use another copy, or another backup',
  });
}

import { formatBytes } from '@holdfast/base';
import { corrupt, type RequestError } from '@holdfast/protocol';
import { readLogRange } from '@holdfast/sessions';
import { type BackupDirectory, type BackupLink, checksum } from '@holdfast/storage';
import type { BackupLinks } from './backup-files.ts';
import type { ProgressSink } from './ports.ts';

/**
 * Reads the incremental backups of a chain and verifies their checksums.
 * @throws {RequestError | StorageError} CORRUPT or `BACKUP_DAMAGED`
 */
export async function verifyLinks(
  backup: Pick<BackupDirectory, 'read'>,
  links: BackupLinks,
  progress: ProgressSink,
): Promise<void> {
  let bytes = 0;
  let [before] = links;
  try {
    for (const link of links.slice(1)) {
      const report = (done: number) => progress.at(done, `${formatBytes(done)}  link ${link.number}`);
      const expected = link.index - before.index;
      let found = 0;
      for await (const _entry of readLogRange(backup.read(link), before.index, checksum)) {
        found += 1;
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

export function wrongCount({ number, kind }: BackupLink, found: number, expected: number): RequestError {
  const what = kind === 'full' ? 'sessions' : 'log entries';
  return corrupt(
    `link ${number} of the backup contains ${found} ${what}; expected ${expected}`,
    'use another copy, or another backup',
  );
}

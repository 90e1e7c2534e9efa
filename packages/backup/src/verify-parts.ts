import { formatBytes } from '@holdfast/base';
import { corrupt, type RequestError } from '@holdfast/protocol';
import { readLogRange } from '@holdfast/sessions';
import { type BackupDirectory, type BackupPart, checksum } from '@holdfast/storage';
import type { BackupLinks } from './backup-files.ts';
import type { ProgressSink } from './ports.ts';

/**
 * Verifies the checksums of the incremental backups that follow the full backup in `parts`.
 * @throws {RequestError | StorageError} CORRUPT or `BACKUP_DAMAGED` for damage; other codes if they cannot be read
 */
export async function verifyParts(
  backup: Pick<BackupDirectory, 'read'>,
  parts: BackupLinks,
  progress: ProgressSink,
): Promise<void> {
  let bytes = 0;
  let [before] = parts;
  try {
    for (const part of parts.slice(1)) {
      const report = (done: number) => progress.at(done, `${formatBytes(done)}  link ${part.number}`);
      const expected = part.index - before.index;
      let found = 0;
      for await (const _entry of readLogRange(backup.read(part), before.index, checksum)) {
        found += 1;
        report(bytes + Math.floor((part.bytes * found) / Math.max(1, expected)));
      }
      if (found !== expected) throw wrongCount(part, found, expected);
      bytes += part.bytes;
      report(bytes);
      before = part;
    }
  } finally {
    progress.end();
  }
}

export function wrongCount({ number, kind }: BackupPart, found: number, expected: number): RequestError {
  const what = kind === 'full' ? 'sessions' : 'log entries';
  return corrupt(
    `link ${number} of the backup contains ${found} ${what}; expected ${expected}`,
    'use another copy, or another backup',
  );
}

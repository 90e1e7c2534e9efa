import type { BackupDirectory } from '@holdfast/storage';
import { type BackupLinks, bytesOf } from './backup-files.ts';
import { localHost } from './local-host.ts';
import type { ProgressSink } from './ports.ts';
import { stateAt } from './replay-backup.ts';
import { restorePoint } from './restore-point.ts';
import { verifyParts } from './verify-parts.ts';

/**
 * Performs every step of restoring the backup's latest state, except for the upload.
 * @param progress receives the progress in bytes
 * @throws {RequestError | StorageError} CORRUPT or `BACKUP_DAMAGED` for damage; other codes if it cannot be checked
 */
export async function verifyBackup(backup: BackupDirectory, parts: BackupLinks, progress: ProgressSink): Promise<void> {
  const [full, ...incremental] = parts;
  const logBytes = bytesOf(incremental);
  const entries = (incremental.at(-1) ?? full).index - full.index;
  /** Scales one phase's progress, from 0 to `total`, to its share of the overall progress in bytes. */
  const step = (from: number, bytes: number, total: number): ProgressSink => ({
    at: (done, what) => progress.at(from + Math.floor((bytes * done) / Math.max(1, total)), what),
    end: () => {},
  });
  try {
    await verifyParts(backup, parts, step(0, logBytes / 4, logBytes));
    const state = await stateAt(
      { backup, host: localHost },
      restorePoint(parts, {}),
      step(logBytes / 4, (3 * logBytes) / 4, entries),
    );
    try {
      const checking = step(logBytes, full.bytes, state.sessions);
      let sessions = 0;
      for await (const chunk of state.chunks()) {
        sessions += chunk.sessions;
        checking.at(sessions, `${sessions} sessions`);
      }
    } finally {
      await state.close();
    }
  } finally {
    progress.end();
  }
}

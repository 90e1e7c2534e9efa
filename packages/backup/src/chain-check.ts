/** Checks that a backup chain is intact before an incremental backup extends it. */
import { setTimeout } from 'node:timers/promises';
import type { BackupDirectory } from '@holdfast/storage';

/** The interval at which every byte of the current chain is verified again. */
const BYTES_EVERY_MS = 24 * 3_600_000;
/** Limits the read rate, to leave disk bandwidth for other work. */
const BYTES_PER_SECOND = 32 * 1_048_576;

export class ChainCheck {
  /** The chain that was last fully verified or written, and when. */
  #read: { readonly path: string; readonly atMs: number } | undefined;

  /** Records that the whole chain at `path` is known to be intact. */
  passed(path: string, atMs: number): void {
    this.#read = { path, atMs };
  }

  /**
   * Checks file sizes on every call. Verifies all bytes once a day, and when this process first meets the chain.
   * @param onProgress called while bytes are read
   * @throws {StorageError} `BACKUP_DAMAGED`, `IO`
   */
  async check(path: string, backup: BackupDirectory, nowMs: number, onProgress: () => void): Promise<void> {
    await backup.checkSizes();
    const { path: readPath, atMs = 0 } = this.#read ?? {};
    if (readPath === path && Math.abs(nowMs - atMs) < BYTES_EVERY_MS) return;
    for (const part of backup.links) await backup.checkBytes(part, throttled(onProgress));
    this.passed(path, nowMs);
  }
}

function throttled(onProgress: () => void): (sizeBytes: number) => Promise<void> {
  let nextMs = performance.now();
  return async (sizeBytes) => {
    onProgress();
    const nowMs = performance.now();
    nextMs = Math.max(nextMs, nowMs) + (sizeBytes * 1_000) / BYTES_PER_SECOND;
    if (nextMs - nowMs > 1) await setTimeout(nextMs - nowMs);
  };
}

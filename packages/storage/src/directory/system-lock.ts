import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { ClassicLevel } from 'classic-level';
import { makeDirectories } from '../disk/make-directories.ts';
import { isDamage, isHeldElsewhere, messageOf, noSpaceErrnoOf } from '../engine/level-failures.ts';
import { loadLevelDb } from '../engine/leveldb/load-leveldb.ts';
import { StorageError } from '../errors.ts';

/** The file that LevelDB locks. This module never deletes it, because a lock on a deleted file excludes nobody. */
export const LOCK_FILE = 'LOCK';
const ATTEMPTS = 3;

/**
 * Takes an operating system lock, which is released however the process ends. Node.js has no such API, so this opens an
 * empty LevelDB database. LevelDB locks its directory before reading it (with `fcntl`, or an unshared file on Windows),
 * and tracks its locks across all threads of the process.
 *
 * A second call by the holding process is refused, but it also unlocks the file for other processes. The refused call
 * opens and closes the file, and closing any descriptor drops the process's locks on that file (`fcntl(2)`).
 *
 * @returns a database that holds the lock until closed, or undefined if the lock is already held
 * @throws {StorageError} `NO_SPACE`, `DIRECTORY_UNUSABLE`, `NOT_SUPPORTED`
 */
export async function lockBySystem(directory: string): Promise<ClassicLevel | undefined> {
  const LevelDb = await loadLevelDb();
  await makeDirectories(directory).catch((error: unknown) => {
    throw unusable(directory, 'cannot create the lock directory', error);
  });
  for (let attempt = 1; ; attempt += 1) {
    const database = new LevelDb(directory, { cacheSize: 0, writeBufferSize: 65_536 });
    try {
      await database.open();
      return database;
    } catch (error) {
      // abstract-level wraps the real error in a generic "not open" error.
      const cause = error instanceof Error && error.cause !== undefined ? error.cause : error;
      if (isHeldElsewhere(cause)) return undefined;
      if (attempt === ATTEMPTS || !isDamage(cause)) throw unusable(directory, 'cannot acquire the lock', cause);
      await emptyDatabase(directory);
    }
  }
}

/**
 * Resets a damaged lock database by deleting every file but `LOCK`. This is safe even if another process holds the
 * lock, because that process never rereads the deleted files.
 */
async function emptyDatabase(directory: string): Promise<void> {
  for (const name of await readdir(directory)) {
    if (name !== LOCK_FILE) await rm(join(directory, name), { recursive: true, force: true });
  }
}

function unusable(directory: string, what: string, cause: unknown): StorageError {
  const errno = noSpaceErrnoOf(cause);
  if (errno !== undefined) return new StorageError({ code: 'NO_SPACE', file: directory, errno }, { cause });
  const problem = `${what} (${messageOf(cause)})`;
  const hint = 'check that the directory is writable and that its file system supports locks';
  return new StorageError({ code: 'DIRECTORY_UNUSABLE', file: directory, problem, hint }, { cause });
}

/** Temporary directories that are removed on exit or, after a kill, when another is created with the same prefix. */
import { existsSync, rmSync } from 'node:fs';
import { lstat, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { invalid } from '@holdfast/protocol';
import { acquireLock, reasonOf } from '@holdfast/storage';

export interface TemporaryDirectory {
  readonly path: string;
  remove(): Promise<void>;
}

/**
 * A file that marks a directory as temporary, and contains the directory's name. Cleanup requires that name to match,
 * so that it never removes a user's own directory or a renamed copy.
 */
const MARKER_FILE = 'temporary';
const removal = { recursive: true, force: true, maxRetries: 5 } as const;

/**
 * @param prefix name prefix, also used to find abandoned directories
 * @throws {RequestError} VALIDATION if the directory cannot be created
 */
export async function temporaryDirectory(prefix: string): Promise<TemporaryDirectory> {
  const path = await mkdtemp(join(tmpdir(), prefix)).catch((error: unknown) => {
    const hint = 'set TMPDIR to a writable directory';
    throw invalid(`cannot create a temporary directory in ${tmpdir()}: ${reasonOf(error)}`, hint);
  });
  // The exit hook also runs when the user skips the graceful shutdown by pressing Ctrl-C twice.
  const removeNow = () => rmSync(path, removal);
  process.once('exit', removeNow);
  // The lock marks the directory as in use. A failure to lock is safe: cleanups skip directories without a lock file.
  const lock = await acquireLock(path).catch(() => undefined);
  await writeFile(join(path, MARKER_FILE), basename(path)).catch(() => undefined);
  // Best effort, in the background.
  removeAbandoned(prefix).catch(() => {});
  return {
    path,
    remove: async () => {
      await lock?.release();
      await rm(path, removal);
      process.off('exit', removeNow);
    },
  };
}

/**
 * Runs cleanups one at a time. A cleanup tests a lock by acquiring it, which would recreate the directory if another
 * cleanup had just removed it.
 */
let removing: Promise<void> = Promise.resolve();

/** Removes the directories that killed or crashed processes have left. */
export function removeAbandoned(prefix: string): Promise<void> {
  const removed = removing.then(() => removeUnused(prefix));
  removing = removed.catch(() => {});
  return removed;
}

async function removeUnused(prefix: string): Promise<void> {
  for (const name of await readdir(tmpdir())) {
    const path = join(tmpdir(), name);
    if (name.startsWith(prefix) && (await isOwn(path)) && (await isAbandoned(path))) await rm(path, removal);
  }
}

async function isOwn(path: string): Promise<boolean> {
  const found = await lstat(path).catch(() => undefined);
  // Windows has no numeric user IDs, but each user has a separate temporary folder.
  return found?.isDirectory() === true && (process.getuid === undefined || found.uid === process.getuid());
}

/** True if the marker file matches, the directory or its subdirectories have lock files, and no lock is held. */
async function isAbandoned(path: string): Promise<boolean> {
  if ((await readFile(join(path, MARKER_FILE), 'utf8').catch(() => '')) !== basename(path)) return false;
  const below = await readdir(path);
  const locked = [path, ...below.map((name) => join(path, name))].filter((one) => existsSync(join(one, 'lock')));
  for (const one of locked) {
    const lock = await acquireLock(one).catch(() => undefined);
    if (lock === undefined) return false;
    await lock.release();
  }
  return locked.length > 0;
}

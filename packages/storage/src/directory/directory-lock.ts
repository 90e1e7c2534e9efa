import { readFile, realpath, rename, rm, stat, writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { errnoOf, StorageError } from '../errors.ts';
import { decodeHolder, type LockHolder } from './lock-holder.ts';
import { LOCK_FILE, lockBySystem } from './system-lock.ts';

const LOCK_DIRECTORY = 'lock';
/** The lock that excludes other threads of this process. It must be acquired before `BETWEEN_PROCESSES`. */
const IN_PROCESS = 'in-process';
/**
 * The lock that excludes other processes. The holding process would lose it by trying to take it again (see
 * `lockBySystem`). `IN_PROCESS` prevents such attempts.
 */
const BETWEEN_PROCESSES = 'between-processes';
const HOLDER_FILE = 'holder';
const NOTE = 'do not remove this directory: the lock is released automatically';

/** An exclusive lock on a directory. */
export interface DirectoryLock {
  /**
   * Checks that the lock is still effective. Removing its files would let another process acquire it.
   * @throws {StorageError} `DIRECTORY_UNUSABLE` if the files were removed or replaced
   */
  check(): Promise<void>;
  release(): Promise<void>;
  /**
   * Releases the lock and deletes its files, for directories that users copy and compare, such as backups. Two
   * processes that try to lock during the deletion may both succeed, so use `release` wherever two holders could lose
   * data.
   */
  remove(): Promise<void>;
}

interface HeldLock {
  close(): Promise<void>;
}

/** Keeps held locks reachable, because garbage collection would release them. */
const held = new Set<HeldLock>();

/**
 * Locks a directory against other processes, even in other containers, and against other callers in this process. The
 * system releases the lock when the process ends, so it is never stale. Nothing else in the directory is accessed.
 * @throws {StorageError} `DIRECTORY_LOCKED`, `DIRECTORY_UNUSABLE`, `NO_SPACE`, `NOT_SUPPORTED`
 */
export async function acquireLock(directory: string): Promise<DirectoryLock> {
  // `lockBySystem` uses LevelDB, which tracks this process's locks by path, so the path must be canonical.
  const path = join(await realpath(directory), LOCK_DIRECTORY);
  const inner = await lockBySystem(join(path, IN_PROCESS));
  if (inner === undefined) throw await lockedError(directory, path);
  held.add(inner);
  try {
    const outer = await lockBySystem(join(path, BETWEEN_PROCESSES));
    if (outer === undefined) throw await lockedError(directory, path);
    held.add(outer);
    await noteHolder(path);
    return new HeldDirectory(path, inner, outer, await lockedFiles(path));
  } catch (error) {
    await releaseLock(inner);
    throw error;
  }
}

class HeldDirectory implements DirectoryLock {
  readonly #path: string;
  readonly #inner: HeldLock;
  readonly #outer: HeldLock;
  readonly #files: string;

  constructor(path: string, inner: HeldLock, outer: HeldLock, files: string) {
    this.#path = path;
    this.#inner = inner;
    this.#outer = outer;
    this.#files = files;
  }

  async check(): Promise<void> {
    const found = await lockedFiles(this.#path).catch((error: unknown) => {
      if (/^(ENOENT|ENOTDIR)$/.test(errnoOf(error))) return undefined;
      // After any other error, assume that the files still exist.
      return this.#files;
    });
    if (found === this.#files) return;
    const problem = `the lock was ${found === undefined ? 'removed' : 'replaced'} while the directory was in use`;
    const hint =
      'another process may now be using the directory: stop it, then start only one. Never remove the lock; it is released automatically';
    throw new StorageError({ code: 'DIRECTORY_UNUSABLE', file: this.#path, problem, hint });
  }

  async remove(): Promise<void> {
    const aside = `${this.#path}-${process.pid}`;
    // If the lock is still ours, rename its directory before deleting it, so that no process sees it partly removed.
    const isMine = await this.check().then(
      () => true,
      () => false,
    );
    const isAside =
      isMine &&
      (await rename(this.#path, aside).then(
        () => true,
        () => false,
      ));
    await this.release();
    // Windows cannot rename a directory with open files. Deleting in place is safe there, because Windows refuses to
    // delete a file that another process has locked.
    const left = isMine && process.platform === 'win32' ? this.#path : undefined;
    const unused = isAside ? aside : left;
    if (unused !== undefined) await rm(unused, { recursive: true, force: true }).catch(() => {});
  }

  async release(): Promise<void> {
    // Remove the file that names the lock's holder, unless the lock was replaced and may belong to another process.
    await this.check().then(
      () => rm(join(this.#path, HOLDER_FILE), { force: true }).catch(() => {}),
      () => {},
    );
    try {
      await releaseLock(this.#outer);
    } finally {
      await releaseLock(this.#inner);
    }
  }
}

/** Identifies the lock files by device and inode, to detect their replacement. */
async function lockedFiles(path: string): Promise<string> {
  const files = [IN_PROCESS, BETWEEN_PROCESSES].map((lock) => stat(join(path, lock, LOCK_FILE), { bigint: true }));
  return (await Promise.all(files)).map(({ dev, ino }) => `${dev}:${ino}`).join(' ');
}

async function releaseLock(lock: HeldLock): Promise<void> {
  held.delete(lock);
  await lock.close();
}

/** Records the holder, only for error messages. On failure the file is removed, so that it never names an earlier holder. */
async function noteHolder(path: string): Promise<void> {
  const holder: LockHolder = { host: hostname(), pid: process.pid, since: new Date().toISOString() };
  const file = join(path, HOLDER_FILE);
  try {
    await rm(file, { force: true });
    await writeFile(file, `${JSON.stringify({ ...holder, note: NOTE })}\n`, { mode: 0o600 });
  } catch {
    await rm(file, { force: true }).catch(() => {});
  }
}

async function lockedError(directory: string, path: string): Promise<StorageError> {
  const text = await readFile(join(path, HOLDER_FILE), 'utf8').catch(() => '');
  return new StorageError({ code: 'DIRECTORY_LOCKED', directory, holder: decodeHolder(text) });
}

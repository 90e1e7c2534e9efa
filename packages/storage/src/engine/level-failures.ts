import { errnoOf, isNoSpace, StorageError } from '../errors.ts';

/** The database's location, for error messages. */
export interface Located {
  readonly directory: string;
}

/** Converts a database error to a `StorageError`, distinguishing damaged data from a failed operation. */
export function translate(options: Located, error: unknown): StorageError {
  if (error instanceof StorageError) return error;
  return isDamage(error) ? damaged(options, messageOf(error), error) : failed(options, messageOf(error), error);
}

/**
 * Like `translate`, for writes. A plain I/O error is only a failed write. A corrupt or missing file still counts as
 * damage: a write can report one that a background compaction has found.
 */
export function translateWrite(options: Located, error: unknown): StorageError {
  if (error instanceof StorageError) return error;
  const problem = messageOf(error);
  return isCorrupt(error) || isGone(problem) ? damaged(options, problem, error) : failed(options, problem, error);
}

export function damaged({ directory }: Located, problem: string, cause?: unknown): StorageError {
  return new StorageError({ code: 'ENGINE_DAMAGED', directory, problem }, { cause });
}

export function failed({ directory }: Located, problem: string, cause?: unknown): StorageError {
  const errno = noSpaceErrnoOf(cause, problem);
  if (errno !== undefined) return new StorageError({ code: 'ENGINE_FULL', directory, problem, errno }, { cause });
  return new StorageError({ code: 'ENGINE_FAILED', directory, problem }, { cause });
}

/** The lock errors that mean that the lock is already held (`fcntl(2)`, `LockFile`). */
const isHeld = /: (already held by process|[^:]*temporarily unavailable|permission denied|[^:]*another process[^:]*)$/i;

/** Whether opening failed because the database's lock is already held, rather than because locking does not work. */
export function isHeldElsewhere(error: unknown): boolean {
  return isLockError(error) && isHeld.test(messageOf(error));
}

/** Whether locking the database failed. False if its lock file could not even be opened. */
function isLockError(error: unknown): boolean {
  return errnoOf(error) === 'LEVEL_LOCKED';
}

/** LevelDB reports only the text of a system error, so these patterns recover the errno. */
const noSpacePatterns = [
  [/no space left on device/i, 'ENOSPC'],
  [/quota exceeded/i, 'EDQUOT'],
  [/file too large/i, 'EFBIG'],
  [/too many open files/i, 'EMFILE'],
] as const;

/** The errno if a limit was reached: disk space, quota, file size or file descriptors. Otherwise undefined. */
export function noSpaceErrnoOf(cause: unknown, problem = messageOf(cause)): string | undefined {
  return isNoSpace(cause) ? errnoOf(cause) : noSpacePatterns.find(([words]) => words.test(problem))?.[1];
}

/** Whether LevelDB found a file corrupt, missing, empty or on a bad sector. */
export function isDamage(error: unknown): boolean {
  // A lock error may match the patterns below, but it occurs before any data is read, so it is not damage.
  if (isLockError(error)) return false;
  const problem = messageOf(error);
  return isCorrupt(error) || isGone(problem) || /invalid argument|(input\/output|i\/o) error/i.test(problem);
}

function isCorrupt(error: unknown): boolean {
  return errnoOf(error) === 'LEVEL_CORRUPTION';
}

function isGone(problem: string): boolean {
  return /no such file|does not exist/i.test(problem);
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** Functions of glibc that Node.js does not expose. On other systems, a node works without them. */
import { fsyncSync, readFileSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';
import { loadKoffi } from './koffi.ts';

const M_TRIM_THRESHOLD = -1;
const M_MMAP_THRESHOLD = -3;
const F_DUPFD_CLOEXEC = 1_030;
const STDOUT_FILENO = 1;
const STDERR_FILENO = 2;

type CFunction = (...args: number[]) => number;
type Libc = Readonly<Record<'mallopt' | 'mallocTrim' | 'fcntl' | 'exit', CFunction>>;

interface Koffi {
  load(name: string): { func(prototype: string): CFunction };
}

/** Undefined until the first use; null if glibc is not available. */
let loaded: Libc | null | undefined;

/** Koffi, the FFI addon, can load under musl but then crash, so check for glibc. @param maps the text of /proc/self/maps */
export function usesGlibc(maps: string): boolean {
  return /\/libc(\.so\.6|-2\.\d+\.so)/.test(maps) && !maps.includes('/ld-musl-');
}

function libc(): Libc | null {
  if (loaded !== undefined) return loaded;
  loaded = null;
  if (process.platform !== 'linux') return loaded;
  try {
    if (!usesGlibc(readFileSync('/proc/self/maps', 'latin1'))) return loaded;
    const library = (loadKoffi() as Koffi).load('libc.so.6');
    loaded = {
      mallopt: library.func('int mallopt(int, int)'),
      mallocTrim: library.func('int malloc_trim(size_t)'),
      fcntl: library.func('int fcntl(int, int, int)'),
      exit: library.func('void _exit(int)'),
    };
    if (isMainThread) process.on('exit', avoidExitDeadlock);
  } catch {
    // The CPU architecture is unsupported, or native addons are disabled.
  }
  return loaded;
}

/**
 * Koffi's destructor syncs stdout and stderr, and can deadlock while it reports a failure, as for a log file on a failing
 * disk. So this syncs them first, and exits without running destructors if that fails.
 */
function avoidExitDeadlock(exitCode: number): void {
  for (const descriptor of [STDOUT_FILENO, STDERR_FILENO]) {
    try {
      fsyncSync(descriptor);
    } catch (error) {
      // A pipe or terminal gives `EINVAL`, and Node.js's permission model refuses without a system call.
      const { syscall, code } = error as NodeJS.ErrnoException;
      if (syscall === 'fsync' && code !== 'EINVAL') loaded?.exit(exitCode);
    }
  }
}

/**
 * Call this on the main thread before a worker runs a node. Otherwise the worker's end unloads Koffi, which runs its
 * destructor without `avoidExitDeadlock`.
 */
export function keepKoffiLoaded(): void {
  libc();
}

/**
 * Makes malloc use mmap for large buffers, so that freeing one returns its memory to the system. By default, glibc
 * raises its mmap threshold to the largest buffer freed so far, and keeps up to twice as much in each thread's arena.
 */
export function mapLargeBuffers(): void {
  libc()?.mallopt(M_MMAP_THRESHOLD, 131_072);
  libc()?.mallopt(M_TRIM_THRESHOLD, 1_048_576);
}

/** Returns the allocator's free pages to the system. */
export function releaseFreeMemory(): void {
  libc()?.mallocTrim(0);
}

/** Duplicates a file descriptor. Returns undefined on failure. */
export function copyDescriptor(descriptor: number): number | undefined {
  const copy = libc()?.fcntl(descriptor, F_DUPFD_CLOEXEC, 0) ?? -1;
  return copy < 0 ? undefined : copy;
}

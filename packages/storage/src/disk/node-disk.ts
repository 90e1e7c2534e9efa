import * as fs from 'node:fs';
import { readdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { errnoOf, isOutOfDescriptors } from '../errors.ts';
import type { Disk, DiskFile, DiskSpace, OpenOptions } from './disk.ts';
import { FreeSpace } from './free-space.ts';
import { makeDirectories } from './make-directories.ts';
import { openFile } from './open-file.ts';

/**
 * If a write totals at most this many bytes, its parts are first copied into one buffer. For 130 parts of 300 B, that
 * takes 8 µs, compared with 19 µs for `writev`. They break even at three parts of 38 KiB, above which `writev` is
 * faster.
 */
const COPY_SIZE_BYTES_MAX = 65_536;
/** `allocate` writes zeros in chunks of this size, small enough not to delay a concurrent fsync of the Raft log. */
const zeros = new Uint8Array(1_048_576);

/** The errors with which Windows refuses to open or sync a directory. NTFS journals directory changes anyway. */
const noDirectorySync = ['EPERM', 'EISDIR', 'EACCES', 'EINVAL'];
/** The errors of a rename on Windows while another program, such as a virus scanner, briefly has the file open. */
const heldByOthers = ['EPERM', 'EACCES', 'EBUSY'];
const renamePausesMs = [10, 20, 50, 100, 200, 500, 1_000];
const DESCRIPTOR_PAUSE_MS = 50;
/**
 * How long to wait for a free file descriptor. After that the error is thrown, and `isNoSpace` classifies it as a full
 * disk.
 */
const DESCRIPTOR_WAIT_MS = 60_000;

/** Retries a call while file descriptors are exhausted, for example by an embedding application or another program. */
export async function withDescriptor<T>(call: () => Promise<T>, waitMs = DESCRIPTOR_WAIT_MS): Promise<T> {
  for (let waitedMs = 0; ; waitedMs += DESCRIPTOR_PAUSE_MS) {
    try {
      return await call();
    } catch (error) {
      if (!isOutOfDescriptors(error) || waitedMs >= waitMs) throw error;
      await sleep(DESCRIPTOR_PAUSE_MS);
    }
  }
}

/** Platform-specific operations, which tests replace. */
export interface DiskSystem {
  readonly platform: NodeJS.Platform;
  readonly openDirectory: (path: string) => Promise<{ sync(): Promise<void>; close(): Promise<void> }>;
  readonly rename: (from: string, to: string) => Promise<void>;
  readonly space: Pick<FreeSpace, 'measure'>;
}

const ownSystem: DiskSystem = {
  platform: process.platform,
  openDirectory: (path) => openFile(path),
  rename,
  space: new FreeSpace(),
};

/** The real file system. Owner-only permissions; errors are Node's own, with `code`. */
export class NodeDisk implements Disk {
  readonly #system: DiskSystem;

  constructor(system: Partial<DiskSystem> = {}) {
    this.#system = { ...ownSystem, ...system };
  }

  async open(path: string, options: OpenOptions): Promise<DiskFile> {
    const flags = flagsOf(options);
    const open = () =>
      new Promise<number>((resolve, reject) => {
        fs.open(path, flags, 0o600, (error, opened) => (error === null ? resolve(opened) : reject(error)));
      });
    return new NodeFile(await withDescriptor(open));
  }

  async list(directory: string): Promise<string[]> {
    try {
      return await withDescriptor(() => readdir(directory));
    } catch (error) {
      if (errnoOf(error) === 'ENOENT') return [];
      throw error;
    }
  }

  async makeDirectory(directory: string): Promise<void> {
    await makeDirectories(directory);
    // Sync the parent, or a power cut could lose the new directory along with the files synced inside it.
    await this.syncDirectory(join(directory, '..'));
  }

  async rename(from: string, to: string): Promise<void> {
    const { platform, rename: move } = this.#system;
    const pausesMs = platform === 'win32' ? [...renamePausesMs] : [];
    for (;;) {
      try {
        return await move(from, to);
      } catch (error) {
        const pauseMs = heldByOthers.includes(errnoOf(error)) ? pausesMs.shift() : undefined;
        if (pauseMs === undefined) throw error;
        await sleep(pauseMs);
      }
    }
  }

  async remove(path: string): Promise<void> {
    await withDescriptor(() => rm(path, { recursive: true, force: true }));
  }

  space(directory: string): Promise<DiskSpace> {
    return this.#system.space.measure(directory);
  }

  async syncDirectory(directory: string): Promise<void> {
    const { platform, openDirectory } = this.#system;
    try {
      // Wait indefinitely for a descriptor, because the Raft log cannot continue after a failed sync.
      const handle = await withDescriptor(() => openDirectory(directory), Number.POSITIVE_INFINITY);
      try {
        await handle.sync();
      } finally {
        await handle.close();
      }
    } catch (error) {
      if (platform !== 'win32' || !noDirectorySync.includes(errnoOf(error))) throw error;
    }
  }
}

function flagsOf(options: OpenOptions): number {
  if (options.readOnly) return fs.constants.O_RDONLY;
  return fs.constants.O_RDWR | (options.create ? fs.constants.O_CREAT : 0);
}

class NodeFile implements DiskFile {
  /** Set to -1 on close, because the system may reuse the descriptor. */
  #fd: number;
  #scratch: Uint8Array | undefined;

  constructor(fd: number) {
    this.#fd = fd;
  }

  #open(): number {
    if (this.#fd === -1) throw Object.assign(new Error('the file is closed'), { code: 'EBADF' });
    return this.#fd;
  }

  writeSync(parts: readonly Uint8Array[], position: number): void {
    let size = 0;
    for (const part of parts) size += part.length;
    const only = parts.length === 1 ? parts[0] : undefined;
    if (only !== undefined) this.#writeAll(only, size, position);
    else if (size <= COPY_SIZE_BYTES_MAX) this.#writeAll(this.#gather(parts), size, position);
    else this.#writeGathered(parts, size, position);
  }

  #gather(parts: readonly Uint8Array[]): Uint8Array {
    this.#scratch ??= new Uint8Array(COPY_SIZE_BYTES_MAX);
    let at = 0;
    for (const part of parts) {
      this.#scratch.set(part, at);
      at += part.length;
    }
    return this.#scratch;
  }

  #writeAll(bytes: Uint8Array, size: number, position: number): void {
    let done = 0;
    while (done < size) done += this.#progress(fs.writeSync(this.#open(), bytes, done, size - done, position + done));
  }

  #writeGathered(parts: readonly Uint8Array[], size: number, position: number): void {
    let rest = parts;
    let done = 0;
    for (;;) {
      let written = this.#progress(fs.writevSync(this.#open(), rest as Uint8Array[], position + done));
      done += written;
      if (done >= size) return;
      // After a short write, resume inside the partly written part.
      let skip = 0;
      while (written >= (rest[skip]?.length ?? Number.POSITIVE_INFINITY)) written -= rest[skip++]?.length ?? 0;
      const [first, ...others] = rest.slice(skip);
      rest = first === undefined ? others : [first.subarray(written), ...others];
    }
  }

  /** Treats a zero-byte write as an error, because retrying it could loop forever. */
  #progress(written: number): number {
    if (written === 0) throw Object.assign(new Error('no bytes were written'), { code: 'EIO' });
    return written;
  }

  readSync(target: Uint8Array, position: number): number {
    let done = 0;
    while (done < target.length) {
      const count = fs.readSync(this.#open(), target, done, target.length - done, position + done);
      if (count === 0) break;
      done += count;
    }
    return done;
  }

  async read(target: Uint8Array, position: number): Promise<number> {
    let done = 0;
    while (done < target.length) {
      const count = await new Promise<number>((resolve, reject) => {
        fs.read(this.#open(), target, done, target.length - done, position + done, (error, bytes) =>
          error === null ? resolve(bytes) : reject(error),
        );
      });
      if (count === 0) break;
      done += count;
    }
    return done;
  }

  async sync(): Promise<void> {
    const fd = this.#open();
    await settled((callback) => fs.fdatasync(fd, callback));
  }

  async allocate(sizeBytes: number): Promise<void> {
    for (let at = 0; at < sizeBytes;) {
      const length = Math.min(zeros.length, sizeBytes - at);
      at += await new Promise<number>((resolve, reject) => {
        fs.write(this.#open(), zeros, 0, length, at, (error, written) =>
          error === null ? resolve(this.#progress(written)) : reject(error),
        );
      });
      // Sync each chunk, so that a log record never waits behind a large backlog of zeros.
      await this.sync();
    }
  }

  async truncate(sizeBytes: number): Promise<void> {
    const fd = this.#open();
    await settled((callback) => fs.ftruncate(fd, sizeBytes, callback));
  }

  sizeBytes(): Promise<number> {
    return new Promise((resolve, reject) => {
      fs.fstat(this.#open(), (error, stats) => (error === null ? resolve(stats.size) : reject(error)));
    });
  }

  close(): Promise<void> {
    const fd = this.#fd;
    if (fd === -1) return Promise.resolve();
    this.#fd = -1;
    return settled((callback) => fs.close(fd, callback));
  }
}

function settled(start: (callback: (error?: Error | null) => void) => void): Promise<void> {
  return new Promise((resolve, reject) => {
    start((error) => (error === null || error === undefined ? resolve() : reject(error)));
  });
}

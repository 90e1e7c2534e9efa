import type { Disk, DiskFile } from '../disk/disk.ts';
import { errnoOf, isNoSpace, StorageError } from '../errors.ts';

const spareNamePattern = /^spare-(\d+)$/;

export interface Spare {
  readonly path: string;
  readonly file: DiskFile;
  readonly sizeBytes: number;
}

interface Moved {
  readonly from: string;
  /** Undefined if the file was removed. */
  readonly to: string | undefined;
}

/**
 * Preallocated files, which let the log start its next segment without waiting for allocation, and reveal a full disk
 * one segment early. A spare's old contents are harmless, because records carry their segment's ID.
 */
export class SpareSegments {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #sizeBytes: number;
  #spares: Spare[] = [];
  #number = 0;
  #making: Promise<void> | undefined;
  #noSpace: StorageError | undefined;
  /** The rename or removal that `recycle` has made but not yet synced, so that a retry does not repeat it. */
  #moved: Moved | undefined;
  #closed = false;

  constructor(disk: Disk, directory: string, sizeBytes: number) {
    this.#disk = disk;
    this.#directory = directory;
    this.#sizeBytes = sizeBytes;
  }

  /** Reuses the full-size spare files left by an earlier process, and removes smaller ones. */
  async adopt(names: readonly string[]): Promise<void> {
    for (const name of names) {
      const number = spareNamePattern.exec(name)?.[1];
      if (number === undefined) continue;
      this.#number = Math.max(this.#number, Number(number));
      const path = `${this.#directory}/${name}`;
      const file = await this.#disk.open(path, { create: false });
      const sizeBytes = await file.sizeBytes();
      if (sizeBytes >= this.#sizeBytes) {
        this.#spares.push({ path, file, sizeBytes });
      } else {
        await file.close();
        await this.#disk.remove(path);
      }
    }
  }

  /** The error of the last attempt to preallocate a segment file. Cleared once a file is available. */
  get noSpace(): StorageError | undefined {
    return this.#noSpace;
  }

  get ready(): boolean {
    return this.#spares.length > 0;
  }

  get count(): number {
    return this.#spares.length;
  }

  /** Removes the spares beyond `count`. If a removal fails, `adopt` finds the file after the next restart. */
  async shrinkTo(count: number): Promise<void> {
    for (const { file, path } of this.#spares.splice(count)) {
      await file.close().catch(() => {});
      await this.#disk.remove(path).catch(() => {});
    }
  }

  take(): Spare | undefined {
    return this.#spares.shift();
  }

  /** Allocates a spare if there is none. On failure, it sets `noSpace` and still resolves. */
  prepare(): Promise<void> {
    if (this.ready || this.#closed) return Promise.resolve();
    this.#making ??= this.#make().finally(() => {
      this.#making = undefined;
    });
    return this.#making;
  }

  /** Preallocates a segment file for the caller, without adding it to the pool. @throws {StorageError} `NO_SPACE`, `IO` */
  async makeNow(sizeBytes: number): Promise<Spare> {
    this.#number += 1;
    const path = `${this.#directory}/spare-${this.#number}`;
    let file: DiskFile | undefined;
    try {
      file = await this.#disk.open(path, { create: true });
      await file.allocate(sizeBytes);
      return { path, file, sizeBytes };
    } catch (error) {
      // Free the partial allocation immediately, because it may be the disk's last space.
      await file?.close().catch(() => {});
      await this.#disk.remove(path).catch(() => {});
      const errno = errnoOf(error);
      throw isNoSpace(error)
        ? new StorageError({ code: 'NO_SPACE', file: path, errno }, { cause: error })
        : new StorageError({ code: 'IO', file: path, operation: 'allocation', errno }, { cause: error });
    }
  }

  /**
   * Durably turns a compacted segment into a spare, or removes it if it is too small or the pool is closed. The caller
   * must stop using the file. After a failure, repeating the call resumes the work.
   */
  async recycle(path: string, file: DiskFile, capacityBytes: number): Promise<void> {
    const { to } = await this.#move(path, file, capacityBytes);
    // Sync before reuse, or a power cut could restore the file's old name with new contents.
    await this.#disk.syncDirectory(this.#directory);
    this.#moved = undefined;
    if (to === undefined) return;
    if (this.#closed) return file.close();
    this.#spares.push({ path: to, file, sizeBytes: capacityBytes });
    this.#noSpace = undefined;
  }

  async #move(from: string, file: DiskFile, capacityBytes: number): Promise<Moved> {
    if (this.#moved?.from === from) return this.#moved;
    let to: string | undefined;
    if (capacityBytes < this.#sizeBytes || this.#closed) {
      await file.close();
      await this.#disk.remove(from);
    } else {
      this.#number += 1;
      to = `${this.#directory}/spare-${this.#number}`;
      await this.#disk.rename(from, to);
    }
    this.#moved = { from, to };
    return this.#moved;
  }

  async close(): Promise<void> {
    this.#closed = true;
    await this.#making;
    for (const { file } of this.#spares) await file.close().catch(() => {});
    this.#spares = [];
  }

  async #make(): Promise<void> {
    try {
      const spare = await this.makeNow(this.#sizeBytes);
      this.#noSpace = undefined;
      if (this.#closed) await spare.file.close();
      else this.#spares.push(spare);
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      this.#noSpace = error;
    }
  }
}

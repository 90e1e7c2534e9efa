/**
 * The ballast is a file that only reserves disk space. It is removed when the disk is full, so that the node can still
 * create its next log segment or start up.
 */

import { errnoOf } from '../errors.ts';
import type { Disk } from './disk.ts';

const FILE = 'ballast';
/** The space needed at startup, for the first log segment and the storage engine's recovery. */
const START_BYTES = 8 * 1_048_576;

/** The space to reserve: enough to create one log segment and to start the node. */
export function ballastSizeBytes(logSegmentBytes: number): number {
  return logSegmentBytes + START_BYTES;
}

export class Ballast {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly sizeBytes: number;
  #isHeld = false;

  constructor(disk: Disk, directory: string, sizeBytes: number) {
    this.#disk = disk;
    this.#directory = directory;
    this.sizeBytes = sizeBytes;
  }

  /** Whether the space is currently reserved. */
  get isHeld(): boolean {
    return this.#isHeld;
  }

  /** Allocates the file, unless it already has its full size. On failure, it resolves with `isHeld` false. */
  async hold(): Promise<void> {
    const path = `${this.#directory}/${FILE}`;
    try {
      const file = await this.#disk.open(path, { create: true });
      try {
        if ((await file.sizeBytes()) < this.sizeBytes) await file.allocate(this.sizeBytes);
      } finally {
        await file.close();
      }
      this.#isHeld = true;
    } catch {
      await this.release();
    }
  }

  async release(): Promise<void> {
    this.#isHeld = false;
    await this.#disk.remove(`${this.#directory}/${FILE}`).catch(() => {});
  }
}

/** Removes the ballast if the disk has too little free space for startup. */
export async function freeSpaceForStartup(disk: Disk, directory: string): Promise<void> {
  const { freeBytes } = await disk.space(directory).catch((error: unknown) => {
    if (errnoOf(error) === 'ENOENT') return { freeBytes: Number.POSITIVE_INFINITY };
    throw error;
  });
  if (freeBytes < START_BYTES) await new Ballast(disk, directory, 0).release();
}

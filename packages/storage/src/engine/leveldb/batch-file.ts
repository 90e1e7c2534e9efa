/**
 * The parts of one large batch, in a file among those of LevelDB. Each is: u32 its bytes, u32 checksum of it and of all
 * parts before, the part.
 */
import { type FileHandle, open, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { checksum, getCounter, setCounter, viewOf } from '../../bytes/bytes.ts';
import { NodeDisk } from '../../disk/node-disk.ts';
import { damaged } from '../level-failures.ts';

const FILE_NAME = 'BATCH';
const HEAD_BYTES = 8;
/** Synced piece by piece, so that the kernel never has much of it to write before a record of the log. */
const SYNC_EVERY_BYTES = 4 * 1_048_576;
/** What tells a whole file from any other: u64 its bytes, u32 its last checksum. */
const SUMMARY_BYTES = 12;

export class BatchFileWriter {
  readonly #directory: string;
  readonly #file: FileHandle;
  #sizeBytes = 0;
  #syncedBytes = 0;
  /** Runs while the next parts are written. */
  #syncing: Promise<void> = Promise.resolve();
  #sum = 0;

  private constructor(directory: string, file: FileHandle) {
    this.#directory = directory;
    this.#file = file;
  }

  static async create(directory: string): Promise<BatchFileWriter> {
    return new BatchFileWriter(directory, await open(join(directory, FILE_NAME), 'w', 0o600));
  }

  async append(part: Uint8Array): Promise<void> {
    this.#sum = checksum(part, this.#sum);
    const head = Buffer.allocUnsafe(HEAD_BYTES);
    head.writeUInt32LE(part.length, 0);
    head.writeUInt32LE(this.#sum, 4);
    const { bytesWritten } = await this.#file.writev([head, part]);
    // The system takes the rest, or says why not.
    if (bytesWritten < HEAD_BYTES + part.length) {
      await this.#file.appendFile(Buffer.concat([head, part]).subarray(bytesWritten));
    }
    this.#sizeBytes += HEAD_BYTES + part.length;
    if (this.#sizeBytes - this.#syncedBytes < SYNC_EVERY_BYTES) return;
    await this.#syncing;
    this.#syncing = this.#file.datasync();
    // Told to whoever waits for it next.
    this.#syncing.catch(() => {});
    this.#syncedBytes = this.#sizeBytes;
  }

  /** Makes it durable. @returns its summary */
  async finish(): Promise<Uint8Array> {
    await this.#syncing;
    await this.#file.datasync();
    await this.#file.close();
    await new NodeDisk().syncDirectory(this.#directory);
    const summary = new Uint8Array(SUMMARY_BYTES);
    setCounter(viewOf(summary), 0, this.#sizeBytes);
    viewOf(summary).setUint32(8, this.#sum, true);
    return summary;
  }

  async abandon(): Promise<void> {
    await this.#file.close();
    await removeBatchFile(this.#directory);
  }
}

/** Each part is good until the next is asked for. @throws {StorageError} `ENGINE_DAMAGED` */
export async function* readBatchFile(directory: string, summary: Uint8Array): AsyncGenerator<Uint8Array> {
  const wrong = (at: number) => damaged({ directory }, `file ${FILE_NAME} is invalid at byte ${at}`);
  const sizeBytes = getCounter(viewOf(summary), 0);
  const file = await open(join(directory, FILE_NAME), 'r');
  let buffer = new Uint8Array(0);
  const read = async (at: number, length: number) => {
    if (at + length > sizeBytes) throw wrong(at);
    if (length > buffer.length) buffer = new Uint8Array(length + (length >>> 2));
    const { bytesRead } = await file.read(buffer, 0, length, at);
    if (bytesRead < length) throw wrong(at + bytesRead);
    return buffer.subarray(0, length);
  };
  try {
    let sum = 0;
    for (let at = 0; at < sizeBytes; ) {
      const head = viewOf(await read(at, HEAD_BYTES));
      const expected = head.getUint32(4, true);
      const part = await read(at + HEAD_BYTES, head.getUint32(0, true));
      sum = checksum(part, sum);
      if (sum !== expected) throw wrong(at);
      yield part;
      at += HEAD_BYTES + part.length;
    }
    if (sum !== viewOf(summary).getUint32(8, true)) throw wrong(0);
  } finally {
    await file.close();
  }
}

export function removeBatchFile(directory: string): Promise<void> {
  return rm(join(directory, FILE_NAME), { force: true });
}

import type { Disk, DiskFile } from '../disk/disk.ts';
import { errnoOf, isNoSpace, StorageError } from '../errors.ts';
import { awaitedLater } from '../promises.ts';
import { CHUNK_ENVELOPE_BYTES_MAX, ChunkCodec, newKeyDerivation, type SnapshotEnvelope } from './chunk-codec.ts';
import { CHUNK_BYTES_MAX, FRAME_HEADER_BYTES, FrameChecker, FrameWriter, frameKinds } from './snapshot-frames.ts';
import {
  decodeSnapshotHeader,
  encodeSnapshotHeader,
  SNAPSHOT_FORMAT_VERSION,
  SNAPSHOT_HEADER_BYTES_MAX,
  type SnapshotHeader,
} from './snapshot-header.ts';

/** The file is synced after this many bytes, so that the writer cannot get far ahead of the disk. */
const SYNC_EVERY_BYTES = 4 * 1_048_576;
/** How many chunks the thread pool may be compressing or decompressing while the caller continues. */
const CHUNKS_AHEAD = 3;

/** Writes one snapshot to a temporary file, and renames the file once it is complete and synced. */
export class SnapshotWriter {
  readonly #disk: Disk;
  readonly #file: DiskFile;
  readonly #temporaryPath: string;
  readonly #path: string;
  readonly #frames = new FrameWriter();
  readonly #chunks: ChunkCodec;
  readonly #onCommit: () => void;
  readonly #compressing: Promise<readonly Uint8Array[]>[] = [];
  #syncing: Promise<void> = Promise.resolve();
  #position = 0;
  #syncedPosition = 0;
  #isOver = false;

  private constructor(
    disk: Disk,
    file: DiskFile,
    temporaryPath: string,
    path: string,
    chunks: ChunkCodec,
    onCommit: () => void,
  ) {
    this.#disk = disk;
    this.#file = file;
    this.#temporaryPath = temporaryPath;
    this.#path = path;
    this.#chunks = chunks;
    this.#onCommit = onCommit;
  }

  /** Creates the temporary file and writes its header. @throws {StorageError} `NO_SPACE`, `IO` */
  static async begin(
    disk: Disk,
    temporaryPath: string,
    path: string,
    header: Omit<SnapshotHeader, 'keyDerivation'>,
    envelope: SnapshotEnvelope,
    onCommit: () => void,
  ): Promise<SnapshotWriter> {
    const fullHeader = { ...header, keyDerivation: newKeyDerivation(envelope) };
    const headerBytes = encodeSnapshotHeader(fullHeader);
    const chunks = ChunkCodec.of(path, fullHeader, headerBytes, envelope);
    const file = await disk.open(temporaryPath, { create: true }).catch((error) => {
      throw translate(error, temporaryPath, 'open');
    });
    const writer = new SnapshotWriter(disk, file, temporaryPath, path, chunks, onCommit);
    await writer.#guard('write', async () => writer.#put(writer.#frames.header(headerBytes)));
    return writer;
  }

  /**
   * Adds a chunk of at most 256 KiB, which must not be modified afterwards. Await each call before making the next.
   * @throws {StorageError} `NO_SPACE`, `IO`, after removing the temporary file
   */
  write(chunk: Uint8Array): Promise<void> {
    return this.#guard('write', async () => {
      if (chunk.length > CHUNK_BYTES_MAX) throw new RangeError(`a chunk must not exceed ${CHUNK_BYTES_MAX} bytes`);
      this.#compressing.push(awaitedLater(this.#chunks.compress(chunk)));
      await this.#drain(this.#chunks.isOffThread ? CHUNKS_AHEAD : 0);
      if (this.#position - this.#syncedPosition < SYNC_EVERY_BYTES) return;
      this.#syncedPosition = this.#position;
      await this.#syncing;
      this.#syncing = awaitedLater(this.#file.sync());
    });
  }

  /** Writes all pending chunks except the newest `keep`. */
  async #drain(keep: number): Promise<void> {
    for (const packed of this.#compressing.splice(0, this.#compressing.length - keep)) {
      this.#put(this.#frames.chunk(...this.#chunks.encrypt(await packed, this.#frames.number)));
    }
  }

  /** When it resolves, the snapshot is durable under its name. @throws {StorageError} as `write` */
  async commit(): Promise<void> {
    await this.#guard('commit', async () => {
      await this.#drain(0);
      await this.#syncing;
      this.#put(this.#frames.footer());
      await this.#file.sync();
      await this.#file.close();
      await this.#disk.rename(this.#temporaryPath, this.#path);
      await this.#disk.syncDirectory(this.#path.slice(0, this.#path.lastIndexOf('/')));
    });
    this.#isOver = true;
    this.#onCommit();
  }

  /** Removes what was written; after `commit` it does nothing. */
  async abort(): Promise<void> {
    if (this.#isOver) return;
    this.#isOver = true;
    await this.#syncing.catch(() => {});
    await this.#file.close().catch(() => {});
    await this.#disk.remove(this.#temporaryPath).catch(() => {});
  }

  #put(parts: readonly Uint8Array[]): void {
    this.#file.writeSync(parts, this.#position);
    for (const part of parts) this.#position += part.length;
  }

  async #guard(operation: string, work: () => Promise<void>): Promise<void> {
    if (this.#isOver) throw new RangeError('the snapshot writer is no longer open');
    try {
      await work();
    } catch (error) {
      await this.abort();
      throw error instanceof RangeError ? error : translate(error, this.#temporaryPath, operation);
    }
  }
}

/** Reads and verifies only a snapshot's header. @throws {StorageError} as `readSnapshot` */
export async function readSnapshotHeader(
  disk: Disk,
  path: string,
  clusterId: string,
  envelope: SnapshotEnvelope,
): Promise<SnapshotHeader> {
  const file = await openFile(disk, path);
  try {
    const { header, headerBytes } = await new SnapshotFrameReader(file, path).header(clusterId);
    // Report a missing encryption key now, rather than when the chunks are read.
    ChunkCodec.of(path, header, headerBytes, envelope);
    return header;
  } finally {
    await file.close();
  }
}

/**
 * Yields a snapshot's chunks, verifying each first. The whole file is verified only when the iteration ends without an
 * error, so make no irreversible use of the chunks before then.
 * @param onBytes receives the bytes of the file, in order
 * @throws {StorageError} `SNAPSHOT_DAMAGED`, `SNAPSHOT_MISSING`, `WRONG_CLUSTER`, `NEWER_VERSION`, `KEY_MISSING`,
 *   `NOT_SEALED`, `IO`
 */
export async function* readSnapshot(
  disk: Disk,
  path: string,
  clusterId: string,
  envelope: SnapshotEnvelope,
  onBytes?: (bytes: Uint8Array) => void,
): AsyncGenerator<Uint8Array> {
  const file = await openFile(disk, path);
  try {
    const reader = new SnapshotFrameReader(file, path, onBytes);
    const { header, headerBytes } = await reader.header(clusterId);
    const chunks = ChunkCodec.of(path, header, headerBytes, envelope);
    const decode = async (payload: Uint8Array, number: number): Promise<Uint8Array> => {
      const chunk = await chunks.decode(payload, number);
      if (typeof chunk === 'string') throw reader.damaged(chunk);
      return chunk;
    };
    const decoding: Promise<Uint8Array>[] = [];
    for (;;) {
      const { kind, payload, number } = await reader.next(CHUNK_BYTES_MAX + CHUNK_ENVELOPE_BYTES_MAX);
      if (kind === frameKinds.footer) break;
      if (kind !== frameKinds.chunk) throw reader.damaged(`unknown frame kind ${kind}`);
      decoding.push(awaitedLater(decode(payload, number)));
      yield* decoding.splice(0, decoding.length - (chunks.isOffThread ? CHUNKS_AHEAD : 0));
    }
    yield* decoding;
    await reader.end();
  } finally {
    await file.close();
  }
}

class SnapshotFrameReader {
  readonly #file: DiskFile;
  readonly #path: string;
  readonly #checker = new FrameChecker();
  readonly #onBytes: ((bytes: Uint8Array) => void) | undefined;
  #position = 0;
  /** The next frame's header is read together with the previous payload. */
  #nextHead: Uint8Array | undefined;

  constructor(file: DiskFile, path: string, onBytes?: (bytes: Uint8Array) => void) {
    this.#onBytes = onBytes;
    this.#file = file;
    this.#path = path;
  }

  async header(clusterId: string): Promise<{ header: SnapshotHeader; headerBytes: Uint8Array }> {
    const { kind, payload } = await this.next(SNAPSHOT_HEADER_BYTES_MAX);
    if (kind !== frameKinds.header) throw this.damaged('the header is missing');
    const file = this.#path;
    let header: ReturnType<typeof decodeSnapshotHeader>;
    try {
      header = decodeSnapshotHeader(payload);
    } catch (error) {
      throw this.damaged(error instanceof Error ? error.message : String(error));
    }
    if ('newerVersion' in header) {
      const version = header.newerVersion;
      const versionMax = SNAPSHOT_FORMAT_VERSION;
      throw new StorageError({ code: 'NEWER_VERSION', file, what: 'snapshot format', version, versionMax });
    }
    if (header.clusterId !== clusterId) {
      throw new StorageError({ code: 'WRONG_CLUSTER', file, expected: clusterId, actual: header.clusterId });
    }
    return { header, headerBytes: payload };
  }

  async next(payloadBytesMax: number): Promise<{ kind: number; payload: Uint8Array; number: number }> {
    const { number } = this.#checker;
    const head = this.#nextHead ?? (await this.#take(FRAME_HEADER_BYTES));
    const announced = this.#checker.announce(head, payloadBytesMax);
    if (typeof announced === 'string') throw this.damaged(announced);
    const bytes = await this.#take(announced.payloadBytes + FRAME_HEADER_BYTES, FRAME_HEADER_BYTES);
    const payload = bytes.subarray(0, announced.payloadBytes);
    this.#nextHead = bytes.subarray(announced.payloadBytes);
    if (payload.length < announced.payloadBytes) throw this.damaged('the file is truncated before its footer');
    const problem = this.#checker.accept(head, payload);
    if (problem !== undefined) throw this.damaged(problem);
    this.#position += FRAME_HEADER_BYTES + payload.length;
    this.#onBytes?.(head);
    this.#onBytes?.(payload);
    return { kind: announced.kind, payload, number };
  }

  async end(): Promise<void> {
    if ((await this.#take(1)).length > 0) throw this.damaged('unexpected data after the footer');
  }

  damaged(problem: string): StorageError {
    return new StorageError({ code: 'SNAPSHOT_DAMAGED', file: this.#path, offset: this.#position, problem });
  }

  async #take(length: number, skip = 0): Promise<Uint8Array> {
    const bytes = new Uint8Array(length);
    try {
      const count = await this.#file.read(bytes, this.#position + skip);
      return bytes.subarray(0, count);
    } catch (error) {
      throw translate(error, this.#path, 'read');
    }
  }
}

async function openFile(disk: Disk, path: string): Promise<DiskFile> {
  try {
    return await disk.open(path, { readOnly: true });
  } catch (error) {
    if (errnoOf(error) === 'ENOENT') throw new StorageError({ code: 'SNAPSHOT_MISSING', file: path });
    throw translate(error, path, 'open');
  }
}

function translate(error: unknown, file: string, operation: string): StorageError {
  if (error instanceof StorageError) return error;
  const errno = errnoOf(error);
  return isNoSpace(error)
    ? new StorageError({ code: 'NO_SPACE', file, errno }, { cause: error })
    : new StorageError({ code: 'IO', file, operation, errno }, { cause: error });
}

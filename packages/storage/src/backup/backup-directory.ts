import { createHash } from 'node:crypto';
import { readWholeFile, replaceWholeFile } from '../directory/whole-file.ts';
import type { Disk, DiskFile } from '../disk/disk.ts';
import { type Compression, defaultCompression } from '../envelope/compression.ts';
import { type Keyring, SALT_BYTES } from '../envelope/keyring.ts';
import { errnoOf, StorageError } from '../errors.ts';
import type { SnapshotEnvelope } from '../snapshots/chunk-codec.ts';
import { readSnapshot, SnapshotWriter } from '../snapshots/snapshot-file.ts';
import { dataName, manifestName, manifestsOf, type RemainingFiles, remainingFiles } from './file-names.ts';
import { type BackupPart, damaged, decodeManifest, encodeManifest, MANIFEST_BYTES_MAX } from './manifest.ts';

const HASH_CHUNK_BYTES = 1_048_576;
const emptyConf = { voters: [], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };

export interface BackupPorts {
  readonly disk: Disk;
  readonly directory: string;
  /** Encrypts new parts of the backup, and decrypts existing ones. */
  readonly keyring: Keyring | undefined;
  readonly randomBytes: (count: number) => Uint8Array;
  /** By default, compression runs on other threads. The simulator cannot schedule those, so it sets this option. */
  readonly compression?: Compression;
}

/** The manifest fields that the caller supplies. The others are derived when the part is written. */
export type NewPart = Omit<BackupPart, 'number' | 'kind' | 'bytes' | 'sha256' | 'keyId' | 'salt' | 'previous'>;

/**
 * A backup: one full part followed by incremental parts. Each has a data file in the snapshot format, and a manifest
 * that is written last. A part without a manifest is ignored, and the next attempt overwrites its files.
 */
export class BackupDirectory {
  readonly #ports: BackupPorts;
  #parts: readonly BackupPart[];
  #last: string | null;
  #remaining: RemainingFiles;

  private constructor(
    ports: BackupPorts,
    parts: readonly BackupPart[],
    last: string | null,
    remaining: RemainingFiles,
  ) {
    this.#ports = ports;
    this.#parts = parts;
    this.#last = last;
    this.#remaining = remaining;
  }

  /**
   * Reads the manifests in a directory, which need not be there.
   * @throws {StorageError} `BACKUP_DAMAGED`, `NEWER_VERSION`, `KEY_MISSING`, `NOT_SEALED`, `IO`
   */
  static async open(ports: BackupPorts): Promise<BackupDirectory> {
    const { disk, directory, keyring } = ports;
    const names = await list(disk, directory);
    const parts: BackupPart[] = [];
    let last: string | null = null;
    for (const name of manifestsOf(names)) {
      const file = `${directory}/${name}`;
      const bytes = await readWholeFile(disk, file).catch((error: unknown) => {
        throw unreadable(file, 'read', error);
      });
      if (bytes === undefined || bytes.length > MANIFEST_BYTES_MAX) throw damaged(file, 'not a backup manifest');
      const { part, checksum } = decodeManifest(bytes, keyring, file);
      const before = parts.at(-1);
      if (part.number !== parts.length + 1 || manifestName(part.number) !== name) {
        throw damaged(file, `backup ${parts.length + 1} of the chain is missing or was renamed`);
      }
      if (part.previous !== last) throw damaged(file, 'it does not continue the previous backup in the chain');
      if ((part.kind === 'full') !== (before === undefined))
        throw damaged(file, 'a backup chain must start with a full backup and contain only one');
      if (before !== undefined && !follows(part, before)) {
        throw damaged(file, 'it comes from a different cluster history than the previous backup in the chain');
      }
      parts.push(part);
      last = checksum;
    }
    return new BackupDirectory(ports, parts, last, remainingFiles(directory, names, parts.length));
  }

  /** Oldest first. */
  get links(): readonly BackupPart[] {
    return this.#parts;
  }

  /** The stray files that `open` found: unrelated ones, and those of an unfinished part until it is overwritten. */
  get remaining(): RemainingFiles {
    return this.#remaining;
  }

  get isSealing(): boolean {
    return this.#ports.keyring !== undefined;
  }

  /** Begins the next part, which is incremental unless it is the first. @throws {StorageError} `NO_SPACE`, `IO` */
  async begin(part: NewPart): Promise<BackupWriter> {
    const { disk, directory } = this.#ports;
    const number = this.#parts.length + 1;
    const kind = number === 1 ? 'full' : 'incremental';
    const path = this.#dataPath(number);
    await makeBackupDirectory(disk, directory);
    await disk.remove(`${path}.partial`);
    const metaBytes = new TextEncoder().encode(JSON.stringify([kind, number, this.#last]));
    const { clusterId, index, term } = part;
    const header = { clusterId, meta: { index, term, conf: emptyConf }, metaBytes };
    const envelope = this.#envelope(this.#ports.keyring);
    const file = await SnapshotWriter.begin(disk, `${path}.partial`, path, header, envelope, () => {});
    return new BackupWriter(file, () => this.#finish({ number, kind, ...part }));
  }

  /**
   * Yields a part's data in verified chunks. Only a complete iteration verifies the whole file.
   * @throws {StorageError} `BACKUP_DAMAGED`, `NEWER_VERSION`, `KEY_MISSING`, `IO`
   */
  async *read(part: BackupPart): AsyncGenerator<Uint8Array> {
    const { number, clusterId, keyId } = part;
    const { disk, keyring } = this.#ports;
    const file = this.#dataPath(number);
    const envelope = this.#envelope(keyId === null ? undefined : keyring);
    const hash = createHash('sha256');
    try {
      yield* readSnapshot(disk, file, clusterId, envelope, (bytes) => hash.update(bytes));
    } catch (error) {
      // If the file's size or hash differs from its manifest, throw that error instead, because it is the root cause.
      await this.checkBytes(part);
      const isDamage = error instanceof StorageError && /^(SNAPSHOT_|WRONG_CLUSTER|NOT_SEALED)/.test(error.code);
      throw isDamage ? damaged(file, error.message) : error;
    }
    if (hash.digest('hex') !== part.sha256) throw damaged(file, 'checksum mismatch');
  }

  /** Checks that every data file exists with the size in its manifest. @throws {StorageError} `BACKUP_DAMAGED`, `IO` */
  async checkSizes(): Promise<void> {
    const { disk } = this.#ports;
    for (const { number, bytes } of this.#parts) {
      const path = this.#dataPath(number);
      refuseOtherSize(path, await withFile(disk, path, (file) => file.sizeBytes()), bytes);
    }
  }

  /**
   * Checks a part's data file against the size and SHA-256 in its manifest.
   * @param onRead called and awaited after each read, with its size
   * @throws {StorageError} `BACKUP_DAMAGED`, `IO`
   */
  async checkBytes(
    { number, bytes, sha256 }: BackupPart,
    onRead?: (sizeBytes: number) => Promise<void> | void,
  ): Promise<void> {
    const file = this.#dataPath(number);
    const found = await hashFile(this.#ports.disk, file, onRead);
    refuseOtherSize(file, found.bytes, bytes);
    if (found.sha256 !== sha256) throw damaged(file, 'checksum mismatch');
  }

  async #finish(part: NewPart & Pick<BackupPart, 'number' | 'kind'>): Promise<BackupPart> {
    const { disk, directory, keyring, randomBytes } = this.#ports;
    // Read the file back, so that the manifest describes the bytes actually stored.
    const data = await hashFile(disk, this.#dataPath(part.number));
    const encryption =
      keyring === undefined
        ? { keyId: null, salt: null }
        : { keyId: keyring.newest.id, salt: Buffer.from(randomBytes(SALT_BYTES)).toString('hex') };
    const finished: BackupPart = { ...part, ...data, ...encryption, previous: this.#last };
    const { bytes, checksum } = encodeManifest(finished, keyring, directory);
    await replaceWholeFile(disk, directory, manifestName(part.number), [bytes]);
    this.#parts = [...this.#parts, finished];
    this.#last = checksum;
    this.#remaining = { ...this.#remaining, unfinished: [] };
    return finished;
  }

  #envelope(keyring: Keyring | undefined): SnapshotEnvelope {
    const { compression = { ...defaultCompression, offThread: true } } = this.#ports;
    return { compression, keyring, randomBytes: this.#ports.randomBytes };
  }

  #dataPath(number: number): string {
    return `${this.#ports.directory}/${dataName(number)}`;
  }
}

/** @throws {StorageError} `IO` */
export async function makeBackupDirectory(disk: Disk, directory: string): Promise<void> {
  await disk.makeDirectory(directory).catch((error: unknown) => {
    const errno = errnoOf(error);
    throw new StorageError({ code: 'IO', file: directory, operation: 'mkdir', errno }, { cause: error });
  });
}

export class BackupWriter {
  readonly #file: SnapshotWriter;
  readonly #finish: () => Promise<BackupPart>;

  constructor(file: SnapshotWriter, finish: () => Promise<BackupPart>) {
    this.#file = file;
    this.#finish = finish;
  }

  /** Writes a chunk of at most 256 KiB. @throws {StorageError} `NO_SPACE`, `IO` */
  write(chunk: Uint8Array): Promise<void> {
    return this.#file.write(chunk);
  }

  /** Adds the part to the backup, durably. @throws {StorageError} `NO_SPACE`, `IO`, `BACKUP_DAMAGED` */
  async commit(): Promise<BackupPart> {
    await this.#file.commit();
    return this.#finish();
  }

  /** Removes the data file, unless it is already complete. */
  abort(): Promise<void> {
    return this.#file.abort();
  }
}

async function hashFile(
  disk: Disk,
  path: string,
  onRead?: (sizeBytes: number) => Promise<void> | void,
): Promise<{ readonly bytes: number; readonly sha256: string }> {
  return withFile(disk, path, async (file) => {
    const hash = createHash('sha256');
    const chunk = new Uint8Array(HASH_CHUNK_BYTES);
    let bytes = 0;
    for (;;) {
      const count = await file.read(chunk, bytes).catch((error: unknown) => {
        throw unreadable(path, 'read', error);
      });
      if (count === 0) return { bytes, sha256: hash.digest('hex') };
      hash.update(chunk.subarray(0, count));
      bytes += count;
      await onRead?.(count);
    }
  });
}

async function withFile<T>(disk: Disk, path: string, use: (file: DiskFile) => Promise<T>): Promise<T> {
  const file = await disk.open(path, { readOnly: true }).catch((error: unknown) => {
    throw unreadable(path, 'open', error);
  });
  try {
    return await use(file);
  } finally {
    await file.close();
  }
}

/** Classifies a read error. A missing file or a media error counts as damage. */
function unreadable(file: string, operation: string, error: unknown): StorageError {
  const errno = errnoOf(error);
  if (errno === 'ENOENT') return damaged(file, 'the file is missing');
  if (errno === 'EISDIR') return damaged(file, 'it is a directory');
  if (errno === 'EIO') return damaged(file, 'disk read error (EIO)');
  return new StorageError({ code: 'IO', file, operation, errno }, { cause: error });
}

function refuseOtherSize(file: string, bytes: number, expected: number): void {
  if (bytes !== expected) throw damaged(file, `it has ${bytes} bytes instead of ${expected}`);
}

async function list(disk: Disk, directory: string): Promise<string[]> {
  try {
    return await disk.list(directory);
  } catch (error) {
    const errno = errnoOf(error);
    throw new StorageError({ code: 'IO', file: directory, operation: 'list', errno }, { cause: error });
  }
}

/** Whether a part can follow `before`: the identifiers are equal, and no counter has decreased. */
function follows(part: BackupPart, before: BackupPart): boolean {
  const names = ['clusterId', 'chainId', 'machineVersion'] as const;
  const growing = ['index', 'term', 'revision', 'logTimeMs'] as const;
  return names.every((name) => part[name] === before[name]) && growing.every((name) => part[name] >= before[name]);
}

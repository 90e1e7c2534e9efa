import type { Cipher } from '../envelope/cipher.ts';
import {
  type Compression,
  noCompression,
  pack,
  packOffThread,
  unpack,
  unpackOffThread,
} from '../envelope/compression.ts';
import { type KeyDerivation, type Keyring, SALT_BYTES } from '../envelope/keyring.ts';
import { StorageError } from '../errors.ts';

/** How the chunks of snapshot files are stored. */
export interface SnapshotEnvelope {
  readonly compression: Compression;
  /** Given if and only if snapshots are encrypted. New files use the newest key. */
  readonly keyring: Keyring | undefined;
  readonly randomBytes: (count: number) => Uint8Array;
}

/** An upper bound on a stored chunk's overhead: its compression header and authentication tag. */
export const CHUNK_ENVELOPE_BYTES_MAX = 32;
/** After a chunk that compresses to more than this share of its size, the next few are stored uncompressed. */
const POOR_RATIO = 0.8;
const SKIPPED_CHUNKS = 32;

/** Chooses the master key and salt for a new file. Undefined without encryption. */
export function newKeyDerivation({ keyring, randomBytes }: SnapshotEnvelope): KeyDerivation | undefined {
  return keyring === undefined ? undefined : { keyId: keyring.newest.id, salt: randomBytes(SALT_BYTES) };
}

/**
 * Compresses and optionally encrypts the chunks of one file. The nonce is the chunk's `number` within the file, and the
 * associated data is the file's header, so that chunks and headers of different files cannot be mixed.
 */
export class ChunkCodec {
  readonly #envelope: SnapshotEnvelope;
  readonly #cipher: Cipher | undefined;
  readonly #header: Uint8Array;
  #chunksToSkip = 0;

  /** @param header the snapshot file's encoded header */
  constructor(envelope: SnapshotEnvelope, cipher: Cipher | undefined, header: Uint8Array) {
    this.#envelope = envelope;
    this.#cipher = cipher;
    this.#header = header;
  }

  /** Creates the codec for a file with this header. @throws {StorageError} `KEY_MISSING`, `NOT_SEALED` */
  static of(
    file: string,
    { clusterId, keyDerivation }: { readonly clusterId: string; readonly keyDerivation: KeyDerivation | undefined },
    header: Uint8Array,
    envelope: SnapshotEnvelope,
  ): ChunkCodec {
    const { keyring } = envelope;
    if (keyDerivation === undefined) {
      if (keyring !== undefined) throw new StorageError({ code: 'NOT_SEALED', file });
      return new ChunkCodec(envelope, undefined, header);
    }
    const { keyId, salt } = keyDerivation;
    if (keyring === undefined) throw new StorageError({ code: 'KEY_MISSING', file, keyId, givenKeyIds: [] });
    return new ChunkCodec(envelope, keyring.key(keyId, file).sealer(salt, `snapshot of ${clusterId}`), header);
  }

  get isOffThread(): boolean {
    return this.#envelope.compression.offThread === true;
  }

  /** Several calls may be in flight. */
  async compress(chunk: Uint8Array): Promise<readonly Uint8Array[]> {
    if (this.#chunksToSkip > 0) {
      this.#chunksToSkip -= 1;
      return pack(chunk, noCompression);
    }
    const { compression } = this.#envelope;
    const packed = this.isOffThread ? await packOffThread(chunk, compression) : pack(chunk, compression);
    const isPoor = chunk.length >= compression.thresholdBytes && totalBytes(packed) > POOR_RATIO * chunk.length;
    this.#chunksToSkip = isPoor ? SKIPPED_CHUNKS : 0;
    return packed;
  }

  encrypt(packed: readonly Uint8Array[], number: number): readonly Uint8Array[] {
    return this.#cipher?.seal(number, this.#header, packed) ?? packed;
  }

  /** Returns the chunk, or a description of its damage. Several calls may be in flight. */
  async decode(stored: Uint8Array, number: number): Promise<Uint8Array | string> {
    const packed = this.#cipher === undefined ? stored : this.#cipher.open(number, this.#header, stored);
    if (packed === undefined) return 'a chunk failed authentication';
    try {
      return this.isOffThread ? await unpackOffThread(packed) : unpack(packed);
    } catch (error) {
      if (error instanceof RangeError) return error.message;
      throw error;
    }
  }
}

export function totalBytes(parts: readonly Uint8Array[]): number {
  return parts.reduce((sum, part) => sum + part.length, 0);
}

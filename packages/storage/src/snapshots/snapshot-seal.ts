import {
  type Compression,
  noCompression,
  pack,
  packOffThread,
  unpack,
  unpackOffThread,
} from '../envelope/compression.ts';
import { type Keyring, SALT_BYTES, type SealedWith } from '../envelope/keyring.ts';
import type { Sealer } from '../envelope/sealer.ts';
import { StorageError } from '../errors.ts';

/** How the chunks of snapshot files are stored. */
export interface SnapshotEnvelope {
  readonly compression: Compression;
  /** Seals each file with its newest key. Given when, and only when, snapshots are sealed. */
  readonly keyring: Keyring | undefined;
  readonly randomBytes: (count: number) => Uint8Array;
}

/** What a chunk may take beyond its own bytes: the head of its compression, and the tag. */
export const CHUNK_ENVELOPE_BYTES_MAX = 32;
/** After a chunk that compresses to more than this share of its size, the next few are stored uncompressed. */
const POOR_RATIO = 0.8;
const SKIPPED_CHUNKS = 32;

/** From what the key of a new file is derived; undefined when it is not sealed. */
export function newSeal({ keyring, randomBytes }: SnapshotEnvelope): SealedWith | undefined {
  return keyring === undefined ? undefined : { keyId: keyring.newest.id, salt: randomBytes(SALT_BYTES) };
}

/**
 * The chunks of one file: packed, and sealed if the file is. The number of a chunk is that of its frame; its place is
 * the header of the file, so that neither chunks nor headers of two files can be mixed.
 */
export class ChunkCodec {
  readonly #envelope: SnapshotEnvelope;
  readonly #sealer: Sealer | undefined;
  readonly #header: Uint8Array;
  #chunksToSkip = 0;

  /** @param header the payload of the header's frame */
  constructor(envelope: SnapshotEnvelope, sealer: Sealer | undefined, header: Uint8Array) {
    this.#envelope = envelope;
    this.#sealer = sealer;
    this.#header = header;
  }

  /**
   * Of the file `file` with this header.
   * @throws {StorageError} `KEY_MISSING`, `NOT_SEALED`
   */
  static of(
    file: string,
    { clusterId, sealedWith }: { readonly clusterId: string; readonly sealedWith: SealedWith | undefined },
    header: Uint8Array,
    envelope: SnapshotEnvelope,
  ): ChunkCodec {
    const { keyring } = envelope;
    if (sealedWith === undefined) {
      if (keyring !== undefined) throw new StorageError({ code: 'NOT_SEALED', file });
      return new ChunkCodec(envelope, undefined, header);
    }
    const { keyId, salt } = sealedWith;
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
    return this.#sealer?.seal(number, this.#header, packed) ?? packed;
  }

  /** The chunk, or what is wrong with it. Several calls may be in flight. */
  async decode(stored: Uint8Array, number: number): Promise<Uint8Array | string> {
    const packed = this.#sealer === undefined ? stored : this.#sealer.open(number, this.#header, stored);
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

import { setCounter, viewOf } from '../bytes/bytes.ts';
import { type Cipher, TAG_BYTES } from '../envelope/cipher.ts';
import { type KeyDerivation, type Keyring, type MasterKey, SALT_BYTES } from '../envelope/keyring.ts';
import { StorageError } from '../errors.ts';
import { CHECKED_HEADER_BYTES, RECORD_HEADER_BYTES, type RecordHeader } from './log-record.ts';

/**
 * Encrypts each record's metadata and data together, with a key specific to the segment. The nonce is the record's
 * sequence, and the associated data is its header and offset, so no record can be changed, moved or substituted. The
 * record's checksum covers its header and encrypted metadata, so recovery can verify those without decrypting when it
 * distinguishes a torn write from damage.
 */
export class SegmentCipher implements KeyDerivation {
  readonly keyId: string;
  readonly salt: Uint8Array;
  readonly #cipher: Cipher;
  /** The offset of each record, ascending. Reading an entry requires decrypting its whole record. */
  readonly #starts: number[] = [];

  private constructor(key: MasterKey, salt: Uint8Array, clusterId: string) {
    this.keyId = key.id;
    this.salt = salt;
    this.#cipher = key.sealer(salt, `log segment of ${clusterId}`);
  }

  /** Creates the cipher for a new segment. */
  static begin(key: MasterKey, clusterId: string, randomBytes: (count: number) => Uint8Array): SegmentCipher {
    return new SegmentCipher(key, randomBytes(SALT_BYTES), clusterId);
  }

  /**
   * Returns the cipher for an existing segment, or undefined if the segment is unencrypted and no keyring is given.
   * @throws {StorageError} `KEY_MISSING`, `NOT_SEALED`
   */
  static of(
    file: string,
    { keyDerivation, clusterId }: { readonly keyDerivation: KeyDerivation | undefined; readonly clusterId: string },
    keyring: Keyring | undefined,
  ): SegmentCipher | undefined {
    if (keyDerivation === undefined) {
      if (keyring !== undefined) throw new StorageError({ code: 'NOT_SEALED', file });
      return undefined;
    }
    const { keyId, salt } = keyDerivation;
    if (keyring === undefined) throw new StorageError({ code: 'KEY_MISSING', file, keyId, givenKeyIds: [] });
    return new SegmentCipher(keyring.key(keyId, file), salt, clusterId);
  }

  /**
   * Encrypts a record's metadata in place. Its header must be complete except for the checksum.
   * @returns the encrypted data and the tag, to be written after the metadata
   */
  encrypt(record: Uint8Array, data: readonly Uint8Array[], sequence: number, offset: number): Uint8Array[] {
    const meta = record.subarray(RECORD_HEADER_BYTES);
    const [encryptedMeta = meta, ...following] = this.#cipher.seal(sequence, aadOf(record, offset), [meta, ...data]);
    meta.set(encryptedMeta);
    this.note(offset);
    return following;
  }

  /**
   * Returns the decrypted metadata and data, or undefined if the record was changed or moved. `record` must extend from
   * the header through the authentication tag.
   */
  decrypt(record: Uint8Array, { sequence }: RecordHeader, offset: number): Uint8Array | undefined {
    return this.#cipher.open(sequence, aadOf(record, offset), record.subarray(RECORD_HEADER_BYTES));
  }

  /** Registers a record's offset. Offsets must ascend. */
  note(offset: number): void {
    this.#starts.push(offset);
  }

  /** Where the record that covers `offset` begins. */
  recordStart(offset: number): number {
    let low = 0;
    let high = this.#starts.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#starts[middle] ?? 0) <= offset) low = middle + 1;
      else high = middle;
    }
    return this.#starts[low - 1] ?? 0;
  }
}

/** Size of a whole record without its padding. */
export function encryptedSizeBytes({ metaBytes, dataBytes }: RecordHeader): number {
  return RECORD_HEADER_BYTES + metaBytes + dataBytes + TAG_BYTES;
}

function aadOf(record: Uint8Array, offset: number): Uint8Array {
  const aad = new Uint8Array(CHECKED_HEADER_BYTES + 8);
  aad.set(record.subarray(0, CHECKED_HEADER_BYTES));
  setCounter(viewOf(aad), CHECKED_HEADER_BYTES, offset);
  return aad;
}

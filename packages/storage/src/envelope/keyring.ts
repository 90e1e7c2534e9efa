import { createHmac, createSecretKey, hkdfSync, type KeyObject } from 'node:crypto';
import { StorageError } from '../errors.ts';
import { Cipher } from './cipher.ts';

export const MASTER_KEY_BYTES = 32;
export const KEY_ID_BYTES = 8;
/** A random salt is chosen for each file and each start of the storage engine, so that no two share a derived key. */
export const SALT_BYTES = 32;

/** The inputs from which a file's key is derived. */
export interface KeyDerivation {
  readonly keyId: string;
  readonly salt: Uint8Array;
}

/**
 * One secret from the key file. It never encrypts data directly: each file's key is derived from it with a random salt
 * (HKDF with SHA-256, RFC 5869).
 */
export class MasterKey {
  /** A fingerprint of the secret, as 16 hexadecimal digits. */
  readonly id: string;
  readonly #secret: KeyObject;

  constructor(secret: Uint8Array) {
    if (secret.length !== MASTER_KEY_BYTES) throw new RangeError(`a key must be ${MASTER_KEY_BYTES} bytes long`);
    this.#secret = createSecretKey(secret);
    this.id = createHmac('sha256', this.#secret)
      .update('holdfast key id')
      .digest('hex')
      .slice(0, 2 * KEY_ID_BYTES);
  }

  /** The ID as stored in files. */
  get idBytes(): Uint8Array {
    return Buffer.from(this.id, 'hex');
  }

  /**
   * Derives the cipher for one file from that file's salt.
   * @param purpose a label such as `snapshot of CLUSTER_ID`. Different labels give unrelated keys.
   */
  sealer(salt: Uint8Array, purpose: string): Cipher {
    const key = hkdfSync('sha256', this.#secret, salt, `holdfast ${purpose}`, MASTER_KEY_BYTES);
    return new Cipher(createSecretKey(new Uint8Array(key)));
  }
}

/** A node's keys. The newest encrypts, and all decrypt. They can be replaced while the node runs. */
export class Keyring {
  #keys: readonly MasterKey[];

  /** @param keys oldest first, at least one */
  constructor(keys: readonly MasterKey[]) {
    this.#keys = keys;
  }

  get newest(): MasterKey {
    const newest = this.#keys.at(-1);
    if (newest === undefined) throw new RangeError('a keyring needs a key');
    return newest;
  }

  get ids(): readonly string[] {
    return this.#keys.map(({ id }) => id);
  }

  /** @param keys oldest first */
  replace(keys: readonly MasterKey[]): void {
    this.#keys = keys;
  }

  /** Returns the key that `file` was encrypted with. @throws {StorageError} `KEY_MISSING` */
  key(id: string, file: string): MasterKey {
    const found = this.#keys.find((key) => key.id === id);
    if (found === undefined) throw new StorageError({ code: 'KEY_MISSING', file, keyId: id, givenKeyIds: this.ids });
    return found;
  }
}

/** Formats a stored key ID. Undefined for all zeros, which mark an unencrypted file. */
export function keyIdOf(bytes: Uint8Array): string | undefined {
  return bytes.every((byte) => byte === 0) ? undefined : Buffer.from(bytes).toString('hex');
}

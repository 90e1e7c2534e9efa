import { createCipheriv, createDecipheriv, type KeyObject } from 'node:crypto';
import { plainView, setCounter, viewOf } from '../bytes/bytes.ts';

/** The size of an AES-256-GCM authentication tag. */
export const TAG_BYTES = 16;
const ALGORITHM = 'aes-256-gcm';
const NONCE_BYTES = 12;
const nothing = new Uint8Array(0);

/**
 * Encrypts and decrypts with one key. The nonce is a counter (48 bits suffice for any file), which the caller must
 * never reuse under the same key. A new key is therefore derived for every file and every start of the storage engine.
 */
export class Cipher {
  readonly #key: KeyObject;

  constructor(key: KeyObject) {
    this.#key = key;
  }

  /**
   * Returns the encrypted parts, with unchanged lengths, followed by the authentication tag.
   * @param aad associated data to authenticate, such as a location, so that a moved ciphertext fails to decrypt
   */
  seal(number: number, aad: Uint8Array, parts: readonly Uint8Array[]): Uint8Array[] {
    const cipher = createCipheriv(ALGORITHM, this.#key, nonceOf(number), { authTagLength: TAG_BYTES });
    cipher.setAAD(aad);
    const encrypted: Uint8Array[] = parts.map((part) => cipher.update(part));
    cipher.final();
    encrypted.push(cipher.getAuthTag());
    return encrypted;
  }

  /** Returns the plaintext, or undefined if the ciphertext, nonce or associated data differs from the original. */
  open(number: number, aad: Uint8Array, encrypted: Uint8Array): Uint8Array | undefined {
    const end = encrypted.length - TAG_BYTES;
    if (end < 0) return undefined;
    const decipher = createDecipheriv(ALGORITHM, this.#key, nonceOf(number), { authTagLength: TAG_BYTES });
    decipher.setAAD(aad);
    decipher.setAuthTag(encrypted.subarray(end));
    const plaintext = end === 0 ? nothing : plainView(decipher.update(encrypted.subarray(0, end)));
    try {
      decipher.final();
    } catch {
      return undefined;
    }
    return plaintext;
  }
}

function nonceOf(number: number): Uint8Array {
  const nonce = new Uint8Array(NONCE_BYTES);
  setCounter(viewOf(nonce), NONCE_BYTES - 8, number);
  return nonce;
}

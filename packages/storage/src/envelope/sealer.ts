import { createCipheriv, createDecipheriv, type KeyObject } from 'node:crypto';
import { plainView, setCounter, viewOf } from '../bytes/bytes.ts';

/** The size of an AES-256-GCM authentication tag. */
export const TAG_BYTES = 16;
const CIPHER = 'aes-256-gcm';
const NONCE_BYTES = 12;
const NOTHING = new Uint8Array(0);

/**
 * Encrypts and decrypts with one key. The nonce is a counter (48 bits suffice for any file), which the caller must
 * never reuse under the same key. Every file and every start therefore derives its own key.
 */
export class Sealer {
  readonly #key: KeyObject;

  constructor(key: KeyObject) {
    this.#key = key;
  }

  /**
   * Returns the encrypted parts, with unchanged lengths, followed by the tag.
   * @param aad associated data that identifies the location. Decryption fails at any other.
   */
  seal(number: number, place: Uint8Array, parts: readonly Uint8Array[]): Uint8Array[] {
    const cipher = createCipheriv(CIPHER, this.#key, nonceOf(number), { authTagLength: TAG_BYTES });
    cipher.setAAD(place);
    const sealed: Uint8Array[] = parts.map((part) => cipher.update(part));
    cipher.final();
    sealed.push(cipher.getAuthTag());
    return sealed;
  }

  /** Returns the plaintext, or undefined if the ciphertext, nonce or associated data differs from the original. */
  open(number: number, place: Uint8Array, sealed: Uint8Array): Uint8Array | undefined {
    const end = sealed.length - TAG_BYTES;
    if (end < 0) return undefined;
    const decipher = createDecipheriv(CIPHER, this.#key, nonceOf(number), { authTagLength: TAG_BYTES });
    decipher.setAAD(place);
    decipher.setAuthTag(sealed.subarray(end));
    const opened = end === 0 ? NOTHING : plainView(decipher.update(sealed.subarray(0, end)));
    try {
      decipher.final();
    } catch {
      return undefined;
    }
    return opened;
  }
}

function nonceOf(number: number): Uint8Array {
  const nonce = new Uint8Array(NONCE_BYTES);
  setCounter(viewOf(nonce), NONCE_BYTES - 8, number);
  return nonce;
}

import { compareBytes } from '@holdfast/base';
import { invalid, REVOKED_TOKENS_MAX, type Verifier } from '@holdfast/protocol';

/** Half of a `storedKey`, which is a hash. That tells tokens apart, and is of no use for authentication. */
const FINGERPRINT_BYTES = 16;

/** The fingerprints of the latest tokens that have left the token table, oldest first. */
export class RevokedTokens {
  #bytes: Uint8Array;

  /** @throws {RequestError} VALIDATION */
  constructor(bytes: Uint8Array = new Uint8Array(0)) {
    if (bytes.length % FINGERPRINT_BYTES !== 0) throw invalid('the list of revoked tokens is incomplete', '');
    // Copied: the bytes are a view on a checkpoint or a snapshot chunk.
    this.#bytes = new Uint8Array(bytes);
  }

  export(): Uint8Array {
    return this.#bytes;
  }

  has({ storedKey }: Verifier): boolean {
    const [bytes, fingerprint] = [this.#bytes, storedKey.subarray(0, FINGERPRINT_BYTES)];
    for (let at = 0; at < bytes.length; at += FINGERPRINT_BYTES) {
      if (bytes[at] === fingerprint[0] && compareBytes(bytes.subarray(at, at + FINGERPRINT_BYTES), fingerprint) === 0)
        return true;
    }
    return false;
  }

  /** Never fails: at the limit, it forgets the oldest token. */
  add({ storedKey }: Verifier): void {
    const kept = this.#bytes.subarray(-(REVOKED_TOKENS_MAX - 1) * FINGERPRINT_BYTES);
    this.#bytes = new Uint8Array(kept.length + FINGERPRINT_BYTES);
    this.#bytes.set(kept);
    this.#bytes.set(storedKey.subarray(0, FINGERPRINT_BYTES), kept.length);
  }
}

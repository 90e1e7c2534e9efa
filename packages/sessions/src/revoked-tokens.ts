import { compareBytes } from '@holdfast/base';
import { invalid, REVOKED_TOKENS_MAX, TOKEN_FINGERPRINT_BYTES, type Verifier } from '@holdfast/protocol';

/** The fingerprints of the latest tokens that have left the token table, oldest first. */
export class RevokedTokens {
  #bytes: Uint8Array;

  /** @throws {RequestError} VALIDATION */
  constructor(bytes: Uint8Array = new Uint8Array(0)) {
    if (bytes.length % TOKEN_FINGERPRINT_BYTES !== 0) throw invalid('the list of revoked tokens is incomplete', '');
    // Copied: the bytes are a view on a checkpoint or a snapshot chunk.
    this.#bytes = new Uint8Array(bytes);
  }

  export(): Uint8Array {
    return this.#bytes;
  }

  has(token: Verifier): boolean {
    const [bytes, fingerprint] = [this.#bytes, fingerprintOf(token)];
    for (let at = 0; at < bytes.length; at += TOKEN_FINGERPRINT_BYTES) {
      if (
        bytes[at] === fingerprint[0] &&
        compareBytes(bytes.subarray(at, at + TOKEN_FINGERPRINT_BYTES), fingerprint) === 0
      )
        return true;
    }
    return false;
  }

  /** Never fails: at the limit, it forgets the oldest token. */
  add(token: Verifier): void {
    this.#keepNewest([this.#bytes, fingerprintOf(token)]);
  }

  /** Adds the fingerprints from a backup. They count as the oldest, so that they displace none of this cluster's. */
  inherit(fingerprints: Uint8Array): void {
    const all = new Set(hexListOf(fingerprints));
    for (const known of hexListOf(this.#bytes)) all.delete(known);
    this.#keepNewest([Buffer.from([...all].join(''), 'hex'), this.#bytes]);
  }

  #keepNewest(parts: readonly Uint8Array[]): void {
    this.#bytes = new Uint8Array(Buffer.concat(parts).subarray(-REVOKED_TOKENS_MAX * TOKEN_FINGERPRINT_BYTES));
  }
}

export function fingerprintOf({ storedKey }: Verifier): Uint8Array {
  return storedKey.subarray(0, TOKEN_FINGERPRINT_BYTES);
}

function hexListOf(fingerprints: Uint8Array): string[] {
  return (
    Buffer.from(fingerprints)
      .toString('hex')
      .match(new RegExp(`.{${2 * TOKEN_FINGERPRINT_BYTES}}`, 'g')) ?? []
  );
}

import { createHash } from 'node:crypto';
import { legacyLimits, utf8Bytes } from '@holdfast/protocol';

/** Maps a store's session IDs to their IDs in the cluster. */
export class SessionIds {
  readonly prefix: string;
  readonly #isHashed: boolean;

  constructor(prefix: string, isHashed: boolean) {
    this.prefix = prefix;
    this.#isHashed = isHashed;
  }

  /**
   * Returns the session's ID in the cluster. An ID that is invalid, or over 512 bytes with the prefix, is always
   * hashed, so that arbitrary text in a cookie reads as a missing session instead of causing an error.
   */
  of(sessionId: string): string {
    if (this.#isHashed) return this.prefix + createHash('sha256').update(sessionId).digest('base64url');
    const id = this.prefix + sessionId;
    if (id !== '' && utf8Bytes(id) <= legacyLimits.idBytesMax && id.isWellFormed()) return id;
    return this.prefix + createHash('sha256').update(sessionId, 'utf16le').digest('base64url');
  }

  /** Strips the prefix, leaving the session ID or its hash. */
  sessionIdOf(id: string): string {
    return id.slice(this.prefix.length);
  }

  /** The list filter that matches all sessions of the store. */
  get filter(): { readonly prefix?: string } {
    return this.prefix === '' ? {} : { prefix: this.prefix };
  }
}

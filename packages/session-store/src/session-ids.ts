import { createHash } from 'node:crypto';
import { legacyLimits, utf8Bytes } from '@holdfast/protocol';

/** What the cluster calls the sessions of one store. */
export class SessionIds {
  readonly prefix: string;
  readonly #isHashed: boolean;

  constructor(prefix: string, isHashed: boolean) {
    this.prefix = prefix;
    this.#isHashed = isHashed;
  }

  /**
   * The digest stands for an invalid id or one over 512 bytes, too: any text may come in a cookie, and is the id of a
   * session that is not there, no error.
   */
  of(sessionId: string): string {
    if (this.#isHashed) return this.prefix + createHash('sha256').update(sessionId).digest('base64url');
    const id = this.prefix + sessionId;
    if (id !== '' && utf8Bytes(id) <= legacyLimits.idBytesMax && id.isWellFormed()) return id;
    return this.prefix + createHash('sha256').update(sessionId, 'utf16le').digest('base64url');
  }

  /** Of what the cluster calls it: the session id, or its digest. */
  sessionIdOf(id: string): string {
    return id.slice(this.prefix.length);
  }

  /** For lists of all sessions of the store. */
  get filter(): { readonly prefix?: string } {
    return this.prefix === '' ? {} : { prefix: this.prefix };
  }
}

/** The tokens of the cluster, oldest first. An expired token stays until its name is reused or the table is full. */
import { compareBytes } from '@holdfast/base';
import {
  type CreateTokenCommand,
  type Fields,
  invalid,
  isTokenExpired,
  type Packed,
  parts,
  RequestError,
  type RevokeTokenCommand,
  revokedToken,
  TOKENS_MAX,
  type TokenInfo,
  type TokenRecord,
  tokenRecordPart,
} from '@holdfast/protocol';
import { fingerprintOf, RevokedTokens } from './revoked-tokens.ts';

export class TokenTable {
  readonly #byName = new Map<string, TokenRecord>();

  /** @throws {RequestError} VALIDATION */
  static import(fields: Fields): TokenTable {
    const table = new TokenTable();
    while (fields.left > 0) table.#add(tokenRecordPart.read(fields, 'token'));
    return table;
  }

  export(): Packed {
    return parts.valuesOf(parts.each(tokenRecordPart), [...this.#byName.values()]);
  }

  get(name: string): TokenRecord | undefined {
    return this.#byName.get(name);
  }

  /** Lists the tokens without their authentication keys. */
  list(): TokenInfo[] {
    return Array.from(this.#byName.values(), ({ storedKey: _stored, serverKey: _server, ...info }) => info);
  }

  /**
   * @param revoked undefined if the active version does not remember revoked tokens
   * @throws {RequestError} VALIDATION, before anything is changed
   */
  create(command: CreateTokenCommand, timeMs: number, revoked: RevokedTokens | undefined): TokenInfo {
    const { name, role, prefix, db, validMs, storedKey, serverKey } = command;
    const hasExpired = (token: TokenRecord): boolean =>
      isTokenExpired(token, timeMs) && compareBytes(token.storedKey, storedKey) === 0;
    if (revoked !== undefined && (revoked.has(command) || [...this.#byName.values()].some(hasExpired)))
      throw new RequestError(revokedToken);
    const existing = this.#byName.get(name);
    if (existing !== undefined && !isTokenExpired(existing, timeMs)) {
      throw invalid(
        `a token named ${name} already exists`,
        `use another name, or first run: holdfast token revoke ${name}`,
      );
    }
    this.#remove(name, revoked);
    if (this.#byName.size >= TOKENS_MAX) {
      const expired = this.list().find((token) => isTokenExpired(token, timeMs));
      if (expired === undefined) throw invalid(`the limit of ${TOKENS_MAX} tokens is reached`, 'revoke unused tokens');
      this.#remove(expired.name, revoked);
    }
    const info = { name, role, prefix, db, createdAt: timeMs, expiresAt: validMs === null ? null : timeMs + validMs };
    this.#add({ ...info, storedKey, serverKey });
    return info;
  }

  revoke({ name }: RevokeTokenCommand, revoked: RevokedTokens | undefined): { readonly revoked: boolean } {
    return { revoked: this.#remove(name, revoked) };
  }

  /** Revokes the tokens that a backup knows as revoked, whether they are listed here or not. */
  revokeAll(fingerprints: Uint8Array, revoked: RevokedTokens): void {
    const inherited = new RevokedTokens(fingerprints);
    revoked.inherit(fingerprints);
    for (const token of this.#byName.values()) if (inherited.has(token)) this.#byName.delete(token.name);
  }

  /** A copy for a full backup. It verifies no client and proves no node, but a replayed revocation finds its fingerprint. */
  withoutVerifiers(): TokenTable {
    const table = new TokenTable();
    for (const token of this.#byName.values())
      table.#add({ ...token, storedKey: fingerprintOf(token), serverKey: new Uint8Array(0) });
    return table;
  }

  #remove(name: string, revoked: RevokedTokens | undefined): boolean {
    const token = this.#byName.get(name);
    if (token !== undefined) revoked?.add(token);
    return this.#byName.delete(name);
  }

  #add(token: TokenRecord): void {
    // Copied: the keys are views on a log entry or a snapshot chunk.
    const keys = { storedKey: new Uint8Array(token.storedKey), serverKey: new Uint8Array(token.serverKey) };
    this.#byName.set(token.name, { ...token, ...keys });
  }
}

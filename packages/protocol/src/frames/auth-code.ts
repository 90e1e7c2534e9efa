/** Auth codes show knowledge of a token without sending it. They are HMACs keyed by the token's SHA-256. */
import { createHash, createHmac, timingSafeEqual } from 'node:crypto';

/**
 * HMAC-SHA-256 over the parts, each prefixed with its length so that the input is unambiguous. Handshakes include the
 * sender's role as a part, which prevents reflection attacks.
 */
export function computeAuthCode(token: Uint8Array, ...parts: readonly (Uint8Array | string)[]): Uint8Array {
  const hmac = createHmac('sha256', createHash('sha256').update(token).digest());
  for (const part of parts) {
    const bytes = typeof part === 'string' ? Buffer.from(part, 'utf8') : part;
    const length = Buffer.alloc(4);
    length.writeUInt32BE(bytes.length);
    hmac.update(length).update(bytes);
  }
  return new Uint8Array(hmac.digest());
}

export function verifyAuthCode(
  token: Uint8Array,
  given: Uint8Array,
  ...parts: readonly (Uint8Array | string)[]
): boolean {
  return isSameAuthCode(given, computeAuthCode(token, ...parts));
}

/** Compares in constant time. */
export function isSameAuthCode(given: Uint8Array, expected: Uint8Array): boolean {
  return given.length === expected.length && timingSafeEqual(given, expected);
}

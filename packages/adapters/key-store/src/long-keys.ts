/**
 * Keys over 512 bytes, or with an unpaired surrogate, are stored under their hash. Changing this rule would make keys
 * that are already stored unreachable.
 */
import { createHash } from 'node:crypto';
import { legacyLimits } from '@holdfast/protocol';

const MARK = '#holdfast-sha256=';
const hashed = /#holdfast-sha256=[\w-]{43}$/;
const HEAD_BYTES_MAX = legacyLimits.idBytesMax - MARK.length - 43;

/** Returns the ID under which a key is stored: the key itself, unless it must be hashed. */
export function idOf(key: string): string {
  // A key that resembles a hashed ID is hashed too, so that no two keys share an ID.
  if (Buffer.byteLength(key) <= legacyLimits.idBytesMax && !/\p{Surrogate}/u.test(key) && !isHashed(key)) return key;
  // Hash the key as JSON, which escapes the unpaired surrogates that UTF-8 cannot encode.
  return headOf(key) + MARK + createHash('sha256').update(JSON.stringify(key)).digest('base64url');
}

export function isHashed(id: string): boolean {
  return hashed.test(id);
}

/** Returns the leading part of `text` that a hashed ID preserves, so that prefix listings find hashed keys too. */
export function headOf(text: string): string {
  const bytes = Buffer.from(text);
  if (bytes.length <= HEAD_BYTES_MAX) return bytes.toString();
  let end = HEAD_BYTES_MAX;
  // Do not cut within a UTF-8 character.
  while (((bytes[end] ?? 0) & 0xc0) === 0x80) end -= 1;
  return bytes.toString('utf8', 0, end);
}

/** Keys over 512 bytes, or with half of a surrogate pair, are stored under their hash. Stored ids depend on this rule. */
import { createHash } from 'node:crypto';
import { legacyLimits } from '@holdfast/protocol';

const mark = '#holdfast-sha256=';
const hashed = /#holdfast-sha256=[\w-]{43}$/;
const headBytesMax = legacyLimits.idBytesMax - mark.length - 43;

/** The session id of a key: the key itself wherever that can be one. */
export function idOf(key: string): string {
  // What looks like a hash is hashed too, so that no two keys share an id.
  if (Buffer.byteLength(key) <= legacyLimits.idBytesMax && !/\p{Surrogate}/u.test(key) && !isHashed(key)) return key;
  // JSON writes half of a surrogate pair as its number; UTF-8 has no form for it.
  return headOf(key) + mark + createHash('sha256').update(JSON.stringify(key)).digest('base64url');
}

export function isHashed(id: string): boolean {
  return hashed.test(id);
}

/** How the ids of all keys begin that begin with `text`: hashed ids begin as their keys do, so that lists find them. */
export function headOf(text: string): string {
  const bytes = Buffer.from(text);
  if (bytes.length <= headBytesMax) return bytes.toString();
  let end = headBytesMax;
  // Not in the middle of a character.
  while (((bytes[end] ?? 0) & 0xc0) === 0x80) end -= 1;
  return bytes.toString('utf8', 0, end);
}

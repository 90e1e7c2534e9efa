/**
 * Converts between Redis keys and session IDs. A text key in database 0 is its own ID, so every tool shows it
 * unchanged. Keys in other databases, and keys that are not valid IDs, are prefixed with a control character.
 */

import { isUtf8 } from 'node:buffer';
import { StringDecoder } from 'node:string_decoder';
import { BYTES_SIGN, bytesOfName, PLAIN_BYTES_MAX, prefixOf, textAt } from '@holdfast/protocol';
import { Abort } from '../execution/interruptions.ts';
import { KEY_BYTES_MAX } from '../protocol/limits.ts';

export { DATABASE_SIGN, DATABASES_MAX, databaseOf, keyOf, prefixOf } from '@holdfast/protocol';

const FIRST_SIGN = 0x10;
const LAST_SIGN = 0x11;

/** @throws {ReplyError} for a key that is too long */
export function idOf(database: number, key: Buffer): string {
  if (key.length > KEY_BYTES_MAX) throw new Abort(`ERR key is too long: the limit is ${KEY_BYTES_MAX} bytes`);
  const name = nameOf(key);
  if (key.length <= PLAIN_BYTES_MAX || !name.startsWith(BYTES_SIGN)) return prefixOf(database) + name;
  return prefixOf(database) + name.slice(0, 1 + PLAIN_BYTES_MAX) + key.toString('base64url', PLAIN_BYTES_MAX);
}

function nameOf(key: Buffer): string {
  const first = key[0] ?? FIRST_SIGN;
  const isSign = first === FIRST_SIGN || first === LAST_SIGN;
  return (isSign ? undefined : textAt(key, 0, key.length)) ?? BYTES_SIGN + key.toString('latin1');
}

/** Disjoint ID prefixes that cover the keys that begin with `start`. Other keys may match too. */
export function prefixesOf(database: number, start: Buffer): readonly string[] {
  const prefix = prefixOf(database);
  const asBytes = prefix + BYTES_SIGN + start.toString('latin1', 0, PLAIN_BYTES_MAX);
  // The decoder omits an incomplete last character, which a text key may complete.
  const text = new StringDecoder().write(start);
  if (!isUtf8(start.subarray(0, Buffer.byteLength(text)))) return [asBytes];
  return asBytes.startsWith(prefix + text) ? [prefix + text] : [prefix + text, asBytes];
}

/** How non-Redis ("native") clients store the field name `__proto__`. */
const ESCAPED_PROTO = '__proto__\ufffd\u{10e000}';

/**
 * Converts a hash field to the text under which it is stored, escaping binary names as for keys.
 * @param isStored whether the hash has a field of this name. Native clients or earlier releases may have stored the
 *   field without escaping, and it then keeps that name.
 */
export function fieldNameOf(field: Buffer, isStored?: (name: string) => boolean): string {
  const name = nameOf(field);
  if (name === '__proto__') return isStored?.(name) ? name : ESCAPED_PROTO;
  if (name === ESCAPED_PROTO) return BYTES_SIGN + field.toString('latin1');
  const plain = (field[0] ?? FIRST_SIGN) === FIRST_SIGN ? textAt(field, 0, field.length) : undefined;
  return plain !== undefined && isStored?.(plain) ? plain : name;
}

/** False if `fieldOf` returns these bytes for the name that they encode. */
export function mayBeEscaped(name: Buffer): boolean {
  return name[0] === LAST_SIGN || name[0] === ESCAPED_PROTO.charCodeAt(0);
}

export function fieldOf(name: string): Buffer {
  return bytesOfName(name === ESCAPED_PROTO ? '__proto__' : name);
}

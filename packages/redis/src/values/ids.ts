/**
 * Converts between Redis keys and session IDs. A text key in database 0 is its own ID, so every tool shows it
 * unchanged. Keys in other databases, and keys that are not valid IDs, are prefixed with a control character.
 */

import { isUtf8 } from 'node:buffer';
import { StringDecoder } from 'node:string_decoder';
import { legacyLimits, textAt } from '@holdfast/protocol';
import { Abort } from '../execution/interruptions.ts';
import { KEY_BYTES_MAX } from '../protocol/limits.ts';

export const DATABASES_MAX = 16;

/** Starts an ID outside database 0. The database number and a colon follow. */
export const DATABASE_SIGN = '\u0010';
/** Marks a binary key, whose bytes follow as Latin-1. */
const BYTES_SIGN = '\u0011';
/** A binary key's bytes beyond this length are encoded in base64url, because Latin-1 can double in size as UTF-8. */
const PLAIN_BYTES_MAX = legacyLimits.idBytesMax;
const FIRST_SIGN = 0x10;
const LAST_SIGN = 0x11;

/** The ID prefix of a database. IDs in database 0 begin with anything but `DATABASE_SIGN`. */
export function prefixOf(database: number): string {
  return database === 0 ? '' : `${DATABASE_SIGN}${database}:`;
}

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

/**
 * The database of an ID. NaN if it starts with `DATABASE_SIGN` but names no database, which only non-Redis clients can
 * cause.
 */
export function databaseOf(id: string): number {
  if (!id.startsWith(DATABASE_SIGN)) return 0;
  const database = Number.parseInt(id.slice(1, 3), 10);
  return database > 0 && database < DATABASES_MAX && id.startsWith(prefixOf(database)) ? database : Number.NaN;
}

/** The key of an id; undefined when it belongs to another database. */
export function keyOf(database: number, id: string): Buffer | undefined {
  const prefix = prefixOf(database);
  if (!id.startsWith(prefix) || (database === 0 && id.startsWith(DATABASE_SIGN))) return undefined;
  const name = id.slice(prefix.length);
  if (name.length <= 1 + PLAIN_BYTES_MAX || !name.startsWith(BYTES_SIGN)) return bytesOf(name);
  return Buffer.concat([
    bytesOf(name.slice(0, 1 + PLAIN_BYTES_MAX)),
    Buffer.from(name.slice(1 + PLAIN_BYTES_MAX), 'base64url'),
  ]);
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

export function fieldOf(name: string): Buffer {
  return bytesOf(name === ESCAPED_PROTO ? '__proto__' : name);
}

function bytesOf(name: string): Buffer {
  return name.startsWith(BYTES_SIGN) ? Buffer.from(name.slice(1), 'latin1') : Buffer.from(name, 'utf8');
}

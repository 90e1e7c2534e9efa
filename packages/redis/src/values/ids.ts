/**
 * Keys of Redis as ids of sessions, both ways. A key that is text is its own id, so that every tool shows it as it is. Other
 * databases than 0, and keys that no id can be, have a sign before them which no application types.
 */

import { isUtf8 } from 'node:buffer';
import { legacyLimits, textAt } from '@holdfast/protocol';
import { Abort } from '../execution/interruptions.ts';
import { keyBytesMax } from '../protocol/limits.ts';

export const databasesMax = 16;

/** Stands before the number of a database and a colon. */
export const databaseSign = '\u0010';
/** Stands before the bytes of a key, one character for each. */
const bytesSign = '\u0011';
/** Beyond these bytes a binary key continues in base64url, which takes at most 4 bytes of UTF-8 for 3 instead of 6. */
const plainBytesMax = legacyLimits.idBytesMax;
const firstSign = 0x10;
const lastSign = 0x11;

/** What the ids of all keys of a database begin with. Those of database 0 begin with anything but `databaseSign`. */
export function prefixOf(database: number): string {
  return database === 0 ? '' : `${databaseSign}${database}:`;
}

/** @throws {ReplyError} for a key that is too long */
export function idOf(database: number, key: Buffer): string {
  if (key.length > keyBytesMax) throw new Abort(`ERR key is too long: the limit is ${keyBytesMax} bytes`);
  const name = nameOf(key);
  if (key.length <= plainBytesMax || !name.startsWith(bytesSign)) return prefixOf(database) + name;
  return prefixOf(database) + name.slice(0, 1 + plainBytesMax) + key.toString('base64url', plainBytesMax);
}

function nameOf(key: Buffer): string {
  const first = key[0] ?? firstSign;
  const isSign = first === firstSign || first === lastSign;
  return (isSign ? undefined : textAt(key, 0, key.length)) ?? bytesSign + key.toString('latin1');
}

/** NaN for an id that a native client stored under `databaseSign`, but in no database. */
export function databaseOf(id: string): number {
  if (!id.startsWith(databaseSign)) return 0;
  const database = Number.parseInt(id.slice(1, 3), 10);
  return database > 0 && database < databasesMax && id.startsWith(prefixOf(database)) ? database : Number.NaN;
}

/** The key of an id; undefined when it belongs to another database. */
export function keyOf(database: number, id: string): Buffer | undefined {
  const prefix = prefixOf(database);
  if (!id.startsWith(prefix) || (database === 0 && id.startsWith(databaseSign))) return undefined;
  const name = id.slice(prefix.length);
  if (name.length <= 1 + plainBytesMax || !name.startsWith(bytesSign)) return bytesOf(name);
  return Buffer.concat([
    bytesOf(name.slice(0, 1 + plainBytesMax)),
    Buffer.from(name.slice(1 + plainBytesMax), 'base64url'),
  ]);
}

/** What ids begin with whose keys begin with `start`: as text, and as bytes. Other long binary keys may match too. */
export function prefixesOf(database: number, start: Buffer): readonly string[] {
  const prefix = prefixOf(database);
  if (start.length === 0) return [prefix];
  const asBytes = prefix + bytesSign + start.toString('latin1', 0, plainBytesMax);
  return isUtf8(start) ? [prefix + start.toString('utf8'), asBytes] : [asBytes];
}

/** How native clients store the field name `__proto__`. */
const escapedProto = '__proto__\ufffd\u{10e000}';

/**
 * Names of fields are stored as text too.
 * @param isStored finds a field that native clients or earlier releases stored under its plain name instead
 */
export function fieldNameOf(field: Buffer, isStored?: (name: string) => boolean): string {
  const name = nameOf(field);
  if (name === '__proto__') return isStored?.(name) ? name : escapedProto;
  if (name === escapedProto) return bytesSign + field.toString('latin1');
  const plain = (field[0] ?? firstSign) === firstSign ? textAt(field, 0, field.length) : undefined;
  return plain !== undefined && isStored?.(plain) ? plain : name;
}

export function fieldOf(name: string): Buffer {
  return bytesOf(name === escapedProto ? '__proto__' : name);
}

function bytesOf(name: string): Buffer {
  return name.startsWith(bytesSign) ? Buffer.from(name.slice(1), 'latin1') : Buffer.from(name, 'utf8');
}

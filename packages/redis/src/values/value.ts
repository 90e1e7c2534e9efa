/** Converts between session data and Redis values. */

import {
  type Collection,
  type CollectionKind,
  dataOfFields,
  decodeStored,
  encodeArray,
  readFields,
  textOfBytes,
} from '@holdfast/protocol';
import { ReplyError } from '../protocol/reply.ts';
import { fieldNameOf, fieldOf, mayBeEscaped } from './ids.ts';
import { NativeArray } from './native-array.ts';
import { decodeText, encodeString, encodeText, nativeText, textsIn } from './text-value.ts';

/** Encoded values by stored field name. Unchanged fields keep their original bytes. */
export type Hash = Map<string, Uint8Array>;
/** Set members, as Latin-1 strings. */
export type Members = Set<string>;
export type Value = Buffer | Hash | Members;

export type ValueType = 'string' | CollectionKind;

/** The placeholder value for members of sets and sorted sets, which have none. */
export const noValue = new Uint8Array(0);

/** Encodes a hash field's name as a paged collection stores it. */
export function encodeField(field: Buffer, tree?: Pick<Collection, 'has'>): Uint8Array {
  return encodeString(fieldNameOf(field, tree && ((name) => tree.has(encodeString(name)))));
}

export function decodeField(name: Uint8Array): Buffer {
  const text = decodeText(name);
  return mayBeEscaped(text) ? fieldOf(text.toString()) : text;
}

export function typeOf(data: Uint8Array): ValueType {
  const token = data[0] ?? 0xc0;
  if ((token >= 0x80 && token <= 0x8f) || token === 0xde || token === 0xdf) return 'hash';
  return (token >= 0x90 && token <= 0x9f) || token === 0xdc || token === 0xdd ? 'set' : 'string';
}

/**
 * A value with the exact bytes to store. Renaming or copying its key does not decode it, and so preserves its
 * MessagePack types.
 */
export class EncodedValue {
  readonly data: Uint8Array;
  /** The cached decoded form. Mutating it leaves `data` outdated, so the caller must then store `decoded` itself. */
  decoded: Value | undefined;

  constructor(data: Uint8Array) {
    this.data = data;
  }
}

export function decodeValue(data: Uint8Array): Value {
  const type = typeOf(data);
  if (type === 'string') return decodeText(data);
  return type === 'hash' ? decodeHash(data) : decodeSet(data);
}

/** @throws {RequestError} TOO_LARGE, only for a hash */
export function encodeValue(value: Value | EncodedValue): Uint8Array {
  if (value instanceof EncodedValue) return value.data;
  if (value instanceof Map) return dataOfFields(value);
  if (!(value instanceof Set)) return encodeText(value);
  const remainder = value instanceof NativeArray ? value.remainder() : undefined;
  if (remainder !== undefined) return remainder;
  return encodeArray(
    Array.from(value, (member) => {
      const bytes = Buffer.from(member, 'latin1');
      return textOfBytes(bytes) ?? bytes;
    }),
  );
}

function decodeHash(data: Uint8Array): Hash {
  const hash: Hash = new Map();
  try {
    for (const [name, { valueStart, end }] of readFields(data)) hash.set(name, data.subarray(valueStart, end));
  } catch {
    throw new ReplyError(
      'WRONGTYPE The session at this key is a map with non-string keys and cannot be used as a hash',
    );
  }
  return hash;
}

function decodeSet(data: Uint8Array): Members {
  // Read the members as raw bytes if possible: `decodeStored` would alter text that resembles its escape sequences for
  // lone surrogates.
  const texts = textsIn(data);
  if (texts !== undefined) return texts;
  const items = decodeStored(data);
  if (!Array.isArray(items))
    throw new ReplyError('WRONGTYPE The session at this key contains a list that cannot be decoded');
  const names = items.map((item: unknown) => nativeText(item).toString('latin1'));
  return new NativeArray(names, { data, names });
}

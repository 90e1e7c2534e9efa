/**
 * Codec combinators for requests and responses that are msgpack arrays. Each message lists its parts once, in wire
 * order, for both encoding and decoding. New parts must be appended.
 */

import { limits } from '../limits/limits.ts';
import { Fields } from './fields.ts';
import { decodeArray, encodeArray, type Packed, type PackLimits } from './pack.ts';

/** Encodes and decodes the body of a request or response. */
export interface Codec<T> {
  encode(value: T): Uint8Array;
  /**
   * @param what names the body in errors, such as `the touch command`
   * @throws {RequestError} VALIDATION; UPGRADE_REQUIRED for an unknown nested operation
   */
  decode(bytes: Uint8Array, what: string): T;
}

/** Maps a value to consecutive array elements. */
export interface Part<T> {
  write(value: T, to: Packed[]): void;
  /** @throws {RequestError} VALIDATION naming the part; UPGRADE_REQUIRED for an unknown operation or version */
  read(from: Fields, name: string): T;
}

export function single<T extends Packed>(read: (from: Fields, name: string) => T): Part<T> {
  return { write: (value, to) => void to.push(value), read };
}

export const text = single((from, name) => from.text(name));
export const textOrNull = single((from, name) => from.textOrNull(name));
export const texts: Part<readonly string[]> = single((from, name) => from.texts(name));
export const textsOrNull: Part<readonly string[] | null> = single((from, name) => from.textsOrNull(name));
export const integer = single((from, name) => from.integer(name));
export const integerOrNull = single((from, name) => from.integerOrNull(name));
export const number = single((from, name) => from.number(name));
export const boolean = single((from, name) => from.boolean(name));
export const bytes = single((from, name) => from.bytes(name));
export const bytesOrNull = single((from, name) => from.bytesOrNull(name));

export function choice<const T extends string>(...choices: readonly T[]): Part<T> {
  return single((from, name) => from.choice(name, choices));
}

export function choiceOrNull<const T extends string>(...choices: readonly T[]): Part<T | null> {
  return single((from, name) => from.choiceOrNull(name, choices));
}

/** An optional property, encoded as `null` when absent. */
export function optional<T>(part: Part<T | null>): Part<T | undefined> {
  return {
    write: (value, to) => part.write(value ?? null, to),
    read: (from, name) => part.read(from, name) ?? undefined,
  };
}

/** A property that is either true or absent. */
export const flag: Part<boolean | undefined> = {
  write: (value, to) => void to.push(value === true),
  read: (from, name) => from.boolean(name) || undefined,
};

/** An optional element at the end of an array, which earlier releases omit. */
export function trailing<T>(part: Part<T>): Part<T | undefined> {
  return {
    write: (value, to) => (value === undefined ? undefined : part.write(value, to)),
    read: (from, name) => (from.left === 0 ? undefined : part.read(from, name)),
  };
}

/** The properties of an object as consecutive elements, in the order of `parts`. */
export function members<T extends object>(parts: { readonly [K in keyof T]-?: Part<T[K]> }): Part<T> {
  const named = Object.entries(parts) as [string & keyof T, Part<unknown>][];
  return {
    write(value, to) {
      for (const [name, part] of named) part.write(value[name], to);
    },
    read(from) {
      const object: Partial<Record<keyof T, unknown>> = {};
      for (const [name, part] of named) {
        const value = part.read(from, name);
        if (value !== undefined) object[name] = value;
      }
      return object as T;
    },
  };
}

export function valuesOf<T>(part: Part<T>, value: T): Packed[] {
  const values: Packed[] = [];
  part.write(value, values);
  return values;
}

/** Wraps a part in a nested array. */
export function nested<T>(part: Part<T>): Part<T> {
  return {
    write: (value, to) => void to.push(valuesOf(part, value)),
    read(from, name) {
      const own = from.list(name);
      const value = part.read(own, name);
      own.end();
      return value;
    },
  };
}

export function nestedOrNull<T>(part: Part<T>): Part<T | null> {
  const own = nested(part);
  return {
    write: (value, to) => (value === null ? void to.push(null) : own.write(value, to)),
    read: (from, name) => (from.skipNull() ? null : own.read(from, name)),
  };
}

/** Repeats a part until the end of the enclosing array. */
export function each<T>(part: Part<T>, itemName = 'an item'): Part<readonly T[]> {
  return {
    write(values, to) {
      for (const value of values) part.write(value, to);
    },
    read(from) {
      const values: T[] = [];
      while (from.left > 0) values.push(part.read(from, itemName));
      return values;
    },
  };
}

/** An array with one nested array for each item. */
export function rows<T>(part: Part<T>, itemName?: string): Part<readonly T[]> {
  return nested(each(nested(part), itemName));
}

/** The codec of a request or response body that consists of one MessagePack array. */
function body<T>(part: Part<T>, packLimits?: PackLimits): Codec<T> {
  return {
    encode: (value) => encodeArray(valuesOf(part, value)),
    decode(packed, what) {
      const fields = new Fields(decodeArray(packed, what, packLimits), what);
      const value = part.read(fields, what);
      fields.end();
      return value;
    },
  };
}

/** Higher than `decodeArray`'s default limits, because responses that list sessions or events hold many small values. */
const responseLimits: PackLimits = { depthMax: 5, itemsMax: limits.listLimitMax * 32 };

export function response<A extends object>(parts: { readonly [K in keyof A]-?: Part<A[K]> }): Codec<A> {
  return body(members(parts), responseLimits);
}

export function request<R extends { readonly type: string }>(
  type: R['type'],
  parts: { readonly [K in keyof Omit<R, 'type'>]-?: Part<R[K]> },
  packLimits?: PackLimits,
): Codec<R> {
  // The type is not encoded, because the operation code before the body implies it.
  const typePart = { write: () => undefined, read: () => type };
  return body(
    members({ type: typePart, ...parts } as unknown as { readonly [K in keyof R]-?: Part<R[K]> }),
    packLimits,
  );
}

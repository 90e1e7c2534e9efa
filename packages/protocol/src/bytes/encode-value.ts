/** Encodes session data: JSON values, plus dates, bytes and 64-bit integers. */
import { types } from 'node:util';
import { invalid, problemOf } from '../errors.ts';
import { limits } from '../limits/limits.ts';
import { Packer } from './packer.ts';
import { DEEPER_KEY, storedName, storedText } from './stored-text.ts';
import { fieldPath } from './text.ts';

/** Must be given only results of `copyOf`: msgpackr encodes other classes wrongly, or leaks unrelated memory. */
const packer = new Packer({ useRecords: false, moreTypes: false, encodeUndefinedAsNil: true, useToJSON: false });

/** The most fields that msgpackr can encode from a plain object. A larger object must be passed as a Map. */
const OBJECT_FIELDS_MAX = 0xffff;
/**
 * The nesting levels that are encoded directly. A deeper subtree is embedded as bytes in a wrapper object. Servers
 * refuse more than `valueDepthMax` levels, of which two are reserved: one for that wrapper, and one for the enclosing
 * map if the value is stored as a field.
 */
const LEVELS_MAX = limits.valueDepthMax - 2;

/**
 * Encodes a value so that it decodes to an equal one, with three exceptions. Class instances become their `toJSON`
 * result or a plain object of their own fields. Undefined fields are omitted. Undefined in an array becomes null.
 * @param name the field that holds the value, for error messages
 * @throws {RequestError} VALIDATION for any other value that would change, with its path, such as `cart.items[3].when`
 */
export function encodeValue(value: unknown, name?: string): Uint8Array {
  try {
    const copy = copyOf(value, 1);
    if (copy === undefined) throw new Unstorable('undefined', 'use null, or omit the value');
    return packer.encode(copy);
  } catch (error) {
    const { what, hint, path } = error instanceof Unstorable ? error : unstorable(error);
    const where = fieldPath((name === undefined ? path : [...path, name]).reverse());
    throw invalid(`the session data cannot be stored: ${where || 'it'} is ${what}`, hint);
  }
}

class Unstorable extends Error {
  readonly what: string;
  readonly hint: string;
  /** Field names and array indexes, innermost first. */
  readonly path: (string | number)[] = [];

  constructor(what: string, hint: string) {
    super(what);
    this.what = what;
    this.hint = hint;
  }
}

function unstorable(error: unknown): Unstorable {
  if (error instanceof Unstorable) return error;
  return new Unstorable(`an object that cannot be read (${problemOf(error)})`, 'store plain values instead');
}

/** Copies a value into types that msgpackr encodes faithfully. Each property is read once, since getters may vary. */
function copyOf(value: unknown, level: number): unknown {
  switch (typeof value) {
    case 'string':
      return storedText(value);
    case 'number':
    case 'boolean':
    case 'undefined':
      return value;
    case 'object':
      return value === null ? null : copyOfObject(value, level);
    case 'bigint':
      if (BigInt.asIntN(64, value) === value || BigInt.asUintN(64, value) === value) return value;
      throw new Unstorable('a bigint of more than 64 bits', 'store it as a string');
    default:
      throw new Unstorable(`a ${typeof value}`, 'omit the value');
  }
}

function copyOfObject(value: object, level: number): unknown {
  const prototype: unknown = Object.getPrototypeOf(value);
  const isPlain = prototype === Object.prototype || prototype === null || Array.isArray(value);
  if (!isPlain) {
    if (types.isDate(value)) return copyOfDate(value);
    if (types.isUint8Array(value)) return Buffer.from(value.buffer, value.byteOffset, value.byteLength);
    if (types.isArrayBuffer(value)) return Buffer.from(value);
  }
  const { toJSON } = value as { readonly toJSON?: unknown };
  if (typeof toJSON === 'function') {
    const json: unknown = toJSON.call(value);
    if (json !== value) return copyOf(json, level);
  }
  if (!isPlain) checkClass(value);
  if (level > limits.valueLevelsMax) {
    throw new Unstorable(
      `nested deeper than ${limits.valueLevelsMax} levels, or circular`,
      'reduce the nesting or remove the circular reference',
    );
  }
  const copy = Array.isArray(value) ? copyOfList(value, level + 1) : copyOfFields(value, level + 1);
  return level > 1 && level % LEVELS_MAX === 1 ? { [DEEPER_KEY]: packer.encode(copy) } : copy;
}

function copyOfDate(date: Date): Date {
  const timeMs = Date.prototype.getTime.call(date);
  if (Number.isNaN(timeMs)) throw new Unstorable('an invalid date', 'store null or a valid date');
  return new Date(timeMs);
}

function copyOfList(list: readonly unknown[], level: number): unknown[] {
  const copy: unknown[] = [];
  let at = 0;
  try {
    for (; at < list.length; at += 1) copy.push(copyOf(list[at], level));
  } catch (error) {
    throw within(error, at);
  }
  return copy;
}

function copyOfFields(value: object, level: number): object {
  const copy: Record<string, unknown> = {};
  const names = Object.keys(value);
  let name = '';
  try {
    for (name of names) {
      const field = copyOf((value as Readonly<Record<string, unknown>>)[name], level);
      if (field !== undefined) copy[storedName(name)] = field;
    }
  } catch (error) {
    throw within(error, name);
  }
  return names.length > OBJECT_FIELDS_MAX ? new Map(Object.entries(copy)) : copy;
}

function within(error: unknown, segment: string | number): Unstorable {
  const refused = unstorable(error);
  refused.path.push(segment);
  return refused;
}

/** Built-in classes whose content is not in their own fields, with advice on what to store instead. */
const hints = new Map([
  ['Map', 'store Object.fromEntries(map), or a list of its entries'],
  ['Set', 'store it as a list: [...set]'],
  ['Error', 'store its message'],
  ['RegExp', 'store its source'],
  ['Number', 'store its valueOf()'],
  ['String', 'store its valueOf()'],
  ['Boolean', 'store its valueOf()'],
]);

/** Refuses objects that would lose their content. Instances of application classes are stored as their fields. */
function checkClass(value: object): void {
  const kind = Object.prototype.toString.call(value).slice('[object '.length, -1);
  if (kind === 'Object') return;
  const hint = hints.get(kind);
  if (ArrayBuffer.isView(value)) {
    throw new Unstorable(`a ${kind}`, 'store it as a list, Array.from(value), or its bytes as a Uint8Array');
  }
  if (hint !== undefined || Object.keys(value).length === 0) {
    throw new Unstorable(`a ${kind}`, hint ?? 'convert it to a string or a plain object');
  }
}

/** Peer messages are msgpack arrays. Readers ignore trailing values at every level, so a message can gain fields. */
import {
  decodeArray,
  encodeArray,
  Fields,
  limits,
  type Packed,
  parts,
  RequestError,
  tooLarge,
} from '@holdfast/protocol';

export type Part<T> = parts.Part<T>;
// Not destructured, because rollup-plugin-dts cannot bundle the declaration of such an export.
export const boolean = parts.boolean;
export const bytes = parts.bytes;
export const bytesOrNull = parts.bytesOrNull;
export const choice = parts.choice;
export const each = parts.each;
export const integer = parts.integer;
export const members = parts.members;
export const text = parts.text;
export const textOrNull = parts.textOrNull;

/** One kind of frame. */
export interface Message<T> {
  encode(value: T): Uint8Array;
  /** @throws {RequestError} VALIDATION, TOO_LARGE, UPGRADE_REQUIRED, or the peer's refusal */
  decode(frame: Uint8Array): T;
}

const packLimits = { depthMax: 8, itemsMax: 65_536 };

/** @param what names the message in errors */
export function message<T>(what: string, sizeBytesMax: number, part: Part<T>): Message<T> {
  return {
    encode: (value) => encodeArray(valuesOf(part, value)),
    decode(frame) {
      const sizeBytes = frame.length;
      if (sizeBytes > sizeBytesMax) throw tooLarge(what, sizeBytes, sizeBytesMax);
      return part.read(new Fields(decodeArray(frame, what, packLimits), what), what);
    },
  };
}

function valuesOf<T>(part: Part<T>, value: T): Packed[] {
  const values: Packed[] = [];
  part.write(value, values);
  return values;
}

/** A field that older releases lack. It goes last in its array, and is undefined if the peer did not send it. */
export function added<T>(part: Part<T>): Part<T | undefined> {
  return {
    write: (value, to) => (value === undefined ? void to.push(null) : part.write(value, to)),
    read: (from, name) => (from.left === 0 || from.skipNull() ? undefined : part.read(from, name)),
  };
}

/** A value that has another form on the wire. */
export function mapped<T, W>(part: Part<W>, toWire: (value: T) => W, fromWire: (wire: W) => T): Part<T> {
  return { write: (value, to) => part.write(toWire(value), to), read: (from, name) => fromWire(part.read(from, name)) };
}

export function nested<T>(part: Part<T>): Part<T> {
  return {
    write: (value, to) => void to.push(valuesOf(part, value)),
    read: (from, name) => part.read(from.list(name), name),
  };
}

export function orNull<T>(part: Part<T>): Part<T | null> {
  return {
    write: (value, to) => (value === null ? void to.push(null) : part.write(value, to)),
    read: (from, name) => (from.skipNull() ? null : part.read(from, name)),
  };
}

export function list<T>(record: Part<T>): Part<readonly T[]> {
  return nested(each(nested(record)));
}

/** Puts a format version before `part`, and an optional name before that. */
export function versioned<T>(name: string | null, version: number, part: Part<T>): Part<T> {
  return {
    write(value, to) {
      if (name !== null) to.push(name);
      to.push(version);
      part.write(value, to);
    },
    read(from, what) {
      if (name !== null) from.choice('kind', [name]);
      const actual = from.integer('version');
      if (actual === version) return part.read(from, what);
      const problem = `${what} has format version ${actual}, but its receiver supports version ${version}`;
      throw new RequestError({ code: 'UPGRADE_REQUIRED', problem });
    },
  };
}

/** One of several layouts, preceded by its name. */
export function variants<T, K extends string>(cases: Readonly<Record<K, Part<T>>>, caseOf: (value: T) => K): Part<T> {
  const names = Object.keys(cases) as K[];
  return {
    write(value, to) {
      to.push(caseOf(value));
      cases[caseOf(value)].write(value, to);
    },
    read: (from, name) => cases[from.choice('kind', names)].read(from, name),
  };
}

/** A name, ID or address. Its length is limited because the receiver may keep it in memory. */
export const shortText: Part<string> = {
  write: text.write,
  read(from, name) {
    const value = from.text(name);
    if (Buffer.byteLength(value) > limits.nameBytesMax) throw from.wrong(name, `at most ${limits.nameBytesMax} bytes`);
    return value;
  },
};

/**
 * Encodes and decodes msgpack numbers without a library, because incrementing a stored number must give the same bytes
 * on every node.
 */
import { Unpacker } from './unpack.ts';

/** Decodes a msgpack number. Returns undefined for other types, and for integers outside the safe range. */
export function decodeNumber(value: Uint8Array): number | undefined {
  const token = value[0] ?? 0xc0;
  if (value.length === 1) return token < 0x80 ? token : token >= 0xe0 ? token - 0x100 : undefined;
  if (value.length !== 1 + sizeOf(token)) return undefined;
  const decoded = new Unpacker(value).value() as number;
  return Number.isInteger(decoded) && !Number.isSafeInteger(decoded) ? undefined : decoded;
}

/** Like msgpackr, uses the shortest integer format for integers of up to 32 bits, and a double otherwise. */
export function encodeNumber(value: number): Uint8Array {
  if (!Number.isInteger(value) || Object.is(value, -0)) return sized(0xcb, 8, (view) => view.setFloat64(1, value));
  if (value >= 0) {
    if (value < 0x80) return Uint8Array.of(value);
    if (value <= 0xff) return Uint8Array.of(0xcc, value);
    if (value <= 0xffff) return sized(0xcd, 2, (view) => view.setUint16(1, value));
    if (value <= 0xffff_ffff) return sized(0xce, 4, (view) => view.setUint32(1, value));
  } else {
    if (value >= -0x20) return Uint8Array.of(0x100 + value);
    if (value >= -0x80) return sized(0xd0, 1, (view) => view.setInt8(1, value));
    if (value >= -0x8000) return sized(0xd1, 2, (view) => view.setInt16(1, value));
    if (value >= -0x8000_0000) return sized(0xd2, 4, (view) => view.setInt32(1, value));
  }
  return sized(0xcb, 8, (view) => view.setFloat64(1, value));
}

/** Whether two values have equal bytes, or are different encodings of the same number. */
export function isSameValue(left: Uint8Array, right: Uint8Array): boolean {
  if (left.length === right.length) {
    let at = 0;
    while (at < left.length && left[at] === right[at]) at += 1;
    if (at === left.length) return true;
  }
  const number = decodeNumber(left);
  return number !== undefined && number === decodeNumber(right);
}

function sizeOf(token: number): number {
  return token >= 0xca && token <= 0xd3 ? 1 << (token & 3) : Number.NaN;
}

function sized(token: number, bytes: number, write: (view: DataView) => void): Uint8Array {
  const value = new Uint8Array(1 + bytes);
  value[0] = token;
  write(new DataView(value.buffer));
  return value;
}

/**
 * Reads and writes numbers and short strings at an offset in a byte array. Creating a Buffer or DataView, or calling
 * the native UTF-8 codec for a short string, would cost more than the rest of a small request.
 */
import { TextEncoder } from 'node:util';
import { textOfBytes } from './text.ts';

const float = new DataView(new ArrayBuffer(8));
const encoder = new TextEncoder();
/** Above this length, a native call is faster than a loop. */
const SHORT_MAX = 96;
/** A reusable array of character codes for each string length. */
const codeLists = Array.from({ length: SHORT_MAX + 1 }, (_, length) => Array.from({ length }, () => 0));

export function uint16At(bytes: Uint8Array, at: number): number {
  return ((bytes[at] as number) << 8) | (bytes[at + 1] as number);
}

export function setUint16(bytes: Uint8Array, at: number, value: number): void {
  if (value > 0xffff) throw new RangeError(`${value} does not fit into 16 bits`);
  bytes[at] = value >>> 8;
  bytes[at + 1] = value;
}

export function float64At(bytes: Uint8Array, at: number): number {
  float.setInt32(0, (uint16At(bytes, at) << 16) | uint16At(bytes, at + 2));
  float.setInt32(4, (uint16At(bytes, at + 4) << 16) | uint16At(bytes, at + 6));
  return float.getFloat64(0);
}

export function setFloat64(bytes: Uint8Array, at: number, value: number): void {
  float.setFloat64(0, value);
  for (let i = 0; i < 8; i += 2) setUint16(bytes, at + i, float.getUint16(i));
}

/** Undefined when the bytes are not UTF-8. */
export function textAt(bytes: Uint8Array, from: number, to: number): string | undefined {
  if (to - from <= SHORT_MAX) {
    const codes = codeLists[to - from] as number[];
    let bits = 0;
    for (let i = 0; i < codes.length; i += 1) {
      const code = bytes[from + i] as number;
      codes[i] = code;
      bits |= code;
    }
    if (bits < 0x80) return String.fromCharCode.apply(null, codes);
  }
  return textOfBytes(bytes.subarray(from, to));
}

/** Writes UTF-8, and returns the end offset. The caller ensures that it fits. */
export function setText(bytes: Uint8Array, at: number, text: string): number {
  const { length } = text;
  if (length <= SHORT_MAX) {
    let bits = 0;
    for (let i = 0; i < length; i += 1) {
      const code = text.charCodeAt(i);
      bytes[at + i] = code;
      bits |= code;
    }
    if (bits < 0x80) return at + length;
  }
  return at + encoder.encodeInto(text, bytes.subarray(at)).written;
}

/** A Buffer over the same memory. */
export function bufferOf({ buffer, byteOffset, length }: Uint8Array): Buffer {
  return Buffer.from(buffer, byteOffset, length);
}

/** A plain Uint8Array over the same memory, because subarrays of a Buffer cost twice as much. */
export function plainBytes(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length);
}

import { crc32 } from 'node:zlib';
import { ByteBuffer, viewOf } from '@holdfast/base';

export { viewOf };

/** Little-endian binary encoding. A counter is a safe integer (below 2^53) in eight bytes. */
const TWO_32 = 2 ** 32;
const SAFE_HIGH_MAX = 2 ** 21;

/** Views a Buffer as a plain Uint8Array, so that `slice` copies. A Buffer's `slice` shares memory. */
export function plainView(bytes: Buffer): Uint8Array {
  return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length);
}

export function setCounter(view: DataView, offset: number, value: number): void {
  view.setUint32(offset, value >>> 0, true);
  view.setUint32(offset + 4, Math.floor(value / TWO_32), true);
}

/** @throws {RangeError} if the stored number is not a safe integer */
export function getCounter(view: DataView, offset: number): number {
  const high = view.getUint32(offset + 4, true);
  if (high >= SAFE_HIGH_MAX) throw new RangeError('a counter is out of range');
  return high * TWO_32 + view.getUint32(offset, true);
}

/** CRC-32 (IEEE), continuing from `seed`. Node's built-in needs no dependency, and is fast: 0.3 µs per 600 B. */
export function checksum(bytes: Uint8Array, seed = 0): number {
  // zlib treats an empty array's null pointer as a reset, and discards the seed.
  return bytes.length === 0 ? seed : crc32(bytes, seed);
}

export class ByteWriter {
  readonly #buffer = new ByteBuffer();

  counter(value: number): this {
    const at = this.#buffer.extend(8);
    setCounter(this.#buffer.view, at, value);
    return this;
  }
  uint32(value: number): this {
    const at = this.#buffer.extend(4);
    this.#buffer.view.setUint32(at, value, true);
    return this;
  }
  uint8(value: number): this {
    this.#buffer.uint8(value);
    return this;
  }
  /** Writes length-prefixed bytes. */
  block(bytes: Uint8Array): this {
    this.uint32(bytes.length);
    this.#buffer.append(bytes);
    return this;
  }
  finish(): Uint8Array {
    return this.#buffer.contents;
  }
}

/** Reads what ByteWriter wrote. Throws a RangeError where bytes run out. */
export class ByteReader {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
    this.#view = viewOf(bytes);
  }
  counter(): number {
    const value = getCounter(this.#view, this.#at);
    this.#at += 8;
    return value;
  }
  uint32(): number {
    const value = this.#view.getUint32(this.#at, true);
    this.#at += 4;
    return value;
  }
  uint8(): number {
    const value = this.#view.getUint8(this.#at);
    this.#at += 1;
    return value;
  }
  /** Reads length-prefixed bytes. Returns a view, not a copy. */
  block(): Uint8Array {
    const length = this.uint32();
    if (this.#at + length > this.#bytes.length) throw new RangeError('a block extends past the end of its buffer');
    const block = this.#bytes.subarray(this.#at, this.#at + length);
    this.#at += length;
    return block;
  }
  get restBytes(): number {
    return this.#bytes.length - this.#at;
  }
}

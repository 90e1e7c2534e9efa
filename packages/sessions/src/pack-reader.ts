import { viewOf } from '@holdfast/base';
import { textOf } from './bytes.ts';

const NOTHING = 0xc0;
/** By MessagePack type byte: the size of the number or length that follows it. */
const bytesAfterToken = new Uint8Array(256);
for (const token of [0xc4, 0xcc]) bytesAfterToken[token] = 1;
for (const token of [0xc5, 0xcd, 0xda]) bytesAfterToken[token] = 2;
for (const token of [0xc6, 0xce]) bytesAfterToken[token] = 4;
bytesAfterToken[0xcb] = 8;

/** Reads only the MessagePack subset that `PackWriter` writes. Use `decodeArray` for any other input. */
export class PackReader {
  #bytes: Uint8Array = new Uint8Array(0);
  /** Created lazily: only large numbers need it, and callers switch buffers often. */
  #view: DataView | undefined;
  #at = 0;

  open(bytes: Uint8Array, at: number): void {
    if (bytes !== this.#bytes) {
      this.#bytes = bytes;
      this.#view = undefined;
    }
    this.#at = at;
  }

  /** Where the next value begins. */
  get at(): number {
    return this.#at;
  }

  /** Reads an array header, and returns the number of elements. */
  array(): number {
    const token = this.#token();
    return token === 0xdc ? this.#unsigned(2) : token & 0x0f;
  }

  integer(): number {
    const token = this.#token();
    if (token < 0x80) return token;
    if (token !== 0xcb) return this.#unsigned(bytesAfterToken[token] ?? 0);
    this.#view ??= viewOf(this.#bytes);
    this.#at += 8;
    return this.#view.getFloat64(this.#at - 8);
  }

  integerOrNull(): number | null {
    return this.#skipNull() ? null : this.integer();
  }

  text(): string {
    return textOf(this.binary());
  }

  textOrNull(): string | null {
    return this.#skipNull() ? null : this.text();
  }

  /** Consumes the next string or null, and returns whether it equals `wanted` or, with `isPrefix`, begins with it. */
  hasText(wanted: Uint8Array, isPrefix: boolean): boolean {
    if (this.#skipNull()) return false;
    const end = this.#endOfNext();
    const start = this.#at;
    this.#at = end;
    const length = end - start;
    if (isPrefix ? length < wanted.length : length !== wanted.length) return false;
    for (let i = 0; i < wanted.length; i++) if (this.#bytes[start + i] !== wanted[i]) return false;
    return true;
  }

  /** Returns a view, not a copy. */
  binary(): Uint8Array {
    const end = this.#endOfNext();
    const start = this.#at;
    this.#at = end;
    return this.#bytes.subarray(start, end);
  }

  binaryOrNull(): Uint8Array | null {
    return this.#skipNull() ? null : this.binary();
  }

  /** Skips any value but an array. Returns the length of a string or binary value, and otherwise 0. */
  skip(): number {
    const end = this.#endOfNext();
    const sizeBytes = end - this.#at;
    this.#at = end;
    return sizeBytes;
  }

  #token(): number {
    return this.#bytes[this.#at++] ?? 0;
  }

  #skipNull(): boolean {
    if (this.#bytes[this.#at] !== NOTHING) return false;
    this.#at += 1;
    return true;
  }

  /** Skips a number, or the header of a string or binary value. Returns the offset at which the value ends. */
  #endOfNext(): number {
    const token = this.#token();
    const afterToken = bytesAfterToken[token] ?? 0;
    const hasContent = (token >= 0xc4 && token <= 0xc6) || token === 0xda;
    const contentBytes = hasContent ? this.#unsigned(afterToken) : 0;
    if (!hasContent) this.#at += afterToken;
    return this.#at + contentBytes;
  }

  #unsigned(sizeBytes: number): number {
    let value = 0;
    for (let left = sizeBytes; left > 0; left -= 1) value = value * 256 + this.#token();
    return value;
  }
}

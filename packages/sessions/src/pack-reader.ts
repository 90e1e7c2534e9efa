import { textOf, viewOf } from './bytes.ts';

const nothing = 0xc0;
/** Of each kind of value, by its first byte: how many bytes of a number, or of a length, stand behind that. */
const bytesBehind = new Uint8Array(256);
for (const token of [0xc4, 0xcc]) bytesBehind[token] = 1;
for (const token of [0xc5, 0xcd, 0xda]) bytesBehind[token] = 2;
for (const token of [0xc6, 0xce]) bytesBehind[token] = 4;
bytesBehind[0xcb] = 8;

/** Reads what `PackWriter` wrote, and nothing else: bytes of others go through `decodeArray`. */
export class PackReader {
  #bytes: Uint8Array = new Uint8Array(0);
  /** Only for large numbers: many who read have none, and go from bytes to bytes. */
  #view: DataView | undefined;
  #at = 0;

  /** Goes to a value. */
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

  /** Goes into an array; returns how many values it has. */
  array(): number {
    const token = this.#token();
    return token === 0xdc ? this.#unsigned(2) : token & 0x0f;
  }

  integer(): number {
    const token = this.#token();
    if (token < 0x80) return token;
    if (token !== 0xcb) return this.#unsigned(bytesBehind[token] ?? 0);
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

  /** Whether the next value is a text with these bytes, or begins with them. Passes over it. */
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

  /** A view on them. */
  binary(): Uint8Array {
    const end = this.#endOfNext();
    const start = this.#at;
    this.#at = end;
    return this.#bytes.subarray(start, end);
  }

  binaryOrNull(): Uint8Array | null {
    return this.#skipNull() ? null : this.binary();
  }

  /** Passes over a value that is no array; returns how many bytes a text or binary value has, else 0. */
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
    if (this.#bytes[this.#at] !== nothing) return false;
    this.#at += 1;
    return true;
  }

  /** Goes to where the content of a text or of bytes begins, or behind a number; returns where it ends. */
  #endOfNext(): number {
    const token = this.#token();
    const behind = bytesBehind[token] ?? 0;
    const hasContent = (token >= 0xc4 && token <= 0xc6) || token === 0xda;
    const contentBytes = hasContent ? this.#unsigned(behind) : 0;
    if (!hasContent) this.#at += behind;
    return this.#at + contentBytes;
  }

  #unsigned(sizeBytes: number): number {
    let value = 0;
    for (let left = sizeBytes; left > 0; left -= 1) value = value * 256 + this.#token();
    return value;
  }
}

/**
 * Holdfast's own MessagePack decoder. All replicas must decode a command identically, but the strings that msgpackr
 * decodes depend on whether its optional native addon is installed.
 */
import { float64At, textAt, uint16At } from './in-place.ts';

const float32 = new DataView(new ArrayBuffer(4));

/**
 * Decodes all types except maps and extensions. The bytes must already be validated, as by `scan` in `pack.ts`. Binary
 * values are views on the input, and 64-bit integers are numbers.
 */
export class Unpacker {
  protected readonly bytes: Uint8Array;
  protected at = 0;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
  }

  value(): unknown {
    const token = this.bytes[this.at++] as number;
    if (token < 0x80) return token;
    if (token < 0x90) return this.map(token & 0x0f);
    if (token < 0xa0) return this.#array(token & 0x0f);
    if (token < 0xc0) return this.text(token & 0x1f);
    if (token >= 0xe0) return token - 0x100;
    switch (token) {
      case 0xc0:
        return null;
      case 0xc2:
        return false;
      case 0xc3:
        return true;
      case 0xc4:
      case 0xc5:
      case 0xc6:
        return this.binary(this.unsigned(1 << (token - 0xc4)));
      case 0xc7:
        return this.extension(this.unsigned(1));
      case 0xca:
        float32.setUint32(0, this.unsigned(4));
        return float32.getFloat32(0);
      case 0xcb:
        this.at += 8;
        return float64At(this.bytes, this.at - 8);
      case 0xcc:
      case 0xcd:
      case 0xce:
        return this.unsigned(1 << (token - 0xcc));
      case 0xcf:
        return this.integer64(this.unsigned(4), this.unsigned(4));
      case 0xd0:
        return (this.unsigned(1) << 24) >> 24;
      case 0xd1:
        return (this.unsigned(2) << 16) >> 16;
      case 0xd2:
        return this.unsigned(4) | 0;
      case 0xd3:
        return this.integer64(this.unsigned(4) | 0, this.unsigned(4));
      case 0xd6:
        return this.extension(4);
      case 0xd7:
        return this.extension(8);
      case 0xd9:
      case 0xda:
      case 0xdb:
        return this.text(this.unsigned(1 << (token - 0xd9)));
      case 0xdc:
      case 0xdd:
        return this.#array(this.unsigned(2 << (token - 0xdc)));
      case 0xde:
      case 0xdf:
        return this.map(this.unsigned(2 << (token - 0xde)));
      default:
        throw notScanned();
    }
  }

  protected text(sizeBytes: number): string {
    const text = textAt(this.bytes, this.at, this.at + sizeBytes);
    if (text === undefined) throw notScanned();
    this.at += sizeBytes;
    return text;
  }

  protected binary(sizeBytes: number): Uint8Array {
    this.at += sizeBytes;
    return this.bytes.subarray(this.at - sizeBytes, this.at);
  }

  protected integer64(high: number, low: number): number | bigint {
    return high * 2 ** 32 + low;
  }

  protected map(_size: number): unknown {
    throw notScanned();
  }

  protected extension(_sizeBytes: number): unknown {
    throw notScanned();
  }

  /** @param sizeBytes 1, 2 or 4 */
  protected unsigned(sizeBytes: number): number {
    const { bytes, at } = this;
    this.at = at + sizeBytes;
    if (sizeBytes === 1) return bytes[at] as number;
    return sizeBytes === 2 ? uint16At(bytes, at) : uint16At(bytes, at) * 65_536 + uint16At(bytes, at + 2);
  }

  #array(length: number): unknown[] {
    const values = new Array<unknown>(length);
    for (let i = 0; i < length; i += 1) values[i] = this.value();
    return values;
  }
}

function notScanned(): Error {
  return new Error('MessagePack was decoded without being scanned');
}

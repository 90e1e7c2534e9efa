/**
 * A minimal MessagePack encoder that appends to a reusable buffer, so it allocates nothing per value. Both `PackReader`
 * and the general codec (`encodeArray`, `decodeArray`) can read its output.
 */
import { ByteBuffer, invariant } from '@holdfast/base';
import { setText } from '@holdfast/protocol';

export class PackWriter extends ByteBuffer {
  /** Writes the header of an array of fewer than 65,536 values, as `encodeArray` would. */
  array(count: number): void {
    this.reserve(3);
    if (count < 16) {
      this.bytes[this.length++] = 0x90 | count;
      return;
    }
    invariant(count <= 0xffff, 'the length of an array fits into 16 bits');
    this.bytes[this.length] = 0xdc;
    this.view.setUint16(this.length + 1, count);
    this.length += 3;
  }

  nothing(): void {
    this.uint8(0xc0);
  }

  /** Non-negative integers get the same encoding as in `encodeArray`. */
  integer(value: number): void {
    this.reserve(9);
    const { bytes, length } = this;
    if (value >= 0 && value < 0x80) {
      bytes[length] = value;
      this.length = length + 1;
    } else if (value >= 0 && value <= 0xff) {
      bytes[length] = 0xcc;
      bytes[length + 1] = value;
      this.length = length + 2;
    } else if (value >= 0 && value <= 0xffff) {
      bytes[length] = 0xcd;
      this.view.setUint16(length + 1, value);
      this.length = length + 3;
    } else if (value >= 0 && value <= 0xffff_ffff) {
      bytes[length] = 0xce;
      this.view.setUint32(length + 1, value);
      this.length = length + 5;
    } else {
      bytes[length] = 0xcb;
      this.view.setFloat64(length + 1, value);
      this.length = length + 9;
    }
  }

  integerOrNull(value: number | null): void {
    if (value === null) this.nothing();
    else this.integer(value);
  }

  textOrNull(text: string | null): void {
    if (text === null) this.nothing();
    else this.text(text);
  }

  /** The string must be under 64 KiB, as IDs, users and tags are. */
  text(value: string): void {
    this.reserve(3 + 3 * value.length);
    const { bytes } = this;
    const start = this.length + 3;
    const end = setText(bytes, start, value);
    invariant(end - start <= 0xffff, 'the length of a string fits into 16 bits');
    bytes[start - 3] = 0xda;
    this.view.setUint16(start - 2, end - start);
    this.length = end;
  }

  binary(value: Uint8Array): void {
    this.#binaryHead(value.length);
    this.append(value);
  }

  /** Writes the header of a binary value, as `encodeArray` would. */
  #binaryHead(sizeBytes: number): void {
    this.reserve(5);
    const { bytes, length } = this;
    if (sizeBytes <= 0xff) {
      bytes[length] = 0xc4;
      bytes[length + 1] = sizeBytes;
      this.length = length + 2;
    } else if (sizeBytes <= 0xffff) {
      bytes[length] = 0xc5;
      this.view.setUint16(length + 1, sizeBytes);
      this.length = length + 3;
    } else {
      bytes[length] = 0xc6;
      this.view.setUint32(length + 1, sizeBytes);
      this.length = length + 5;
    }
  }
}

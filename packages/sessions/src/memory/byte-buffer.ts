import { viewOf } from '../bytes.ts';

const noBytes: Uint8Array = new Uint8Array(0);
const noView = viewOf(noBytes);
/** Up to this length a loop is faster than creating a subarray. */
const loopBytesMax = 48;

export function copyBytes(source: Uint8Array, from: number, to: number, target: Uint8Array, at: number): void {
  if (to - from > loopBytesMax) target.set(source.subarray(from, to), at);
  else for (let i = from; i < to; i += 1) target[at + i - from] = source[i] as number;
}

/** A reusable output buffer. Growing replaces `bytes` and `view`. */
export class ByteBuffer {
  bytes = noBytes;
  view = noView;
  length = 0;

  get contents(): Uint8Array {
    return this.bytes.subarray(0, this.length);
  }

  /** @returns the offset of the added bytes */
  extend(sizeBytes: number): number {
    const at = this.length;
    if (at + sizeBytes > this.bytes.length) {
      const larger = new Uint8Array(Math.max(256, 2 * this.bytes.length, at + sizeBytes));
      larger.set(this.contents);
      this.bytes = larger;
      this.view = viewOf(larger);
    }
    this.length += sizeBytes;
    return at;
  }

  append(source: Uint8Array, from = 0, to = source.length): void {
    const at = this.extend(to - from);
    copyBytes(source, from, to, this.bytes, at);
  }

  uint8(value: number): void {
    const at = this.extend(1);
    this.bytes[at] = value;
  }

  uint16(value: number): void {
    const at = this.extend(2);
    this.view.setUint16(at, value);
  }

  uint32(value: number): void {
    const at = this.extend(4);
    this.view.setUint32(at, value);
  }

  float64(value: number): void {
    const at = this.extend(8);
    this.view.setFloat64(at, value);
  }
}

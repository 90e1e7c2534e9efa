const noBytes: Uint8Array = new Uint8Array(0);
const noView = viewOf(noBytes);
/** Up to this length a loop is faster than creating a subarray. */
const LOOP_BYTES_MAX = 48;

export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

export function copyBytes(source: Uint8Array, from: number, to: number, target: Uint8Array, at: number): void {
  if (to - from > LOOP_BYTES_MAX) target.set(to - from === source.length ? source : source.subarray(from, to), at);
  else for (let i = from; i < to; i += 1) target[at + i - from] = source[i] as number;
}

/** A reusable output buffer. Growing replaces `bytes` and `view`. Numbers are big-endian. */
export class ByteBuffer {
  bytes = noBytes;
  view = noView;
  length = 0;

  constructor(capacityBytes = 0) {
    if (capacityBytes > 0) this.#use(new Uint8Array(capacityBytes));
  }

  get contents(): Uint8Array {
    return this.bytes.subarray(0, this.length);
  }

  /** Ensures free space after `length`, for a caller that writes into `bytes` itself. */
  reserve(sizeBytes: number): void {
    if (this.length + sizeBytes <= this.bytes.length) return;
    const larger = new Uint8Array(Math.max(256, 2 * this.bytes.length, this.length + sizeBytes));
    larger.set(this.contents);
    this.#use(larger);
  }

  /** @returns the offset of the added bytes */
  extend(sizeBytes: number): number {
    this.reserve(sizeBytes);
    const at = this.length;
    this.length += sizeBytes;
    return at;
  }

  /** Releases the unused memory, if it is at least an eighth of the capacity. */
  trim(): void {
    if (this.length * 8 <= this.bytes.length * 7) this.#use(this.bytes.slice(0, this.length));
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

  #use(bytes: Uint8Array): void {
    this.bytes = bytes;
    this.view = viewOf(bytes);
  }
}

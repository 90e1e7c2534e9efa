/** Some operations of a batch as bytes. Each is: u32 bytes of the key, u32 bytes of the value, key, value. */
import { viewOf } from '../../bytes/bytes.ts';

const HEAD_BYTES = 8;
/** In the place of the bytes of a value. */
const DELETION = 0xffff_ffff;

export class PartWriter {
  #bytes = new Uint8Array(1_024);
  #view = viewOf(this.#bytes);
  #length = 0;

  /** @param value undefined: the key is deleted */
  add(key: Uint8Array, value: Uint8Array | undefined): void {
    const at = this.#length;
    this.#length += HEAD_BYTES + key.length + (value?.length ?? 0);
    if (this.#length > this.#bytes.length) {
      const larger = new Uint8Array(2 * this.#length);
      larger.set(this.#bytes);
      this.#bytes = larger;
      this.#view = viewOf(larger);
    }
    this.#view.setUint32(at, key.length, true);
    this.#view.setUint32(at + 4, value?.length ?? DELETION, true);
    this.#bytes.set(key, at + HEAD_BYTES);
    if (value !== undefined) this.#bytes.set(value, at + HEAD_BYTES + key.length);
  }

  /** What was added since the last call; good until the next `add`. */
  take(): Uint8Array {
    const part = this.#bytes.subarray(0, this.#length);
    this.#length = 0;
    return part;
  }
}

export function readPart(part: Uint8Array, each: (key: Uint8Array, value: Uint8Array | undefined) => void): void {
  const view = viewOf(part);
  for (let at = 0; at < part.length; ) {
    const keyAt = at + HEAD_BYTES;
    const valueAt = keyAt + view.getUint32(at, true);
    const valueBytes = view.getUint32(at + 4, true);
    at = valueBytes === DELETION ? valueAt : valueAt + valueBytes;
    each(part.subarray(keyAt, valueAt), valueBytes === DELETION ? undefined : part.subarray(valueAt, at));
  }
}

export const slabBytesMax = 262_144;
/**
 * Slabs are cut from blocks of this size. Once malloc has freed allocations of up to 32 MiB, it returns such memory to
 * the system late or never, so blocks are larger. Their pages cost nothing until they are written.
 */
const blockBytes = 64 * 1_048_576;
/** Slabs are allocated individually up to this total, because many heaps stay small. */
const singleBytesMax = 8 * 1_048_576;

/** Where slabs get their memory. */
export class SlabBuffers {
  readonly #free: Uint8Array[] = [];
  #singleBytes = 0;
  #block = new ArrayBuffer(0);
  #used = 0;

  take(sizeBytes: number): Uint8Array {
    if (sizeBytes !== slabBytesMax || this.#singleBytes < singleBytesMax) {
      this.#singleBytes += Math.min(sizeBytes, slabBytesMax);
      return new Uint8Array(sizeBytes);
    }
    const free = this.#free.pop();
    if (free !== undefined) return free;
    if (this.#used === this.#block.byteLength) {
      this.#block = new ArrayBuffer(blockBytes);
      this.#used = 0;
    }
    this.#used += slabBytesMax;
    return new Uint8Array(this.#block, this.#used - slabBytesMax, slabBytesMax);
  }

  release(bytes: Uint8Array): void {
    if (bytes.buffer.byteLength === blockBytes) this.#free.push(bytes);
    else this.#singleBytes -= Math.min(bytes.length, slabBytesMax);
  }
}

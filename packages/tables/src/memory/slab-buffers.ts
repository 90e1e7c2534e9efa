export const SLAB_BYTES_MAX = 262_144;
/**
 * Full-size slabs are cut from blocks of this size. Above 32 MiB, malloc maps each allocation separately and unmaps it
 * when freed. It may return smaller ones to the system late or never. A block's pages cost nothing until they are
 * written.
 */
const BLOCK_BYTES = 64 * 1_048_576;
/** Until a heap's slabs total this size, each gets its own buffer, so that small heaps never allocate a block. */
const SINGLE_BYTES_MAX = 8 * 1_048_576;

export class SlabBuffers {
  readonly #free: Uint8Array[] = [];
  #singleBytes = 0;
  #block = new ArrayBuffer(0);
  #used = 0;

  take(sizeBytes: number): Uint8Array {
    if (sizeBytes !== SLAB_BYTES_MAX || this.#singleBytes < SINGLE_BYTES_MAX) {
      this.#singleBytes += Math.min(sizeBytes, SLAB_BYTES_MAX);
      return new Uint8Array(sizeBytes);
    }
    const free = this.#free.pop();
    if (free !== undefined) return free;
    if (this.#used === this.#block.byteLength) {
      this.#block = new ArrayBuffer(BLOCK_BYTES);
      this.#used = 0;
    }
    this.#used += SLAB_BYTES_MAX;
    return new Uint8Array(this.#block, this.#used - SLAB_BYTES_MAX, SLAB_BYTES_MAX);
  }

  release(bytes: Uint8Array): void {
    if (bytes.buffer.byteLength === BLOCK_BYTES) this.#free.push(bytes);
    else this.#singleBytes -= Math.min(bytes.length, SLAB_BYTES_MAX);
  }
}

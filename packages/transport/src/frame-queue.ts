/** Parts below this size are copied into one chunk, even across frames. Larger parts are written without a copy. */
const COPY_BYTES_MAX = 16_384;
/** Limits one write, so that a large frame cannot delay other streams on the same connection for long. */
export const CHUNK_BYTES_MAX = 131_072;

/** Queues outgoing frames, and returns their bytes as a few chunks of bounded size. */
export class FrameQueue {
  /** For each queued frame, its length as a number, followed by its parts. */
  #items: (number | Uint8Array)[] = [];
  #index = 0;
  /** Bytes of the item at `#index` that have been taken. */
  #taken = 0;
  #byteLength = 0;

  get byteLength(): number {
    return this.#byteLength;
  }

  /** Adds one frame; `length` is the sum of its parts. */
  push(length: number, parts: readonly Uint8Array[]): void {
    this.#items.push(length);
    for (const part of parts) if (part.length > 0) this.#items.push(part);
    this.#byteLength += length + 4;
  }

  clear(): void {
    this.#items = [];
    this.#index = 0;
    this.#taken = 0;
    this.#byteLength = 0;
  }

  /** The next bytes to write, at most `CHUNK_BYTES_MAX`. Undefined if the queue is empty. */
  take(): Uint8Array | undefined {
    const first = this.#items[this.#index];
    if (first === undefined) {
      this.clear();
      return undefined;
    }
    // Release written items in batches.
    if (this.#index >= 1_024) {
      this.#items.splice(0, this.#index);
      this.#index = 0;
    }
    if (typeof first !== 'number' && first.length - this.#taken >= COPY_BYTES_MAX) return this.#takeLarge(first);
    return this.#takeSmall();
  }

  #takeLarge(part: Uint8Array): Uint8Array {
    const end = Math.min(part.length, this.#taken + CHUNK_BYTES_MAX);
    const chunk = this.#taken === 0 && end === part.length ? part : part.subarray(this.#taken, end);
    this.#byteLength -= chunk.length;
    this.#taken = end;
    if (end === part.length) this.#next();
    return chunk;
  }

  /** Copies length prefixes and small parts into one chunk, up to the next large part. */
  #takeSmall(): Uint8Array {
    let size = 0;
    let end = this.#index;
    for (; end < this.#items.length; end++) {
      const item = this.#items[end];
      const bytes = item === undefined ? 0 : this.#copySize(item, end);
      if (bytes === 0 || (size > 0 && size + bytes > CHUNK_BYTES_MAX)) break;
      size += bytes;
    }
    const chunk = Buffer.allocUnsafe(size);
    let at = 0;
    while (this.#index < end) {
      const item = this.#items[this.#index] ?? 0;
      if (typeof item === 'number') at = chunk.writeUInt32BE(item, at);
      else {
        chunk.set(this.#taken === 0 ? item : item.subarray(this.#taken), at);
        at += item.length - this.#taken;
      }
      this.#next();
    }
    this.#byteLength -= size;
    return chunk;
  }

  /** The bytes that an item adds to a shared chunk, or 0 if it is too large to copy. */
  #copySize(item: number | Uint8Array, index: number): number {
    if (typeof item === 'number') return 4;
    const rest = item.length - (index === this.#index ? this.#taken : 0);
    return rest < COPY_BYTES_MAX ? rest : 0;
  }

  #next(): void {
    this.#index++;
    this.#taken = 0;
  }
}

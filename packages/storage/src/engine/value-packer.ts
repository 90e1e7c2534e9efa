import {
  COMPRESSIBLE_BYTES_MAX,
  type Compression,
  isCompressible,
  noCompression,
  pack,
  smallerOf,
  zlibCallOf,
} from '../envelope/compression.ts';
import { CompressionThread } from '../envelope/compression-thread.ts';

/** Limits on the values sent to the worker at once, since checksumming or encrypting the results blocks this thread. */
const GROUP_BYTES = 393_216;
const GROUP_VALUES = 96;
/** A smaller group is compressed on this thread, so that a nearly idle node needs no worker. */
const THREAD_BYTES_MIN = 32_768;

/** Receives a value with its compression header. `packed` is valid only until the callback returns. */
type Put = (key: Uint8Array, packed: readonly Uint8Array[]) => void;

/**
 * Compresses an engine's values and adds their compression headers. With `offThread`, a worker compresses them in
 * groups, in fixed-size buffers.
 */
export class ValuePacker {
  readonly #compression: Compression;
  readonly #thread = new CompressionThread();
  #buffers: { readonly input: Uint8Array; readonly output: Uint8Array } | undefined;
  #keys: Uint8Array[] = [];
  #ends: number[] = [];

  constructor(compression: Compression) {
    this.#compression = compression;
  }

  get isEmpty(): boolean {
    return this.#keys.length === 0;
  }

  /** The caller must `drain` before it adds more. */
  get isFull(): boolean {
    return this.#keys.length >= GROUP_VALUES || (this.#ends.at(-1) ?? 0) >= GROUP_BYTES;
  }

  /**
   * Adds the header to a value. Compresses the value, on this thread, only if `recordBytes`, the mean size of the
   * records in it, reaches the compression threshold.
   */
  pack(value: Uint8Array, recordBytes = value.length): Uint8Array[] {
    return pack(value, recordBytes >= this.#compression.thresholdBytes ? this.#compression : noCompression);
  }

  /** Queues a copy of a value for compression by `drain`. @returns false if the caller must use `pack` instead */
  add(key: Uint8Array, value: Uint8Array, recordBytes = value.length): boolean {
    const compression = this.#compression;
    if (compression.offThread !== true || recordBytes < compression.thresholdBytes) return false;
    if (!isCompressible(value, compression)) return false;
    this.#buffers ??= { input: groupBuffer(), output: groupBuffer() };
    const start = this.#ends.at(-1) ?? 0;
    this.#buffers.input.set(value, start);
    this.#keys.push(key);
    this.#ends.push(start + value.length);
    return true;
  }

  /** Compresses the values queued by `add`, and passes them to `put` in order. */
  async drain(put: Put): Promise<void> {
    const [keys, ends] = [this.#keys, this.#ends];
    const { codec } = this.#compression;
    if (this.#buffers === undefined || codec === 'none') return;
    this.#keys = [];
    this.#ends = [];
    const { input, output } = this.#buffers;
    const values = ends.map((end, i) => input.subarray(ends[i - 1] ?? 0, end));
    const { method, optionsFor } = zlibCallOf(codec);
    const lengths =
      (ends.at(-1) ?? 0) < THREAD_BYTES_MIN
        ? undefined
        : await this.#thread.run({ method, options: values.map(optionsFor), input, output, ends });
    for (const [i, value] of values.entries()) {
      const [key, length] = [keys[i] as Uint8Array, lengths?.[i]];
      if (length === undefined) put(key, this.pack(value));
      else if (length > value.length) put(key, pack(value, noCompression));
      else put(key, smallerOf(value, codec, output.subarray(value.byteOffset, value.byteOffset + length)));
    }
  }

  close(): Promise<void> {
    return this.#thread.close();
  }
}

/** Allocates for the worst case, which is cheap because untouched pages take no memory. */
function groupBuffer(): Uint8Array {
  return new Uint8Array(new SharedArrayBuffer(GROUP_BYTES + COMPRESSIBLE_BYTES_MAX));
}

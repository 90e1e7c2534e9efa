import { ByteBuffer, Threshold } from '@holdfast/base';
import type { HashBytes } from '../hash.ts';
import { CHUNK_BYTES_MAX, ITEM_HEAD_BYTES } from './snapshot-items.ts';

const chunkBytes = new Threshold('sessions.snapshotChunkBytes', CHUNK_BYTES_MAX, [512, 4_096]);

/** Encodes snapshot items directly into a buffer, and cuts it into chunks. */
export class SnapshotItemWriter {
  /** The running checksum of all payloads. */
  hash = 0;
  readonly #buffer = new ByteBuffer();
  readonly #hashBytes: HashBytes;
  #start = 0;

  constructor(hashBytes: HashBytes) {
    this.#hashBytes = hashBytes;
  }

  /** The caller appends the payload to the result, then calls `end`. */
  begin(kind: number): ByteBuffer {
    this.#start = this.#buffer.extend(ITEM_HEAD_BYTES);
    this.#buffer.bytes[this.#start] = kind;
    return this.#buffer;
  }

  end(): void {
    const { bytes, view, length } = this.#buffer;
    const payload = bytes.subarray(this.#start + ITEM_HEAD_BYTES, length);
    view.setUint32(this.#start + 1, payload.length);
    this.hash = this.#hashBytes(payload, this.hash) >>> 0;
  }

  add(kind: number, payload: Uint8Array): void {
    this.begin(kind).append(payload);
    this.end();
  }

  /** Removes and returns the full chunks. With `isEnd`, it includes the final partial chunk. */
  takeChunks(isEnd = false): Uint8Array[] {
    const { contents } = this.#buffer;
    if (!chunkBytes.isReachedBy(contents.length) && !isEnd) return [];
    const { value: sizeBytes } = chunkBytes;
    const end = isEnd ? contents.length : contents.length - (contents.length % sizeBytes);
    const chunks: Uint8Array[] = [];
    for (let at = 0; at < end; at += sizeBytes) chunks.push(contents.slice(at, at + sizeBytes));
    contents.copyWithin(0, end);
    this.#buffer.length -= end;
    return chunks;
  }
}

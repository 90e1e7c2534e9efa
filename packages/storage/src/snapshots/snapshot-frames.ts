import { checksum, getCounter, setCounter, viewOf } from '../bytes/bytes.ts';
import { CHUNK_ENVELOPE_BYTES_MAX, totalBytes } from './chunk-codec.ts';

/**
 * A snapshot's frames (docs/reference/files-on-disk.md, "Snapshot"): a header, chunks, and a footer with totals. Each
 * checksum continues from the previous one, which reveals lost, duplicated or reordered frames. The footer's checksum
 * thus covers the whole snapshot.
 */
export const FRAME_HEADER_BYTES = 20;
export const CHUNK_BYTES_MAX = 262_144;
export const frameKinds = { header: 1, chunk: 2, footer: 3 } as const;
/** "HFSF" */
const FRAME_MAGIC = 0x46534648;
const CHECKED_BYTES = 16;

export interface SnapshotTotals {
  readonly chunks: number;
  readonly sizeBytes: number;
}

/** Makes the frames of one snapshot, in order. */
export class FrameWriter {
  #number = 0;
  #previous = 0;
  #chunks = 0;
  #sizeBytes = 0;

  get totals(): SnapshotTotals {
    return { chunks: this.#chunks, sizeBytes: this.#sizeBytes };
  }

  /** The number of the next frame. */
  get number(): number {
    return this.#number;
  }

  header(payload: Uint8Array): Uint8Array[] {
    return this.#frame(frameKinds.header, [payload]);
  }

  /** The chunk is not copied. */
  chunk(...payload: readonly Uint8Array[]): Uint8Array[] {
    if (totalBytes(payload) > CHUNK_BYTES_MAX + CHUNK_ENVELOPE_BYTES_MAX)
      throw new RangeError(`a chunk must not exceed ${CHUNK_BYTES_MAX} bytes`);
    this.#chunks += 1;
    this.#sizeBytes += totalBytes(payload);
    return this.#frame(frameKinds.chunk, payload);
  }

  footer(): Uint8Array[] {
    const payload = new Uint8Array(16);
    setCounter(viewOf(payload), 0, this.#chunks);
    setCounter(viewOf(payload), 8, this.#sizeBytes);
    return this.#frame(frameKinds.footer, [payload]);
  }

  #frame(kind: number, payload: readonly Uint8Array[]): Uint8Array[] {
    const head = new Uint8Array(FRAME_HEADER_BYTES);
    const view = viewOf(head);
    view.setUint32(0, FRAME_MAGIC, true);
    view.setUint32(4, kind, true);
    view.setUint32(8, this.#number, true);
    view.setUint32(12, totalBytes(payload), true);
    this.#number += 1;
    this.#previous = checksum(head.subarray(0, CHECKED_BYTES), this.#previous);
    for (const part of payload) this.#previous = checksum(part, this.#previous);
    view.setUint32(CHECKED_BYTES, this.#previous, true);
    return [head, ...payload];
  }
}

/** Verifies frames in order. Methods report a problem by returning a string. */
export class FrameChecker {
  #number = 0;
  #previous = 0;
  #chunks = 0;
  #sizeBytes = 0;

  /** The number of the next frame. */
  get number(): number {
    return this.#number;
  }

  get totals(): SnapshotTotals {
    return { chunks: this.#chunks, sizeBytes: this.#sizeBytes };
  }

  /** Validates a frame header before its payload is read, and returns the kind and payload size. */
  announce(head: Uint8Array, payloadBytesMax: number): { kind: number; payloadBytes: number } | string {
    const view = viewOf(head);
    if (head.length < FRAME_HEADER_BYTES) return 'the file is truncated before its footer';
    if (view.getUint32(0, true) !== FRAME_MAGIC) return 'no valid frame found';
    const payloadBytes = view.getUint32(12, true);
    if (payloadBytes > payloadBytesMax) return 'a frame is too long';
    if (view.getUint32(8, true) !== this.#number) return `frame ${this.#number} is missing`;
    return { kind: view.getUint32(4, true), payloadBytes };
  }

  accept(head: Uint8Array, payload: Uint8Array): string | undefined {
    const view = viewOf(head);
    this.#previous = checksum(payload, checksum(head.subarray(0, CHECKED_BYTES), this.#previous));
    if (view.getUint32(CHECKED_BYTES, true) !== this.#previous) return 'frame checksum mismatch';
    this.#number += 1;
    const kind = view.getUint32(4, true);
    if (kind === frameKinds.chunk) {
      this.#chunks += 1;
      this.#sizeBytes += payload.length;
    } else if (kind === frameKinds.footer) {
      const totals = viewOf(payload);
      if (
        payload.length !== 16 ||
        getCounter(totals, 0) !== this.#chunks ||
        getCounter(totals, 8) !== this.#sizeBytes
      ) {
        return 'the totals in the footer do not match the contents';
      }
    }
    return undefined;
  }
}

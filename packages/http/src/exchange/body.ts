import type { IncomingMessage } from 'node:http';
import { finished } from 'node:stream';
import { RequestError, tooLarge } from '@holdfast/protocol';
import { ClientBuffers } from './client-buffers.ts';

/** The limit on the total size of buffered request bodies. A small memory budget lowers it. */
export const HELD_BYTES_MAX = 256 * 1_048_576;
/** The most bytes of an unread request body that `dropRest` reads and discards before the response is sent. */
const REST_BYTES_MAX = 48 * 1_048_576;
const REST_WITHIN_MS = 2_000;

/**
 * Bounds the memory that the request bodies of a port take together. At the limit, the upload that has been silent for
 * longest is refused, so that a caller who stalls cannot keep others from writing.
 */
export class Bodies {
  readonly #heldBytesMax: number;
  readonly #onChunk: (sizeBytes: number) => void;
  #heldBytes = 0;
  readonly #held = new Map<IncomingMessage, number>();
  /** One callback per unfinished upload, which fails that upload. The upload that has been silent longest comes first. */
  readonly #uploads = new Set<(error: Error) => void>();

  constructor(heldBytesMax = HELD_BYTES_MAX, onChunk: (sizeBytes: number) => void = () => {}) {
    this.#onChunk = onChunk;
    this.#heldBytesMax = heldBytesMax;
  }

  /**
   * Reads a body, which counts against the limit until `release`.
   * @throws {RequestError} TOO_LARGE or OVERLOADED, as soon as a limit is exceeded
   */
  async read(request: IncomingMessage, sizeBytesMax: number): Promise<Uint8Array> {
    const contentLength = Number(request.headers['content-length'] ?? 0);
    if (contentLength > sizeBytesMax) throw tooLarge('the body', contentLength, sizeBytesMax);
    ClientBuffers.of(request.socket)?.expectBody(contentLength);
    const chunks: Buffer[] = [];
    await new Promise<void>((resolve, reject) => {
      const end = (error?: Error | null): void => {
        this.#uploads.delete(end);
        request.off('data', onData);
        stopWatching();
        if (error) {
          this.release(request);
          reject(error);
        } else resolve();
      };
      const onData = (chunk: Buffer): void => {
        const sizeBytes = (this.#held.get(request) ?? 0) + chunk.length;
        this.#held.set(request, sizeBytes);
        this.#heldBytes += chunk.length;
        chunks.push(chunk);
        this.#uploads.delete(end);
        this.#uploads.add(end);
        if (sizeBytes > sizeBytesMax) end(tooLarge('the body', sizeBytes, sizeBytesMax));
        else this.#enforceLimit();
        this.#onChunk(chunk.length);
      };
      const stopWatching = finished(request, end);
      request.on('data', onData);
    });
    return chunks.length === 1 && chunks[0] !== undefined ? chunks[0] : Buffer.concat(chunks);
  }

  /** Stops counting a body against the limit. Call it once the request is handled, even if the client has disconnected. */
  release(request: IncomingMessage): void {
    this.#heldBytes -= this.#held.get(request) ?? 0;
    this.#held.delete(request);
  }

  #enforceLimit(): void {
    for (const fail of this.#uploads) {
      if (this.#heldBytes <= this.#heldBytesMax) return;
      const problem = 'the memory limit for concurrent request bodies has been reached';
      fail(new RequestError({ code: 'OVERLOADED', problem }));
    }
  }
}

/** Discards the unread body. A client that is still sending would lose the response if the connection closed now. */
export async function dropRest(request: IncomingMessage): Promise<void> {
  if (request.complete || request.destroyed) return;
  await new Promise<void>((resolve) => {
    const timer = setTimeout(resolve, REST_WITHIN_MS);
    let sizeBytes = 0;
    request.on('data', (chunk: Buffer) => {
      sizeBytes += chunk.length;
      if (sizeBytes > REST_BYTES_MAX) resolve();
    });
    request.once('close', () => {
      clearTimeout(timer);
      resolve();
    });
    request.resume();
  });
}

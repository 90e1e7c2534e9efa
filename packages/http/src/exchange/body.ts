import type { IncomingMessage, ServerResponse } from 'node:http';
import { RequestError } from '@holdfast/protocol';
import { whenEnded } from './ending.ts';

/** What all bodies take that are held at once. */
const HELD_BYTES_MAX = 256 * 1_048_576;
/** What is left of a body when its answer is known is still taken, up to this. */
const REST_BYTES_MAX = 48 * 1_048_576;
const REST_WITHIN_MS = 2_000;

/** The bodies that a port holds: many senders together must not take more memory than there is. */
export class Bodies {
  readonly #heldBytesMax: number;
  #heldBytes = 0;

  constructor(heldBytesMax = HELD_BYTES_MAX) {
    this.#heldBytesMax = heldBytesMax;
  }

  /**
   * Holds a body until the response has ended.
   * @throws {RequestError} TOO_LARGE or OVERLOADED, before more than that is held
   */
  async read(request: IncomingMessage, response: ServerResponse, sizeBytesMax: number): Promise<Uint8Array> {
    const told = Number(request.headers['content-length'] ?? 0);
    if (told > sizeBytesMax) throw tooLarge(told, sizeBytesMax);
    const chunks: Buffer[] = [];
    let sizeBytes = 0;
    try {
      for await (const chunk of request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
        sizeBytes += chunk.length;
        this.#heldBytes += chunk.length;
        if (sizeBytes > sizeBytesMax) throw tooLarge(sizeBytes, sizeBytesMax);
        if (this.#heldBytes > this.#heldBytesMax) {
          throw new RequestError({
            code: 'OVERLOADED',
            problem: 'the memory limit for concurrent request bodies has been reached',
          });
        }
        chunks.push(chunk);
      }
    } finally {
      whenEnded(response, () => {
        this.#heldBytes -= sizeBytes;
      });
    }
    return chunks.length === 1 && chunks[0] !== undefined ? chunks[0] : Buffer.concat(chunks);
  }
}

/** Who still sends does not read the answer yet, and would lose it with the connection. */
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

function tooLarge(sizeBytes: number, sizeBytesMax: number): RequestError {
  return new RequestError({ code: 'TOO_LARGE', what: 'the body', sizeBytes, sizeBytesMax });
}

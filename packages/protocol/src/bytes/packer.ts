/**
 * msgpackr writes all results into one buffer. For a large value it allocates four times the size, and keeps that size
 * for all later buffers, so a message of a few bytes could keep megabytes alive. Here a result keeps little beyond itself.
 */
import type { Options } from 'msgpackr';
// The main entry also loads a native decoder, which is unused here and which bundlers cannot resolve.
import { Packr } from 'msgpackr/pack';

const sharedBytes = 8_192;
const sharedBytesMax = 262_144;
/** msgpackr changes buffers when fewer bytes than these are left. */
const slackBytes = 4_096;

export class Packer {
  readonly #packr: Packr;

  constructor(options: Options) {
    this.#packr = new Packr(options);
  }

  /** @param expectedBytes an upper bound of the result's size saves a copy of a large one */
  encode(value: unknown, expectedBytes = 0): Uint8Array {
    const hasOwnBuffer = expectedBytes > sharedBytesMax / 4;
    if (hasOwnBuffer) this.#packr.useBuffer(Buffer.allocUnsafeSlow(expectedBytes + slackBytes));
    const bytes = this.#packr.encode(value);
    const bufferBytes = bytes.buffer.byteLength;
    if (bufferBytes <= sharedBytesMax && !hasOwnBuffer) return bytes;
    this.#packr.useBuffer(Buffer.allocUnsafeSlow(sharedBytes));
    return 4 * bufferBytes <= 5 * bytes.length ? bytes : Buffer.from(bytes);
  }
}

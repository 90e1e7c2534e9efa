/**
 * Wraps msgpackr so that a result retains little extra memory. msgpackr writes all results into one buffer, which grows
 * to four times the size of a large value and never shrinks, so a tiny message could keep megabytes alive.
 */
import type { Options } from 'msgpackr';
// The main entry also loads a native decoder, which is unused here and which bundlers cannot resolve.
import { Packr } from 'msgpackr/pack';

const SHARED_BYTES = 8_192;
const SHARED_BYTES_MAX = 262_144;
/** Extra space in a large result's own buffer, because msgpackr replaces a buffer that is nearly full. */
const SLACK_BYTES = 4_096;

export class Packer {
  readonly #packr: Packr;

  constructor(options: Options) {
    this.#packr = new Packr(options);
  }

  /** @param expectedBytes an upper bound on the result's size, which lets a large result be encoded without a copy */
  encode(value: unknown, expectedBytes = 0): Uint8Array {
    const hasOwnBuffer = expectedBytes > SHARED_BYTES_MAX / 4;
    if (hasOwnBuffer) this.#packr.useBuffer(Buffer.allocUnsafeSlow(expectedBytes + SLACK_BYTES));
    const bytes = this.#packr.encode(value);
    const bufferBytes = bytes.buffer.byteLength;
    if (bufferBytes <= SHARED_BYTES_MAX && !hasOwnBuffer) return bytes;
    this.#packr.useBuffer(Buffer.allocUnsafeSlow(SHARED_BYTES));
    return 4 * bufferBytes <= 5 * bytes.length ? bytes : Buffer.from(bytes);
  }
}

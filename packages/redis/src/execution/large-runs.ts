import { Threshold } from '@holdfast/base';

const inFlightBytesMax = new Threshold('redis.largeRunBytesInFlight', 8 * 1_048_576, [64, 4_096]);
/** A run is large from this share of the limit on: 4 KiB. Smaller ones, such as logouts, never wait here. */
const LARGE_SHARE = 1 / 2_048;

/**
 * Limits the bytes that all connections have in flight together, because each may start one write of any size. The others
 * wait here, where no timeout runs. One that timed out in flight would have an unknown outcome, and libraries repeat those.
 */
export class LargeRuns {
  readonly #soon: (run: () => void) => void;
  readonly #waiting: (() => void)[] = [];
  #inFlightBytes = 0;

  constructor(soon: (run: () => void) => void) {
    this.#soon = soon;
  }

  isLarge(sizeBytes: number): boolean {
    return sizeBytes >= LARGE_SHARE * inFlightBytesMax.value;
  }

  /** @param start must call `end` once the run has ended */
  add(sizeBytes: number, start: (end: () => void) => void): void {
    this.#waiting.push(() => {
      this.#inFlightBytes += sizeBytes;
      start(() => {
        this.#inFlightBytes -= sizeBytes;
        if (this.#waiting.length > 0) this.#soon(this.#advance);
      });
    });
    this.#advance();
  }

  readonly #advance = (): void => {
    while (this.#waiting.length > 0 && !inFlightBytesMax.isReachedBy(this.#inFlightBytes)) this.#waiting.shift()?.();
  };
}

/** The fixed cost of handling a record, expressed in bytes copied. */
const RECORD_COST_BYTES = 384;
/** A throttled job does only this share of its usual work between pauses, because requests wait while it works. */
const RESTING_SHARE = 1 / 8;

/** Throttles a background job: returns a delay to await after a slice of work, or undefined for no delay. */
export type Rest = (sliceBytes: number) => Promise<void> | undefined;

/** Makes a long job yield to the event loop after each fixed amount of work (a slice). */
export class Pacer {
  rest: Rest | undefined;
  readonly #yieldTurn: () => Promise<void>;
  readonly #sliceBytes: number;
  #spentBytes = 0;

  /** @param sliceBytes the work between two pauses. The default takes a few milliseconds. */
  constructor(yieldTurn: () => Promise<void>, sliceBytes = 1_048_576) {
    this.#sliceBytes = sliceBytes;
    this.#yieldTurn = yieldTurn;
  }

  /** @returns whether the caller should `pause` now */
  spend(records: number, sizeBytes = 0): boolean {
    this.#spentBytes += records * RECORD_COST_BYTES + sizeBytes;
    return this.#spentBytes >= this.#sliceBytes;
  }

  pause(): Promise<void> {
    const resting = this.rest?.(this.#spentBytes);
    this.#spentBytes = resting === undefined ? 0 : (1 - RESTING_SHARE) * this.#sliceBytes;
    return resting ?? this.#yieldTurn();
  }
}

/** A human-readable record of one event. */
export interface TraceLine {
  readonly atMs: number;
  /** The actor, such as `n3`, `network`, `nemesis`, `operator` or `client 2`. */
  readonly who: string;
  readonly what: string;
}

/**
 * Hashes all events, so that two runs of one seed can be compared. Text lines cost more than the run itself, so they
 * are built only if there is a sink.
 */
export class Trace {
  #low = 0x9e3779b9;
  #high = 0x85ebca6b;
  readonly #nowMs: () => number;
  readonly #sink: ((line: TraceLine) => void) | undefined;

  constructor(nowMs: () => number, sink: ((line: TraceLine) => void) | undefined) {
    this.#nowMs = nowMs;
    this.#sink = sink;
  }

  /** Whether there is a sink. Check this before expensive work for a line. */
  get isRead(): boolean {
    return this.#sink !== undefined;
  }

  /** Mixes a number into the hash. */
  note(value: number): void {
    const word = value | 0;
    this.#low = Math.imul(this.#low ^ word, 0xcc9e2d51);
    this.#low ^= this.#low >>> 15;
    this.#high = (Math.imul(this.#high ^ this.#low, 0x1b873593) + 0xe6546b64) | 0;
    this.#high = (this.#high << 13) | (this.#high >>> 19);
  }

  line(who: string, what: () => string): void {
    this.#sink?.({ atMs: this.#nowMs(), who, what: what() });
  }

  /** 16 hexadecimal digits. */
  get hash(): string {
    const hex = (word: number) => (word >>> 0).toString(16).padStart(8, '0');
    return hex(this.#high) + hex(this.#low);
  }
}

export function formatLine({ atMs, who, what }: TraceLine): string {
  return `${(atMs / 1_000).toFixed(4).padStart(10)} s  ${who.padEnd(9)} ${what}`;
}

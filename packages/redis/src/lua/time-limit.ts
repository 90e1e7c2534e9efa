import type { Clock } from '@holdfast/base';
import { exceed } from './machine.ts';

/** An election starts after 10 ticks at the earliest, and heartbeats are 2 ticks apart. */
const baseTicks = 5;
/** Commands earn the rest, so that a script can process many keys. */
const ticksMax = 7;
const commandsPerTick = 1_000;
const defaultTickMs = 50;

export class TimeLimit {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #tickMs: number;
  commands = 0;
  #startMs: number | undefined;
  #lastMs = 0;
  #longestGapMs = 0;

  constructor(clock: Pick<Clock, 'monotonicMs'>, tickMs = defaultTickMs) {
    this.#tickMs = Math.max(tickMs, defaultTickMs);
    this.#clock = clock;
  }

  /** Counts from its first use, which comes after the VM has loaded. */
  readonly elapsedMs = (): number => {
    const nowMs = this.#clock.monotonicMs();
    this.#startMs ??= nowMs;
    return nowMs - this.#startMs;
  };

  /** One pause of the process does not fail a script that is otherwise short. */
  readonly check = (): void => {
    const elapsedMs = this.elapsedMs();
    this.#longestGapMs = Math.max(this.#longestGapMs, elapsedMs - this.#lastMs);
    this.#lastMs = elapsedMs;
    const limitMs = this.#tickMs * Math.min(ticksMax, baseTicks + Math.floor(this.commands / commandsPerTick));
    const isShort = elapsedMs - this.#longestGapMs < 2 * this.#tickMs;
    if (elapsedMs > limitMs && !isShort) exceed(`exceeded the time limit of ${limitMs} ms`);
  };
}

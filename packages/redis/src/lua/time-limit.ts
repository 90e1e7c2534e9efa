import type { Clock } from '@holdfast/base';
import { stallTicksMax } from '../execution/stalls.ts';
import { exceed } from './machine.ts';

/** An election starts after 10 ticks at the earliest, and heartbeats are 2 ticks apart. */
const baseTicks = 5;
/** Commands earn the rest, so that a script can process many keys. */
const ticksMax = 7;
const commandsPerTick = 200;
/** A script between these command counts is a bulk write. Beyond them it is probably an endless loop. */
const bulkCommandsMin = 500;
const bulkCommandsMax = 50_000;
const defaultTickMs = 50;

export class TimeLimit {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #tickMs: number;
  readonly #requestStall: () => boolean;
  commands = 0;
  #mayStall: boolean | undefined;
  #startMs: number | undefined;
  #lastMs = 0;
  #longestGapMs = 0;

  constructor(clock: Pick<Clock, 'monotonicMs'>, tickMs = defaultTickMs, requestStall = (): boolean => false) {
    this.#requestStall = requestStall;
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
    if (elapsedMs < this.#tickMs) return;
    const isBulk = this.commands >= bulkCommandsMin && this.commands <= bulkCommandsMax;
    if (isBulk) this.#mayStall ??= this.#requestStall();
    const capTicks = isBulk && this.#mayStall ? stallTicksMax : ticksMax;
    const limitMs = this.#tickMs * Math.min(capTicks, baseTicks + Math.floor(this.commands / commandsPerTick));
    const isShort = elapsedMs - this.#longestGapMs < 2 * this.#tickMs;
    if (elapsedMs > limitMs && !isShort) exceed(`exceeded the time limit of ${limitMs} ms`);
  };
}

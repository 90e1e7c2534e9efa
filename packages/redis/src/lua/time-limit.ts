import { Threshold } from '@holdfast/base';
import { WorkTimeExceeded } from '../execution/interruptions.ts';
import { LapTimer, type TimeSource } from '../execution/lap-timer.ts';
import { STALL_TICKS_MAX } from '../execution/stalls.ts';
import { exceed } from './lua-vm.ts';

/** A script's base CPU time, in Raft ticks. A transaction's scripts share it. */
const BASE_TICKS = 5;
/**
 * Caps both the CPU time and the elapsed time of a script. Up to this cap, its CPU limit in ticks is `BASE_TICKS +
 * commands / COMMANDS_PER_TICK`.
 *
 * A running script blocks the leader's heartbeats. The last one may already be 2 ticks old, and followers can start an
 * election after 10. A script may exceed the cap only after the leader has asked its followers to delay elections.
 */
const TICKS_MAX = 7;
const COMMANDS_PER_TICK = 200;
/** A script whose command count is in this range may run for up to `STALL_TICKS_MAX`. More suggests an endless loop. */
const BULK_COMMANDS_MIN = 500;
const BULK_COMMANDS_MAX = 50_000;
const DEFAULT_TICK_MS = 50;
/** `BASE_TICKS` at the default tick. Lowering it scales down all time limits of scripts. */
const scriptMs = new Threshold('redis.scriptMs', BASE_TICKS * DEFAULT_TICK_MS, [1, 10]);

/** Limits the CPU time of a script, and on a busy host also the time for which it blocks the node. */
export class TimeLimit {
  readonly #clock: TimeSource;
  readonly #tickMs: number;
  readonly #requestStall: () => boolean;
  commands = 0;
  #mayStall: boolean | undefined;
  #stopwatch: LapTimer | undefined;

  constructor(clock: TimeSource, tickMs = DEFAULT_TICK_MS, requestStall = (): boolean => false) {
    this.#requestStall = requestStall;
    this.#tickMs = (Math.max(tickMs, DEFAULT_TICK_MS) * scriptMs.value) / scriptMs.defaultValue;
    this.#clock = clock;
  }

  /** The timer starts on first use, so that loading the VM does not count. */
  get #watch(): LapTimer {
    this.#stopwatch ??= new LapTimer(this.#clock);
    return this.#stopwatch;
  }

  readonly elapsedMs = (): number => this.#watch.lap();

  readonly check = (): void => {
    const [watch, tickMs] = [this.#watch, this.#tickMs];
    const elapsedMs = watch.lap();
    if (elapsedMs < tickMs) return;
    const isBulk = this.commands >= BULK_COMMANDS_MIN && this.commands <= BULK_COMMANDS_MAX;
    if (isBulk) this.#mayStall ??= this.#requestStall();
    // Leave out the longest gap between checks, so that one pause of the process does not fail a short script.
    if (elapsedMs - watch.longestLapMs < 2 * tickMs || !scriptMs.isExceededBy(elapsedMs)) return;
    const earnedTicks = BASE_TICKS + Math.floor(this.commands / COMMANDS_PER_TICK);
    const cpuLimitMs = tickMs * Math.min(isBulk && this.#mayStall ? STALL_TICKS_MAX : TICKS_MAX, earnedTicks);
    if (elapsedMs <= cpuLimitMs) return;
    const cpuMs = watch.cpuMs();
    if (cpuMs > cpuLimitMs) exceed(`exceeded the time limit of ${cpuLimitMs} ms`);
    const isStarved = elapsedMs - cpuMs > tickMs;
    if (isStarved) this.#mayStall ??= this.#requestStall();
    const capMs = tickMs * (this.#mayStall ? STALL_TICKS_MAX : TICKS_MAX);
    if (elapsedMs <= capMs) return;
    if (!isStarved) exceed(`exceeded the time limit of ${Math.min(cpuLimitMs, capMs)} ms`);
    throw new WorkTimeExceeded(
      `ERR script exceeded the time limit of ${capMs} ms and wrote nothing: it got only ${Math.round(cpuMs)} ms of CPU time, so retry or give the node more CPU`,
    );
  };
}

/** What a machine tells of time, each in ms since some fixed moment. */
export interface MachineTime {
  /** Exact, and never goes back; stands still while the machine sleeps, on some systems. */
  awakeMs(): number;
  /** Since the machine began, sleep included. May be a second coarse, and costs much to ask. */
  uptimeMs(): number;
  /** Jumps when somebody sets it, and at the end of a sleep. */
  wallMs(): number;
}

/** The uptime is asked this often, for sleeps that the wall clock does not show. */
const LOOK_EVERY_MS = 1_000;
/** A wall clock that jumps further may have slept. */
const JUMP_MS = 500;
/** What the uptime is coarse by is no sleep: a second on some systems, hundredths of one on Linux. */
const SLEEP_MIN_MS = 200;
const COARSE_SLEEP_MIN_MS = 2_000;

/**
 * Time that has passed, sleep of the machine included, however its wall clock is set meanwhile. So a sleep looks like a
 * pause of the process: afterwards every lease has ended, and every session is as much older as it should be.
 * An uptime can jump too, as in a container, so a sleep counts only as far as the wall clock confirms it.
 */
export class ElapsedTime {
  readonly #time: MachineTime;
  #asleepMs = 0;
  #unconfirmedSleepMs = 0;
  /** Awake time before the uptime was last asked. */
  #lookedAtMs: number;
  #uptimeMs: number;
  /** It was never seen to tell more than whole seconds. */
  #isCoarse = true;
  #wallOffsetMs: number;

  constructor(time: MachineTime) {
    this.#time = time;
    this.#lookedAtMs = time.awakeMs();
    this.#uptimeMs = time.uptimeMs();
    this.#wallOffsetMs = time.wallMs() - this.#lookedAtMs;
  }

  /** The sleep that `nowMs` has counted. */
  get sleptMs(): number {
    return this.#asleepMs;
  }

  /** The sleep that only the uptime has shown, as of the last call of `nowMs`. */
  get unconfirmedSleepMs(): number {
    return this.#unconfirmedSleepMs;
  }

  /** Never goes back. */
  nowMs(): number {
    const awakeMs = this.#time.awakeMs();
    const wallOffsetMs = this.#time.wallMs() - awakeMs;
    const hasJumped = Math.abs(wallOffsetMs - this.#wallOffsetMs) >= JUMP_MS;
    if (!hasJumped && awakeMs - this.#lookedAtMs < LOOK_EVERY_MS) return awakeMs + this.#asleepMs;
    const nowMs = this.#look(awakeMs) + this.#asleepMs;
    this.#wallOffsetMs = wallOffsetMs;
    return nowMs;
  }

  /** The process may stand still between two questions: that must not pass for a sleep, so awake time is asked again. */
  #look(beforeMs: number): number {
    const uptimeMs = this.#time.uptimeMs();
    const awakeMs = this.#time.awakeMs();
    const asleepMs = uptimeMs - this.#uptimeMs - (awakeMs - this.#lookedAtMs);
    this.#isCoarse &&= uptimeMs % 1_000 === 0;
    if (asleepMs >= (this.#isCoarse ? COARSE_SLEEP_MIN_MS : SLEEP_MIN_MS)) {
      const confirmedMs = Math.min(asleepMs, Math.max(0, this.#time.wallMs() - awakeMs - this.#wallOffsetMs));
      this.#asleepMs += confirmedMs;
      this.#unconfirmedSleepMs += asleepMs - confirmedMs;
    }
    this.#uptimeMs = uptimeMs;
    this.#lookedAtMs = beforeMs;
    return awakeMs;
  }
}

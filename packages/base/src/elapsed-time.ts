/** The machine's clocks, each in ms since its own origin. */
export interface MachineTime {
  /** A precise monotonic clock. On some systems, it stops while the machine sleeps. */
  awakeMs(): number;
  /** Time since boot, including sleep. Expensive to read, and may have a resolution of one second. */
  uptimeMs(): number;
  /** Jumps when somebody sets it, and at the end of a sleep. */
  wallMs(): number;
}

/** The uptime is read this often even if the wall clock has not jumped, to keep `unconfirmedSleepMs` current. */
const POLL_INTERVAL_MS = 1_000;
/** A wall clock jump of this size suggests that the machine has slept, so the uptime is read at once. */
const JUMP_MS = 500;
/** The shortest sleep that counts. It must exceed the uptime's resolution: 10 ms on Linux, 1 s on some systems. */
const SLEEP_MIN_MS = 200;
const COARSE_SLEEP_MIN_MS = 2_000;

/**
 * Monotonic time that includes machine sleep (suspend). A sleep thus appears as a process pause: leases expire and
 * sessions age.
 *
 * The time asleep is `uptime - awake time`. But the uptime can also jump without a sleep, as in a container. So only
 * the smaller of the uptime's jump and the wall clock's jump counts as sleep.
 */
export class ElapsedTime {
  readonly #time: MachineTime;
  #asleepMs = 0;
  #unconfirmedSleepMs = 0;
  /** The awake time just before the uptime was last read. */
  #polledAtMs: number;
  #uptimeMs: number;
  /** True while every uptime reading has been a whole number of seconds, so that `COARSE_SLEEP_MIN_MS` applies. */
  #isCoarse = true;
  #wallOffsetMs: number;

  constructor(time: MachineTime) {
    this.#time = time;
    this.#polledAtMs = time.awakeMs();
    this.#uptimeMs = time.uptimeMs();
    this.#wallOffsetMs = time.wallMs() - this.#polledAtMs;
  }

  /** The total time of machine sleep (suspend) that `nowMs` includes. */
  get sleptMs(): number {
    return this.#asleepMs;
  }

  /** Apparent sleep that `nowMs` has excluded so far, because the system uptime jumped but the wall clock did not. */
  get unconfirmedSleepMs(): number {
    return this.#unconfirmedSleepMs;
  }

  /** Never goes back. */
  nowMs(): number {
    const awakeMs = this.#time.awakeMs();
    const wallOffsetMs = this.#time.wallMs() - awakeMs;
    const hasJumped = Math.abs(wallOffsetMs - this.#wallOffsetMs) >= JUMP_MS;
    if (!hasJumped && awakeMs - this.#polledAtMs < POLL_INTERVAL_MS) return awakeMs + this.#asleepMs;
    const nowMs = this.#poll(awakeMs) + this.#asleepMs;
    this.#wallOffsetMs = wallOffsetMs;
    return nowMs;
  }

  /**
   * Measures the machine sleep since the last poll: elapsed uptime minus elapsed awake time. The awake interval starts
   * before the previous uptime reading and ends after this one, so a process pause between readings cannot look like
   * sleep.
   */
  #poll(beforeMs: number): number {
    const uptimeMs = this.#time.uptimeMs();
    const awakeMs = this.#time.awakeMs();
    const asleepMs = uptimeMs - this.#uptimeMs - (awakeMs - this.#polledAtMs);
    this.#isCoarse &&= uptimeMs % 1_000 === 0;
    if (asleepMs >= (this.#isCoarse ? COARSE_SLEEP_MIN_MS : SLEEP_MIN_MS)) {
      const confirmedMs = Math.min(asleepMs, Math.max(0, this.#time.wallMs() - awakeMs - this.#wallOffsetMs));
      this.#asleepMs += confirmedMs;
      this.#unconfirmedSleepMs += asleepMs - confirmedMs;
    }
    this.#uptimeMs = uptimeMs;
    this.#polledAtMs = beforeMs;
    return awakeMs;
  }
}

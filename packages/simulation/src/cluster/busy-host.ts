import type { Clock } from '@holdfast/replica';
import type { Profile } from '../faults/profile.ts';
import type { Counts } from '../world/counts.ts';
import type { Random } from '../world/random.ts';
import type { Scheduler } from '../world/scheduler.ts';

/** The chance that the process stalls when it reads the monotonic clock. */
const STALL_CHANCE = 0.03;
/** A stall of n ms is followed by `n * REST_PER_STALL` ms without stalls, so that the cluster can catch up. */
const REST_PER_STALL = 9;
/**
 * How many clock readings a stall is spread over. It varies, because a node's time limits treat one long pause
 * differently from slow progress.
 */
const stepsPerStall = [1, 1, 16, 128];
/** A timer with at most this delay counts as a yield to the event loop, and may fire late. */
const YIELD_MS_MAX = 1;

interface Dependencies {
  readonly scheduler: Scheduler;
  readonly profile: Profile;
  readonly random: { readonly host: Random };
  readonly counts: Counts;
}

/** All processes share one slow processor: computing takes virtual time, and code that yields resumes late. */
export class BusyHost {
  readonly #world: Dependencies;
  #restsUntilMs = 0;
  #stepsLeft = 0;
  #stepMs = 0;

  constructor(world: Dependencies) {
    this.#world = world;
  }

  /**
   * Wraps a clock so that reading it may stall the process. Stalls are injected here because code can notice a stall
   * only by reading a clock.
   */
  slowDown(clock: Clock): Clock {
    const { scheduler, profile, random } = this.#world;
    let lastYieldAtMs = 0;
    return {
      ...clock,
      monotonicMs: () => {
        if (profile.stallMsMax > 0) this.#compute();
        return clock.monotonicMs();
      },
      after: (delayMs, run) => {
        if (delayMs > YIELD_MS_MAX || profile.yieldMsMax === 0) return clock.after(delayMs, run);
        // As in Node.js, these short timers fire in the order in which they were set.
        lastYieldAtMs = Math.max(lastYieldAtMs, scheduler.nowMs + random.host.between(0, profile.yieldMsMax));
        return clock.after(delayMs + lastYieldAtMs - scheduler.nowMs, run);
      },
    };
  }

  #compute(): void {
    const { scheduler, profile, random, counts } = this.#world;
    if (this.#stepsLeft === 0) {
      if (scheduler.nowMs < this.#restsUntilMs || !random.host.chance(STALL_CHANCE)) return;
      const stallMs = random.host.between(0, profile.stallMsMax);
      this.#stepsLeft = random.host.pick(stepsPerStall);
      this.#stepMs = stallMs / this.#stepsLeft;
      this.#restsUntilMs = scheduler.nowMs + (1 + REST_PER_STALL) * stallMs;
      counts.stalls += 1;
    }
    this.#stepsLeft -= 1;
    scheduler.spend(this.#stepMs);
  }
}

import type { Term } from '@holdfast/raft';

/** The first tick at which a whole election timeout of 10 ticks has certainly passed. */
const SILENT_TICKS = 11;
/**
 * Replaces `SILENT_TICKS` if the leader recently almost timed out. A higher value would gain little, because by then
 * some follower's randomized Raft timer has usually started an election anyway.
 */
const SILENT_TICKS_MAX = 15;
/**
 * If the leader is heard again after 8 to 20 silent ticks, it is probably short of CPU, and `SILENT_TICKS_MAX` takes
 * effect. A longer silence counts as an outage, and leaves the limit unchanged.
 */
const nearMissTicks = [8, 20] as const;
/** How long `SILENT_TICKS_MAX` stays in effect: half a minute, at the default tick. */
const MEMORY_TICKS = 600;

/**
 * Tells a follower when its leader has been silent for an election timeout. Raft's own timer is randomized, and may
 * take twice as long. A leader that recently almost timed out gets more time, so that a CPU-starved cluster keeps its
 * leader.
 */
export class LeaderSilence {
  /** The term whose leader was last heard. */
  #term: Term | undefined;
  #silentTicks = 0;
  #memoryTicks = 0;

  onHeard(term: Term): void {
    const [min, max] = nearMissTicks;
    if (term === this.#term && this.#silentTicks >= min && this.#silentTicks <= max) this.#memoryTicks = MEMORY_TICKS;
    this.#term = term;
    this.#silentTicks = 0;
  }

  /**
   * Returns true once per silence, on reaching the limit. Skip the call while the leader has warned that its event loop
   * will block.
   */
  tick(term: Term): boolean {
    // In a later term, an election has already begun.
    if (term !== this.#term) return false;
    // Count down only while heartbeats arrive, so that the limit below cannot change in the middle of a silence.
    if (this.#silentTicks < 2 && this.#memoryTicks > 0) this.#memoryTicks -= 1;
    this.#silentTicks += 1;
    return this.#silentTicks === (this.#memoryTicks > 0 ? SILENT_TICKS_MAX : SILENT_TICKS);
  }
}

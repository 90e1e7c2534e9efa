/** The cluster's time, as far as answers tell it. Sessions expire by it, not by the clock of this machine. */

import type { Operation, SessionMetadata } from '@holdfast/protocol';

/** Answers are looked at so often: what they tell changes little. */
const learnEveryMs = 1_000;
/** Their answers tell when the session was last accessed, and that is when they were served. */
const tellingTime: readonly Operation[] = ['get', 'store', 'touch', 'patch'];

export class ClusterTime {
  /** The members' wall clock time minus the cluster's time, as of the latest connection. */
  wallOffsetMs = 0;
  readonly #steadyMs: () => number;
  /** Cluster time minus steady time. */
  #offsetMs: number | undefined;
  /** When an answer last told the time, on the monotonic clock. */
  #learnedAtMs = Number.NEGATIVE_INFINITY;

  /** @param steadyMs a clock that never jumps, and goes on while the machine sleeps */
  constructor(steadyMs: () => number) {
    this.#steadyMs = steadyMs;
  }

  /** Whole milliseconds since 1970; undefined before the first contact. */
  nowMs(): number | undefined {
    return this.#offsetMs === undefined ? undefined : Math.round(this.#steadyMs() + this.#offsetMs);
  }

  /** What a new connection told: a node that has just started may not know better, so it counts only before any answer. */
  hearWelcome(toldMs: number, waitedMs: number): void {
    if (this.#learnedAtMs < 0) this.hear(toldMs, waitedMs);
  }

  /**
   * A node told the time. It did so within the last `waitedMs`: what is known already is moved only as far as it lies
   * outside of that.
   */
  hear(toldMs: number, waitedMs: number): void {
    const leastMs = toldMs - this.#steadyMs();
    this.#offsetMs = Math.min(Math.max(this.#offsetMs ?? leastMs, leastMs), leastMs + waitedMs);
  }

  /** @param atMs on the monotonic clock */
  wantsAnswer(atMs: number): boolean {
    return atMs - this.#learnedAtMs >= learnEveryMs;
  }

  /** Learns from an answer, if its kind tells the time. */
  hearAnswer(operation: Operation, answer: unknown, waitedMs: number, atMs: number): void {
    if (!tellingTime.includes(operation)) return;
    const { lastAccessedAt, metadata } = answer as Partial<SessionMetadata> & { metadata?: SessionMetadata };
    const toldMs = lastAccessedAt ?? metadata?.lastAccessedAt;
    if (toldMs === undefined) return;
    this.#learnedAtMs = atMs;
    this.hear(toldMs, waitedMs);
  }
}

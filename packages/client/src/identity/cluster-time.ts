/** Estimates the cluster's time from responses. Sessions expire by that time, not by the local clock. */

import type { Operation, SessionMetadata } from '@holdfast/protocol';

/** The minimum interval between samples. The cluster's clock drifts only slowly against the local one. */
const LEARN_EVERY_MS = 1_000;
/** Operations whose response reports, in `lastAccessedAt`, the time at which they were served. */
const reportingTime: readonly Operation[] = ['get', 'store', 'touch', 'patch'];

export class ClusterTime {
  /** The members' wall clock time minus the cluster's time, from the main connection's handshake. */
  wallOffsetMs = 0;
  readonly #steadyMs: () => number;
  /** Cluster time minus `#steadyMs()`. */
  #offsetMs: number | undefined;
  /** When a response was last sampled, on the caller's monotonic clock (not `#steadyMs`). */
  #learnedAtMs = Number.NEGATIVE_INFINITY;

  /** @param steadyMs a clock that never jumps, and goes on while the machine sleeps */
  constructor(steadyMs: () => number) {
    this.#steadyMs = steadyMs;
  }

  /** Whole milliseconds since 1970; undefined before the first contact. */
  nowMs(): number | undefined {
    return this.#offsetMs === undefined ? undefined : Math.round(this.#steadyMs() + this.#offsetMs);
  }

  /**
   * Samples the time in a handshake. A starting node may report an old time there, so handshakes are ignored once a
   * response has been sampled.
   */
  onWelcome(reportedMs: number, waitedMs: number): void {
    if (this.#learnedAtMs < 0) this.sample(reportedMs, waitedMs);
  }

  /**
   * Updates the estimate from a time that a node reported within the last `waitedMs`. The cluster's time is now between
   * `reportedMs` and `reportedMs + waitedMs`, so the estimate is clamped to that range.
   */
  sample(reportedMs: number, waitedMs: number): void {
    const leastMs = reportedMs - this.#steadyMs();
    this.#offsetMs = Math.min(Math.max(this.#offsetMs ?? leastMs, leastMs), leastMs + waitedMs);
  }

  /** @param atMs on the monotonic clock */
  wantsSample(atMs: number): boolean {
    return atMs - this.#learnedAtMs >= LEARN_EVERY_MS;
  }

  onResponse(operation: Operation, response: unknown, waitedMs: number, atMs: number): void {
    if (!reportingTime.includes(operation)) return;
    const { lastAccessedAt, metadata } = response as Partial<SessionMetadata> & { metadata?: SessionMetadata };
    const reportedMs = lastAccessedAt ?? metadata?.lastAccessedAt;
    if (reportedMs === undefined) return;
    this.#learnedAtMs = atMs;
    this.sample(reportedMs, waitedMs);
  }
}

import { Threshold } from '@holdfast/base';
import type { Clock } from '../time/clock.ts';
import { CommitLatency } from './commit-latency.ts';

/** Slices stay short for this long after an interactive request, because the next cannot be seen during a slice. */
const interactiveMs = new Threshold('replica.interactiveMs', 100, [1, 50]);
/** With shorter slices, the fixed cost of each request takes over half of a job queue's rate. */
const sliceMsMin = new Threshold('replica.sliceMsMin', 4, [0, 1]);
/** The pause after a full slice, as a share of the slice. */
const PAUSE_SHARE = 0.5;
/** A request of this length, and of at least `SLOW_SLICES` slices, has a command that no slice can hold. */
const slowRequestMs = new Threshold('replica.slowRequestMs', 30, [1, 5]);
const SLOW_SLICES = 4;
/** The pause after such a request is this many times as long, so that most interactive requests meet no backlog. */
const SLOW_PAUSE_FACTOR = 2.5;
const SLOW_PAUSE_MS_MAX = 150;
/** That pause is left out for this long after a short script, such as a rate limiter's, because it would delay the next. */
const SHORT_SCRIPT_WINDOW_MS = 1_000;

/**
 * Divides the leader's time between interactive requests and bulk work, which is scripts and commands that may be slow.
 * While interactive requests keep arriving, bulk work runs in short slices with pauses in between.
 *
 * A slice lasts as long as a commit, and at least `sliceMsMin`. Each slice of a job queue waits for the commit of the one
 * before, so a fixed length would take most of the queue's rate where disks or networks are slow.
 *
 * A node sends its output at the end of a turn of the event loop. So while slices are full, each starts from a timer, and
 * not in the turn that has made it ready, whose replies and Raft messages would wait for it.
 */
export class TimeSlices {
  /** No bulk work starts, while all other requests are served. */
  isPaused = false;
  /** All proposals have been held for the next round, so it must not be postponed to a timer. */
  isAwaited = false;
  readonly commits: CommitLatency;
  readonly #clock: Clock;
  readonly #resume: () => void;
  #isResuming = false;
  #filledAtMs = Number.NEGATIVE_INFINITY;
  #interactiveAtMs = Number.NEGATIVE_INFINITY;
  /** The time that bulk work has taken in the current `ExecutionRound`. */
  #usedMs = 0;
  /** Several batches take turns. Some may be short scripts, such as a rate limiter's, which longer pauses would delay. */
  #isShared = false;
  #shortAtMs = Number.NEGATIVE_INFINITY;

  /** @param resume executes the waiting requests at once, when a pause ends */
  constructor(clock: Clock, resume: () => void) {
    this.commits = new CommitLatency(clock);
    this.#clock = clock;
    this.#resume = resume;
  }

  noteInteractive(): void {
    this.#interactiveAtMs = this.#clock.monotonicMs();
  }

  /** The length of a slice. Infinite without interactive requests. */
  get sliceMs(): number {
    const isAlone = interactiveMs.isExceededBy(this.#clock.monotonicMs() - this.#interactiveAtMs);
    return isAlone ? Number.POSITIVE_INFINITY : Math.max(sliceMsMin.value, this.commits.lowestMs);
  }

  /** The time for the next bulk request. It gets at least half a slice, because each request has a fixed cost. */
  get leftMs(): number {
    const { sliceMs } = this;
    return Math.max(sliceMs - this.#usedMs, sliceMs / 2);
  }

  /** @param bulkBatches how many of the waiting batches are known to hold bulk work */
  beginRound(bulkBatches = 0): void {
    this.#isShared = bulkBatches > 1;
    this.#usedMs = 0;
  }

  /** Counts bulk work, and pauses once it has filled a slice. */
  spend(tookMs: number): void {
    const nowMs = this.#clock.monotonicMs();
    if (tookMs < sliceMsMin.value) this.#shortAtMs = nowMs;
    this.#usedMs += tookMs;
    if (!sliceMsMin.isReachedBy(this.#usedMs)) return;
    const { sliceMs } = this;
    if (this.#usedMs < sliceMs) return;
    this.#filledAtMs = nowMs;
    const isAlone = !this.#isShared && nowMs - this.#shortAtMs > SHORT_SCRIPT_WINDOW_MS;
    const isSlow = slowRequestMs.isReachedBy(tookMs) && tookMs >= SLOW_SLICES * sliceMs && isAlone;
    this.#pause(isSlow ? Math.min(SLOW_PAUSE_FACTOR * tookMs, SLOW_PAUSE_MS_MAX) : PAUSE_SHARE * sliceMs);
  }

  /** Call before bulk work, with the pause that earlier slow work calls for, or 0. */
  requestPause(durationMs: number): void {
    if (durationMs > 0 || this.#needsOwnTurn) this.#pause(durationMs);
  }

  get #needsOwnTurn(): boolean {
    return !this.#isResuming && !this.isAwaited && this.#clock.monotonicMs() - this.#filledAtMs < interactiveMs.value;
  }

  #pause(durationMs: number): void {
    if (this.isPaused) return;
    this.isPaused = true;
    this.#clock.after(durationMs, () => {
      this.isPaused = false;
      this.#isResuming = true;
      this.#resume();
      this.#isResuming = false;
    });
  }
}

import type { SlowPhases } from '@holdfast/protocol';
import type { EventLoopMeter } from './event-loop-meter.ts';
import type { Stopwatch } from './stopwatch.ts';

/** The event loop's total idle time as of `atMs`. */
export interface Mark {
  readonly atMs: number;
  readonly idleMs: number;
  /** The part of the idle time during which an fsync was in progress. */
  readonly diskMs: number;
}

/** Requests that start within this time share a mark, so that most need no allocation or system call of their own. */
const MARK_EVERY_MS = 1;

/** Splits a request's duration into the time that the node was busy, waited for its disk, and waited for a quorum. */
export class Timeline {
  readonly #eventLoop: EventLoopMeter;
  readonly #logSyncs: Stopwatch;
  #mark: Mark = { atMs: Number.NEGATIVE_INFINITY, idleMs: 0, diskMs: 0 };

  constructor(eventLoop: EventLoopMeter, logSyncs: Stopwatch) {
    this.#eventLoop = eventLoop;
    this.#logSyncs = logSyncs;
  }

  /** Call it when a request starts, and pass the result to `phasesSince`. */
  mark(nowMs: number): Mark {
    if (nowMs - this.#mark.atMs >= MARK_EVERY_MS) this.#mark = this.#markAt(nowMs);
    return this.#mark;
  }

  /** The phases of a request that ends now. They add up to its duration. */
  phasesSince(start: Mark, durationMs: number, isWrite: boolean): SlowPhases {
    const end = this.#markAt(start.atMs + durationMs);
    const idleMs = Math.min(durationMs, end.idleMs - start.idleMs);
    const diskMs = isWrite ? Math.min(idleMs, end.diskMs - start.diskMs) : 0;
    return { executionMs: 0, busyMs: durationMs - idleMs, diskMs, quorumMs: idleMs - diskMs };
  }

  #markAt(atMs: number): Mark {
    const idleMs = this.#eventLoop.idleMs();
    return { atMs, idleMs, diskMs: this.#logSyncs.waitedMs(idleMs) };
  }
}

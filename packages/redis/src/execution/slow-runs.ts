/** Keeps slow or large runs (batches of one connection's commands) from delaying other clients. */
import { Threshold } from '@holdfast/base';
import { BoundedCache } from '../bounded-cache.ts';
import type { Call } from '../commands/call.ts';
import { scriptShaOf } from './slow-units.ts';
import type { RunHistory, Unit } from './unit.ts';

/** If a batch takes this long on the leader, the next batch of its connection or script queues in `SlowRuns`. */
export const slowRunMs = new Threshold('redis.slowRunMs', 5, [1, 2]);
/** Limits the total expected execution time of a node's slow batches in flight. A single batch may exceed it. */
const budgetMs = new Threshold('redis.slowRunBudgetMs', 50, [1, 5]);
const SCRIPTS_MAX = 4_096;
/**
 * The budget for the bytes that a node or proxy has in flight. Once it is used up, a batch waits if it exceeds its fair
 * share: budget / (large batches in flight + queued batches + 1).
 * One value of the maximum size can overshoot the budget. The budget is low enough that small writes then still fit
 * into the node's queue of Raft proposals, and into the 12 MiB buffer of a proxy's connection to the cluster.
 */
const budgetBytes = new Threshold('frontend.admissionBytes', 3 * 1_048_576, [64, 4_096]);
/** A batch up to this fraction of `budgetBytes` (4 KiB) does not count against that budget. */
const SMALL_RUN_SHARE = 1 / 768;
/** `mustDefer` never defers a result up to this fraction of `budgetBytes` (32 KiB). */
const SMALL_RESULT_SHARE = 1 / 96;
/** A value of 768 KiB or more counts against `budgetBytes` even if a write reads or rewrites it without logging it. */
const LARGE_VALUE_SHARE = 1 / 4;

export interface LeaderRun {
  /** The size of the request, of its result if known to be larger, or of large values that it rewrites. */
  readonly sizeBytes: number;
  /** The expected execution time, from `SlowRuns.costMs`. It changes when another connection runs the same script. */
  readonly costMs: () => number | undefined;
  /** Sends the request. It must call `finish` once afterwards, and may pass the error if there was no quorum. */
  readonly start: (finish: (outage?: unknown) => void) => void;
  readonly refuse: (outage: unknown) => void;
  /** The sort key in the fair queue. `SlowRuns.add` assigns it only if unset, so a resent request can keep its position. */
  position?: { readonly finishTime: number; readonly arrival: number } | undefined;
}

export function isSmallRun(sizeBytes: number): boolean {
  return sizeBytes <= SMALL_RUN_SHARE * budgetBytes.value;
}

export function isLargeValue(sizeBytes: number): boolean {
  return sizeBytes >= LARGE_VALUE_SHARE * budgetBytes.value;
}

/**
 * Whether the leader must discard a result, and make the sender queue the request again with the result's size. It does
 * so if the log is busy and the result is over twice the expected size. The expected size therefore at least doubles
 * each time, so a request is deferred only a few times.
 */
export function mustDefer(units: readonly Unit[], resultBytes: number, backlogBytes: number): boolean {
  const admittedBytes = units[0]?.resultBytes;
  if (admittedBytes === undefined || backlogBytes < budgetBytes.value / 2) return false;
  let requestBytes = 0;
  for (const { calls } of units) for (const { args } of calls) for (const { length } of args) requestBytes += length;
  return resultBytes > Math.max(2 * admittedBytes, 2 * requestBytes, SMALL_RESULT_SHARE * budgetBytes.value);
}

/**
 * A fair queue for runs (batches of commands) that are slow or large. The leader works in order of arrival, so a node
 * sends it only a few of them at once. The rest wait here. Connections take turns, and cheaper runs start more often.
 * Small, fast runs skip the queue. Execution time is predicted from the last run of the same connection, and of the
 * same script. A node has one queue, for its own connections and all proxies.
 */
export class SlowRuns {
  readonly #scriptsMs = new BoundedCache<string, number>(SCRIPTS_MAX, () => 1);
  /** Sorted by `position`. */
  #waiting: LeaderRun[] = [];
  #virtualTime = 0;
  #arrivals = 0;
  #inFlightMs = 0;
  #inFlightBytes = 0;
  #largeInFlight = 0;
  #isAdvancing = false;

  /** Predicts a batch's execution time: 0 unless it is slow, and undefined for a new script on a new connection. */
  costMs({ lastRunMs }: RunHistory, script: string | undefined): number | undefined {
    const scriptMs = script === undefined ? 0 : this.#scriptsMs.get(script);
    return scriptMs === undefined ? lastRunMs : Math.max(scriptMs, lastRunMs ?? 0);
  }

  hasMeasured(script: string): boolean {
    return this.#scriptsMs.get(script) !== undefined;
  }

  record(history: RunHistory, script: string | undefined, tookMs: number): void {
    const costMs = tookMs < slowRunMs.value ? 0 : tookMs;
    if (script !== undefined) this.#scriptsMs.set(script, costMs);
    if (script !== undefined || costMs > 0 || history.lastRunMs !== undefined) history.lastRunMs = costMs;
  }

  /**
   * Starts or queues a batch. An unknown execution time counts as 0 for the batch's position in the queue. While the
   * batch is in flight, it counts as all of `budgetMs`, in case it is slow.
   */
  add(run: LeaderRun): void {
    const partBytes = budgetBytes.value / (this.#largeInFlight + this.#waiting.length + 1);
    if (run.costMs() === 0 && (isSmallRun(run.sizeBytes) || run.sizeBytes <= partBytes)) {
      this.#start(run);
      return;
    }
    run.position ??= { finishTime: this.#virtualTime + shareOf(run), arrival: this.#arrivals++ };
    const { finishTime, arrival } = run.position;
    const isAhead = ({ position }: LeaderRun): boolean =>
      position !== undefined && (position.finishTime - finishTime || position.arrival - arrival) < 0;
    this.#waiting.splice(this.#waiting.findLastIndex(isAhead) + 1, 0, run);
    if (this.#fits(run, chargedMs(run))) this.#advance();
  }

  /** Removes a batch that has not started. */
  withdraw(run: LeaderRun): void {
    this.#waiting = this.#waiting.filter((other) => other !== run);
  }

  #advance(): void {
    // Prevents recursion: a batch that fails synchronously calls `#advance` from within `#start`.
    if (this.#isAdvancing) return;
    this.#isAdvancing = true;
    try {
      for (let run = this.#next(); run !== undefined; run = this.#next()) {
        this.#virtualTime += shareOf(run) / this.#waiting.length;
        this.withdraw(run);
        this.#start(run);
      }
    } finally {
      this.#isAdvancing = false;
    }
  }

  /** The next batch that fits. Slow batches start in order, and so do large ones, but neither kind waits for the other. */
  #next(): LeaderRun | undefined {
    let hasTime = true;
    return this.#waiting.find((run) => {
      const costMs = chargedMs(run);
      if (costMs === 0) return this.#fits(run, costMs);
      hasTime &&= this.#fits(run, costMs);
      return hasTime;
    });
  }

  #fits({ sizeBytes }: LeaderRun, costMs = budgetMs.value): boolean {
    const hasBytes = isSmallRun(sizeBytes) || !budgetBytes.isReachedBy(this.#inFlightBytes);
    if (costMs === 0) return hasBytes;
    // When no slow batch is in flight, start this one even if the byte budget is used up. A slow, large batch could
    // starve if it needed both budgets to be free at once.
    return this.#inFlightMs === 0 || (hasBytes && !budgetMs.isExceededBy(this.#inFlightMs + costMs));
  }

  #start(run: LeaderRun): void {
    const costMs = chargedMs(run) ?? budgetMs.value;
    const sizeBytes = isSmallRun(run.sizeBytes) ? 0 : run.sizeBytes;
    this.#count(costMs, sizeBytes);
    run.start((outage) => {
      this.#count(-costMs, -sizeBytes);
      // If a large batch reports no quorum, fail all queued batches, or they would time out one after another.
      if (outage !== undefined && sizeBytes > 0) for (const waiting of this.#waiting.splice(0)) waiting.refuse(outage);
      if (costMs + sizeBytes > 0) this.#advance();
    });
  }

  #count(costMs: number, sizeBytes: number): void {
    this.#inFlightMs += costMs;
    this.#inFlightBytes += sizeBytes;
    this.#largeInFlight += Math.sign(sizeBytes);
  }
}

/**
 * The time that a batch counts against `budgetMs`. It is 0 for a batch larger than `budgetBytes`, so that small, slow
 * batches need not wait while the large batch is replicated.
 */
function chargedMs({ costMs, sizeBytes }: LeaderRun): number | undefined {
  return sizeBytes > budgetBytes.value ? 0 : costMs();
}

/** The batch's share of the time or byte budget, whichever is larger. Time is capped, as a process pause may inflate it. */
function shareOf({ costMs, sizeBytes }: LeaderRun): number {
  return Math.max(Math.min(1, (costMs() ?? 0) / budgetMs.value), sizeBytes / budgetBytes.value);
}

/** The SHA-1 of the first script among these commands. */
export function scriptOf(units: readonly Unit[], mayRunScript: (call: Call) => boolean): string | undefined {
  const call = units.find(({ calls }) => calls.some(mayRunScript))?.calls.find(mayRunScript);
  return call && scriptShaOf(call);
}

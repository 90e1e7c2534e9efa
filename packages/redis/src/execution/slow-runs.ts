/**
 * Keeps runs (batches of one connection's commands) that are slow to execute or large to log from delaying other
 * clients.
 */
import { Threshold } from '@holdfast/base';
import { BoundedCache } from '../bounded-cache.ts';
import type { Call } from '../commands/call.ts';
import { scriptShaOf } from './slow-units.ts';
import type { RunHistory, Unit } from './unit.ts';

/** A run that takes this long on the leader is slow. */
export const slowRunMs = new Threshold('redis.slowRunMs', 5, [1, 2]);
/** Limits the total expected time of a node's slow runs in flight. A single run may exceed it. */
const budgetMs = new Threshold('redis.slowRunBudgetMs', 50, [1, 5]);
const SCRIPTS_MAX = 4_096;
/**
 * Once a node or proxy has this many bytes in flight, only runs within their fair share start. Even with the largest
 * value on top, small writes still fit into the replica, and into the 12 MiB of a proxy's native connection.
 */
const budgetBytes = new Threshold('frontend.admissionBytes', 3 * 1_048_576, [64, 4_096]);
/** Fractions of `budgetBytes`: a run of up to 4 KiB does not count, and a result of up to 32 KiB is never deferred. */
const SMALL_RUN_SHARE = 1 / 768;
const SMALL_RESULT_SHARE = 1 / 96;
/** From 768 KiB, a value counts even if a write only reads it, or rewrites it without logging it. */
const LARGE_VALUE_SHARE = 1 / 4;

export interface LeaderRun {
  /** The size of the request, or of the result if that is known to be larger. */
  readonly sizeBytes: number;
  /** The current estimate, from `SlowRuns.costMs`. It changes when another connection runs the same script. */
  readonly costMs: () => number | undefined;
  /** Must lead to one call of `finish`, with the error if the run found no quorum. */
  readonly start: (finish: (outage?: unknown) => void) => void;
  readonly refuse: (outage: unknown) => void;
  /** Assigned by the queue. A run that is added with a position keeps it. */
  position?: { readonly finishTime: number; readonly arrival: number } | undefined;
}

export function isSmallRun(sizeBytes: number): boolean {
  return sizeBytes <= SMALL_RUN_SHARE * budgetBytes.value;
}

export function isLargeValue(sizeBytes: number): boolean {
  return sizeBytes >= LARGE_VALUE_SHARE * budgetBytes.value;
}

/**
 * Whether the leader discards a result, because its log is busy and the request was admitted for less than half of that size.
 * Each deferral therefore doubles the admitted size at least, so a request is deferred only a few times.
 */
export function mustDefer(units: readonly Unit[], resultBytes: number, backlogBytes: number): boolean {
  const admittedBytes = units[0]?.resultBytes;
  if (admittedBytes === undefined || backlogBytes < budgetBytes.value / 2) return false;
  let requestBytes = 0;
  for (const { calls } of units) for (const { args } of calls) for (const { length } of args) requestBytes += length;
  return resultBytes > Math.max(2 * admittedBytes, 2 * requestBytes, SMALL_RESULT_SHARE * budgetBytes.value);
}

/**
 * The leader executes and logs runs in order of arrival. So a node sends it only a few slow or large runs at once. The
 * others wait here, where no timeout runs, connections take turns, and cheaper runs get more of them (fair queueing). Small,
 * fast runs go straight to the leader. A run's time is judged by the last one of its connection, and of its script.
 * A node has one such queue, for its own connections and for all proxies.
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

  /** 0 unless the run is expected to be slow, and undefined for a new script on a new connection. */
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

  /** A run of unknown cost queues as if it took no time, but takes the whole time budget while in flight. */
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

  /** Removes a run that has not started. */
  withdraw(run: LeaderRun): void {
    this.#waiting = this.#waiting.filter((other) => other !== run);
  }

  #advance(): void {
    // A run that fails at once finishes before `start` returns.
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

  /** Slow runs keep their order, and so do large ones, but neither kind waits for the other to start. */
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
    // One slow run always starts, or a large one might never find both budgets free.
    return this.#inFlightMs === 0 || (hasBytes && !budgetMs.isExceededBy(this.#inFlightMs + costMs));
  }

  #start(run: LeaderRun): void {
    const costMs = chargedMs(run) ?? budgetMs.value;
    const sizeBytes = isSmallRun(run.sizeBytes) ? 0 : run.sizeBytes;
    this.#count(costMs, sizeBytes);
    run.start((outage) => {
      this.#count(-costMs, -sizeBytes);
      // In an outage, refuse all waiting runs, or each would time out in turn.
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

/** A run that fills the byte budget is limited by that alone, so that small, slow runs need not wait for its replication. */
function chargedMs({ costMs, sizeBytes }: LeaderRun): number | undefined {
  return sizeBytes > budgetBytes.value ? 0 : costMs();
}

/** The run's share of the time or byte budget, whichever is larger. Time is capped, as a process pause may inflate it. */
function shareOf({ costMs, sizeBytes }: LeaderRun): number {
  return Math.max(Math.min(1, (costMs() ?? 0) / budgetMs.value), sizeBytes / budgetBytes.value);
}

/** The SHA-1 of the first script in these units. */
export function scriptOf(units: readonly Unit[], mayRunScript: (call: Call) => boolean): string | undefined {
  const call = units.find(({ calls }) => calls.some(mayRunScript))?.calls.find(mayRunScript);
  return call && scriptShaOf(call);
}

/** Keeps the connections whose commands are slow on the leader from delaying all others. */
import { Threshold } from '@holdfast/base';
import { FairQueue, type QueueItem } from '@holdfast/frontend';
import { BoundedCache } from '../bounded-cache.ts';
import type { Call } from '../commands/call.ts';
import { shaOf } from '../lua/engine.ts';
import { isScript } from './slow-units.ts';
import type { RunHistory, Unit } from './unit.ts';

/** A run that takes this long on the leader is slow. */
export const slowRunMs = new Threshold('redis.slowRunMs', 5, [1, 2]);
/** The slow runs that one node has in flight are expected to take this long together, unless there is only one. */
const budgetMs = new Threshold('redis.slowRunBudgetMs', 50, [1, 5]);
const scriptsMax = 4_096;

export interface LeaderRun extends QueueItem {
  /** The current estimate, from `SlowRuns.costMs`. It changes when another connection runs the same script. */
  readonly costMs: () => number | undefined;
  readonly start: () => Promise<unknown>;
  /** Sends it without a turn, because it is not slow. */
  readonly bypass: () => void;
}

/**
 * The leader executes runs one at a time, in order of arrival. So a node sends it only a few slow runs at once, and the
 * others wait here, where connections take turns, and shorter runs get more of them (self-clocked fair queueing). Runs that
 * are not slow go straight to the leader. A run is judged by the last one of its connection, and of its script.
 * A node has one such queue, for its own connections and for all proxies.
 */
export class SlowRuns {
  readonly #scriptsMs = new BoundedCache<string, number>(scriptsMax, () => 1);
  readonly #waiting = new FairQueue<LeaderRun>();
  #inFlightMs = 0;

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

  /** A run of unknown cost is next, but runs alone. */
  add(run: LeaderRun): void {
    const costMs = run.costMs();
    if (costMs === 0) {
      run.bypass();
      return;
    }
    // One measurement that a pause has lengthened must not cost a connection several turns.
    this.#waiting.add(run, Math.min(costMs ?? 0, budgetMs.value));
    this.#advance();
  }

  /** For a run that has not started. */
  withdraw(run: LeaderRun): void {
    this.#waiting.remove((other) => other === run);
  }

  #advance(): void {
    for (let run = this.#waiting.first; run !== undefined; run = this.#waiting.first) {
      const costMs = run.costMs() ?? budgetMs.value;
      if (this.#inFlightMs > 0 && budgetMs.isExceededBy(this.#inFlightMs + costMs)) return;
      this.#waiting.shift();
      this.#inFlightMs += costMs;
      void run.start().then(() => this.#finish(costMs));
    }
  }

  #finish(costMs: number): void {
    this.#inFlightMs -= costMs;
    const fast = this.#waiting.remove((run) => run.costMs() === 0);
    this.#advance();
    for (const run of fast) run.bypass();
  }
}

/** The SHA-1 of the first script in these units. */
export function scriptOf(units: readonly Unit[], mayRunScript: (call: Call) => boolean): string | undefined {
  const call = units.find(({ calls }) => calls.some(mayRunScript))?.calls.find(mayRunScript);
  return call && (isScript(call) ? shaOf(call.bytes(1)) : call.bytes(1).toString('latin1', 0, 40).toLowerCase());
}

import type { Scheduler } from './scheduler.ts';

/** Steps with which the product recovers from a fault. In a `reconnect`, a native client or a proxy turns to another node. */
export const recoverySteps = ['start', 'election', 'failover', 'snapshot', 'repair', 'reconnect'] as const;

/** Steps of a node that can trigger a fault. They last only milliseconds, so faults on timers would seldom hit them. */
export const triggerKinds = ['write', 'read', 'answer', 'sync', 'checkpoint', 'forward', ...recoverySteps] as const;
export type TriggerKind = (typeof triggerKinds)[number];

/** Lets faults and clients wait for a step of some node. */
export class Triggers {
  readonly #scheduler: Scheduler;
  readonly #waiting = new Map(triggerKinds.map((kind) => [kind, new Set<(machineName?: string) => void>()]));

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler;
  }

  /** Calls `run` within the next such step, or without a machine once the time is up. */
  wait(kind: TriggerKind, withinMs: number, run: (machineName?: string) => void): void {
    const waiting = this.#waiting.get(kind);
    const once = (machineName?: string): void => {
      if (waiting?.delete(once)) run(machineName);
    };
    waiting?.add(once);
    this.#scheduler.after(withinMs, once);
  }

  fire(kind: TriggerKind, machineName?: string): void {
    const waiting = this.#waiting.get(kind);
    if (waiting?.size) for (const run of [...waiting]) run(machineName);
  }
}

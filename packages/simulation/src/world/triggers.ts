import type { Scheduler } from './scheduler.ts';

/**
 * Actions with which Holdfast recovers from a fault. A `reconnect` is any dial by a client or proxy after its first. A
 * `warning` in a node's log stands for all recoveries without a name here.
 */
export const recoverySteps = ['start', 'election', 'failover', 'snapshot', 'repair', 'reconnect', 'warning'] as const;

/**
 * Requests with which Holdfast recovers. A `retry` is a write whose ID a replica has seen. A `resend` is a node's next
 * write after a deferral, as for a missing script. With a `resume`, a proxy opens or changes a stream of messages.
 */
export const recoveryRequests = ['retry', 'resend', 'resume'] as const;

/** Node actions that can trigger a fault. They last only milliseconds, so faults on timers would seldom hit them. */
export const triggerKinds = ['write', 'read', 'answer', 'sync', 'checkpoint', 'forward', ...recoverySteps] as const;
export type TriggerKind = (typeof triggerKinds | typeof recoveryRequests)[number];

/** Lets fault injectors and simulated clients wait until any node performs one of `triggerKinds`. */
export class Triggers {
  readonly #scheduler: Scheduler;
  readonly #waiting = new Map(
    [...triggerKinds, ...recoveryRequests].map((kind) => [kind, new Set<(machineName?: string) => void>()]),
  );

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler;
  }

  /**
   * Calls `run` once: with the machine's name (a placeholder for `forward`) when `kind` next fires, or without a name
   * after `withinMs`.
   */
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

import type { Clock } from '@holdfast/base';
import { LoadSampler, Meters, type SlowRequest } from '../src/index.ts';

export const web = { name: 'web', address: '10.0.0.7:5000' };

/** The meters of a node whose thread the test makes busy or idle. */
export class TestNode {
  nowMs = 0;
  #idleMs = 0;
  #cpuMs = 0;
  readonly logged: unknown[] = [];
  readonly meters = new Meters(
    () => this.nowMs,
    () => this.#idleMs,
  );
  readonly #clock: Clock = {
    monotonicMs: () => this.nowMs,
    wallMs: () => this.nowMs,
    cpuMs: () => this.#cpuMs,
    after: () => ({ cancel() {} }),
  };
  readonly sampler = new LoadSampler(this.meters, this.#clock, (_level, _message, fields) => this.logged.push(fields));

  idle(durationMs: number): void {
    this.nowMs += durationMs;
    this.#idleMs += durationMs;
  }

  /** @param coreShare how much of that time the host lets the thread run */
  busy(durationMs: number, coreShare = 1): void {
    this.nowMs += durationMs;
    this.#cpuMs += coreShare * durationMs;
  }

  requestOf(durationMs: number): SlowRequest {
    const what = { protocol: 'redis', operation: 'EVAL', outcome: 'ok', id: 'cart:12345', sizeBytes: 100 } as const;
    return { ...what, atMs: this.nowMs, caller: web, durationMs };
  }
}

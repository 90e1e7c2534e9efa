/** The simulator's network without latency, on a manual clock: for components that need only a transport host. */
import type { Timer } from '@holdfast/replica';
import type { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { Incarnation } from '../../simulation/src/cluster/incarnation.ts';
import type { SimulatedHost } from '../../simulation/src/host/host.ts';
import { Network } from '../../simulation/src/host/network.ts';
import { newCounts } from '../../simulation/src/world/counts.ts';
import { Random } from '../../simulation/src/world/random.ts';
import { Scheduler } from '../../simulation/src/world/scheduler.ts';
import { Trace } from '../../simulation/src/world/trace.ts';

/** Runs what is due at once as a microtask, so that a test can await a request. */
class ManualScheduler extends Scheduler {
  readonly #clock: ManualClock;

  constructor(clock: ManualClock) {
    super(() => {});
    this.#clock = clock;
  }

  override get nowMs(): number {
    return this.#clock.monotonicMs();
  }

  override after(delayMs: number, run: () => void): Timer {
    if (delayMs > 0) return this.#clock.after(delayMs, run);
    const pending = new Set([run]);
    queueMicrotask(() => pending.has(run) && run());
    return { cancel: () => pending.clear() };
  }
}

/** Each host is on a machine that is named after its peer ID. */
export class TestNetwork extends Network {
  override windowBytes = 0;
  readonly #incarnations = new Map<string, Incarnation>();

  constructor(clock: ManualClock) {
    const scheduler = new ManualScheduler(clock);
    const trace = new Trace(() => scheduler.nowMs, undefined);
    super({ scheduler, trace, random: new Random(1, 'network'), counts: newCounts() });
  }

  override latencyMs(): number {
    return 0;
  }

  host(peerId: string, address?: string, { loopback = true } = {}): SimulatedHost {
    const incarnation = new Incarnation(this.scheduler);
    this.#incarnations.set(peerId, incarnation);
    return this.createHost({ name: peerId, incarnation }, { peerId, address, ip: loopback ? '127.0.0.1' : '10.0.0.1' });
  }

  /** In one direction, until `heal`. */
  cut(from: string, to: string): void {
    this.setLink(from, to, 'stalled');
  }

  kill(peerId: string): void {
    const incarnation = this.#incarnations.get(peerId);
    incarnation?.end();
    if (incarnation !== undefined) this.leave(incarnation, false);
  }
}

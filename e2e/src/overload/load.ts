/** Open and closed loops over a `Target`. */

import { sleep } from '../../../test-kit/src/waiting.ts';
import { Histogram } from '../histogram.ts';
import type { Result, Target } from './targets.ts';

const promptMs = 1_000;

/** The requests that were due in some period. */
export class Tally {
  sent = 0;
  ok = 0;
  /** Those that succeeded within a second, by the second in which they were due. */
  readonly prompt: number[] = [];
  refused = 0;
  unknown = 0;
  /** The longest time that a request was sent after it was due. */
  lateMs = 0;
  readonly #startMs = performance.now();
  readonly #latencies = new Histogram();

  get open(): number {
    return this.sent - this.ok - this.refused - this.unknown;
  }

  /** Of the requests that succeeded. */
  percentileMs(fraction: number): number {
    return Math.round(this.#latencies.percentileUs(fraction) / 1_000);
  }

  /** Returns the callback for a request. */
  expect(dueMs: number): (result: Result) => void {
    this.sent += 1;
    return (result) => {
      this[result] += 1;
      if (result !== 'ok') return;
      const tookMs = performance.now() - dueMs;
      this.#latencies.record(1_000 * tookMs);
      const second = Math.max(0, Math.floor((dueMs - this.#startMs) / 1_000));
      if (tookMs <= promptMs) this.prompt[second] = (this.prompt[second] ?? 0) + 1;
    };
  }

  /** Gives up after `withinMs`. */
  async settled(withinMs: number): Promise<this> {
    for (const untilMs = performance.now() + withinMs; this.open > 0 && performance.now() < untilMs;) await sleep(20);
    return this;
  }

  toString(): string {
    const open = this.open > 0 ? `, ${this.open} unanswered` : '';
    const latency = `median ${this.percentileMs(0.5)} ms, p99 ${this.percentileMs(0.99)} ms`;
    return `${this.ok} of ${this.sent} succeeded (${latency}), ${this.refused} refused, ${this.unknown} unknown${open}`;
  }
}

/** Latency counts from when a request was due, also if the generator was late. Resolves when the last has been sent. */
export async function openLoop(target: Target, perSecond: number, seconds: number): Promise<Tally> {
  const tally = new Tally();
  const startMs = performance.now();
  const total = Math.floor(perSecond * seconds);
  while (tally.sent < total) {
    const due = Math.min(total, ((performance.now() - startMs) * perSecond) / 1_000);
    tally.lateMs = Math.max(tally.lateMs, (1_000 * (due - tally.sent)) / perSecond);
    while (tally.sent < due) target.send(tally.expect(startMs + (1_000 * tally.sent) / perSecond));
    await sleep(2);
  }
  return tally;
}

/** Keeps `inFlight` requests open for this long. */
export async function closedLoop(target: Target, inFlight: number, seconds: number): Promise<Tally> {
  const tally = new Tally();
  const untilMs = performance.now() + 1_000 * seconds;
  const next = (): void => {
    const done = tally.expect(performance.now());
    target.send((result) => {
      done(result);
      if (performance.now() < untilMs) next();
    });
  };
  for (let i = 0; i < inFlight; i += 1) next();
  await sleep(1_000 * seconds);
  return tally.settled(30_000);
}

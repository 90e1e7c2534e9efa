/** Sends requests on a schedule and records their latency. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Histogram } from '../../../e2e/src/histogram.ts';
import { Choice } from '../../../e2e/src/workload.ts';
import type { Arrivals, RunReport } from '../model.ts';

interface Clock {
  nowMs(): number;
  /** Waits for about a millisecond. */
  tick(): Promise<unknown>;
}

const systemClock: Clock = { nowMs: () => performance.now(), tick: () => sleep(1) };

/**
 * With a rate, latency counts from the time at which a request was due, even if it could only be sent later. A stall
 * therefore shows in every request that arrived during it. Resolves when all requests have finished.
 */
export async function runArrivals(
  request: () => Promise<unknown>,
  { perSecond, seconds, inFlightMax, seed }: Arrivals,
  clock: Clock = systemClock,
): Promise<RunReport> {
  const histogram = new Histogram();
  let errors = 0;
  let firstError: string | undefined;
  let inFlight = 0;
  const send = async (dueMs: number): Promise<void> => {
    inFlight += 1;
    try {
      await request();
    } catch (error) {
      errors += 1;
      firstError ??= error instanceof Error ? error.message : String(error);
    }
    histogram.record(1_000 * (clock.nowMs() - dueMs));
    inFlight -= 1;
  };
  const cpuBefore = process.cpuUsage();
  const startMs = clock.nowMs();
  if (perSecond === undefined) {
    const work = async (): Promise<void> => {
      while (clock.nowMs() < startMs + 1_000 * seconds) await send(clock.nowMs());
    };
    await Promise.all(Array.from({ length: inFlightMax }, work));
  } else {
    const choice = seed === undefined ? undefined : new Choice(seed);
    let dueMs = startMs;
    for (let sent = 0; sent < perSecond * seconds; sent += 1) {
      while (clock.nowMs() < dueMs || inFlight >= inFlightMax) await clock.tick();
      void send(dueMs);
      dueMs += (1_000 * (choice?.exponential() ?? 1)) / perSecond;
    }
    while (inFlight > 0) await clock.tick();
  }
  const { user, system } = process.cpuUsage(cpuBefore);
  return {
    operations: histogram.count - errors,
    errors,
    firstError,
    cpuUs: user + system,
    buckets: histogram.toArray(),
  };
}

import { ForkedModule } from './program.ts';

/** One operation: when it was due (ms since 1970), and how long after that it was answered. */
export type Sample = readonly [dueAtMs: number, latencyMs: number];

export interface Latencies {
  readonly operations: number;
  readonly p99Ms: number;
  readonly worstMs: number;
}

/**
 * Gets and stores at an even pace, from a process of its own, so that what else this one does is not measured. An
 * operation is measured from when it was due: a cluster that stops for a while is seen as it is by those who come then.
 * The request `stop` ends the load, and returns every operation in the order in which they were due.
 */
export function startLatencyProbe(addresses: readonly string[]): Promise<ForkedModule<'stop', Sample[]>> {
  return ForkedModule.start(new URL('./latency-probe-main.ts', import.meta.url), addresses);
}

/** Of the operations that were due from `fromMs` on and before `toMs`. */
export function latenciesBetween(samples: readonly Sample[], fromMs: number, toMs: number): Latencies {
  const latencies = samples
    .filter(([dueAtMs]) => dueAtMs >= fromMs && dueAtMs < toMs)
    .map(([, latencyMs]) => latencyMs);
  latencies.sort((left, right) => left - right);
  return {
    operations: latencies.length,
    p99Ms: latencies[Math.ceil(latencies.length * 0.99) - 1] ?? Number.NaN,
    worstMs: latencies.at(-1) ?? Number.NaN,
  };
}

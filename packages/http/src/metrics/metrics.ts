import type { Gauges, Meters } from '@holdfast/monitoring';
import { type Metric as ClientMetric, prometheusContentType, Registry } from 'prom-client';
import type { Route } from '../exchange/route.ts';
import { nodeMetrics } from './node-metrics.ts';

export interface MetricsBackend {
  readonly meters: Meters;
  gauges(): Gauges;
}

/** For Prometheus. It answers at any time, also while the node starts and without a majority. */
export function metrics(backend: MetricsBackend): Route {
  const page = new MetricsPage(backend);
  return {
    method: 'GET',
    path: '/metrics',
    access: 'anyone',
    answer: async () => ({ status: 200, headers: { 'content-type': prometheusContentType }, body: await page.text() }),
  };
}

/** What a node knows of itself, as Prometheus reads it. */
export class MetricsPage {
  readonly #backend: MetricsBackend;
  readonly #metrics: typeof nodeMetrics;

  constructor(backend: MetricsBackend, metrics = nodeMetrics) {
    this.#backend = backend;
    this.#metrics = metrics;
  }

  text(): Promise<string> {
    // Once for all metrics: they are of one moment.
    const look = { meters: this.#backend.meters, gauges: this.#backend.gauges() };
    const registry = new Registry();
    for (const { name, help, type, read } of this.#metrics) {
      // All that is asked of a metric to print it. Those of the library keep values of their own, and ours are in the meters.
      const printed = { name, get: async () => ({ name, help, type, values: read(look) }) };
      registry.registerMetric(printed as unknown as ClientMetric);
    }
    return registry.metrics();
  }
}

import type { Gauges, Meters } from '@holdfast/monitoring';
import { type Metric as ClientMetric, Registry } from 'prom-client';
import type { Route } from '../exchange/route.ts';
import type { Look } from './metric.ts';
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
    answer: async () => ({ status: 200, headers: { 'content-type': page.contentType }, body: await page.text() }),
  };
}

/** What a node knows of itself, as Prometheus reads it. */
export class MetricsPage {
  readonly #backend: MetricsBackend;
  readonly #registry = new Registry();
  #look: Look;

  constructor(backend: MetricsBackend) {
    this.#backend = backend;
    this.#look = this.#lookAround();
    for (const { name, help, type, read } of nodeMetrics) {
      // All that is asked of a metric to print it. Those of the library keep values of their own, and ours are in the meters.
      const printed = { name, get: async () => ({ name, help, type, values: read(this.#look) }) };
      this.#registry.registerMetric(printed as unknown as ClientMetric);
    }
  }

  get contentType(): string {
    return this.#registry.contentType;
  }

  text(): Promise<string> {
    // Once for all metrics: they are of one moment.
    this.#look = this.#lookAround();
    return this.#registry.metrics();
  }

  #lookAround(): Look {
    return { meters: this.#backend.meters, gauges: this.#backend.gauges() };
  }
}

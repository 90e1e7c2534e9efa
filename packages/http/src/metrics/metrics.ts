import type { Gauges, Meters } from '@holdfast/monitoring';
import type { Route } from '../exchange/route.ts';
import { contentType, formatMetric } from './exposition.ts';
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
    answer: async () => ({ status: 200, headers: { 'content-type': contentType }, body: page.text() }),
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

  text(): string {
    // Once for all metrics: they are of one moment.
    const look = { meters: this.#backend.meters, gauges: this.#backend.gauges() };
    return this.#metrics.map((metric) => formatMetric(metric, metric.read(look))).join('\n');
  }
}

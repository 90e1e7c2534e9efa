import type { Gauges, Meters } from '@holdfast/monitoring';
import type { Route } from '../exchange/route.ts';
import { CONTENT_TYPE, formatMetric } from './exposition.ts';
import { nodeMetrics } from './node-metrics.ts';

export interface MetricsBackend {
  readonly meters: Meters;
  gauges(): Gauges;
}

/** The Prometheus endpoint. It works even while the node starts, and without a quorum. */
export function metrics(backend: MetricsBackend): Route {
  const page = new MetricsPage(backend);
  return {
    method: 'GET',
    path: '/metrics',
    access: 'anyone',
    handle: async () => ({ status: 200, headers: { 'content-type': CONTENT_TYPE }, body: page.text() }),
  };
}

export class MetricsPage {
  readonly #backend: MetricsBackend;
  readonly #metrics: typeof nodeMetrics;

  constructor(backend: MetricsBackend, metrics = nodeMetrics) {
    this.#backend = backend;
    this.#metrics = metrics;
  }

  text(): string {
    // Read the gauges once, so that all metrics describe the same moment.
    const scrape = { meters: this.#backend.meters, gauges: this.#backend.gauges() };
    return this.#metrics.map((metric) => formatMetric(metric, metric.read(scrape))).join('\n');
  }
}

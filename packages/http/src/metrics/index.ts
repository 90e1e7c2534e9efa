/** `@holdfast/http/metrics`, with which a proxy serves its metrics. Not a stable interface. */
export { counter, type Metric, nodeGauge, sample } from './metric.ts';
export { MetricsPage } from './metrics.ts';
export { nodeMetrics } from './node-metrics.ts';
